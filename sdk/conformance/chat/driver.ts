/** Executes the runner's commands with `createChat`. It reads only the stores, like a UI that displays every conversation. */
import { readFile } from "node:fs/promises";
import { MessengerError, Session } from "messenger-sdk";
import { createChat, type Chat, type ChatOptions, type Message, type Store } from "messenger-sdk/chat";
import type { Command } from "../runner/protocol.js";
import { deviceAt, serve, write, type DeviceOptions } from "../typescript/serve.js";
import { clientSeqOf, eventsOf } from "./display.js";

let opened: Chat | undefined;
/** The latest rows of each thread. */
const displayed = new Map<string, readonly Message[]>();
const subscriptions: (() => void)[] = [];

function client(): Chat {
  if (!opened) throw new Error("the client is not open");
  return opened;
}

/** Fails the run, which an `error` event would not. */
function abort(reason: unknown): never {
  console.error(String(reason));
  process.exit(1);
}

/** Waits until `select` returns a result for a store's value. The runner's timeout limits the wait. */
function until<T, R>(store: Store<T>, select: (value: T) => R | false | null | undefined): Promise<R> {
  let unsubscribe: () => void;
  return new Promise<R>((resolve) => {
    unsubscribe = store.subscribe((value) => {
      const result = select(value);
      if (result) resolve(result);
    });
  }).finally(() => {
    unsubscribe();
  });
}

function display(thread: string, user: string): void {
  displayed.set(thread, []);
  const timeline = client().timeline(thread);
  const unsubscribe = timeline.subscribe(({ messages, error }) => {
    if (error) write({ event: "error", message: String(error) });
    try {
      for (const event of eventsOf(displayed.get(thread) ?? [], messages, user)) write(event);
    } catch (problem) {
      abort(problem);
    }
    displayed.set(thread, messages);
  });
  subscriptions.push(unsubscribe);
}

async function open({ servers, storage, encryption }: DeviceOptions, credentials: Pick<ChatOptions, "session" | "token">): Promise<object> {
  const chat = createChat({ server: servers, storage, encryption: () => Promise.resolve({ openEncryption: encryption }), ...credentials });
  opened = chat;
  chat.failure.subscribe((failure) => failure && abort(failure.error));
  chat.signedOut.subscribe((reason) => reason !== null && abort(`signed out: ${reason}`));
  chat.open();
  // The protocol has a separate command for connecting.
  chat.suspend();
  await until(chat.ready, (ready) => ready);
  const user = await until(chat.me, (me) => me?.id);
  const unsubscribe = chat.conversations.subscribe((threads) => {
    for (const { id } of threads) if (!displayed.has(id)) display(id, user);
  });
  subscriptions.push(unsubscribe);
  return { user_id: user, now_ms: Date.now() };
}

function rowsOf(thread: string): Promise<readonly Message[]> {
  return until(client().timeline(thread), ({ ready, messages }) => ready && messages);
}

async function unsent(): Promise<Message[]> {
  return (await Promise.all([...displayed.keys()].map(rowsOf))).flat().filter(({ outgoing }) => outgoing !== null);
}

async function execute(command: Command): Promise<object> {
  switch (command.op) {
    case "register": {
      const device = deviceAt(command);
      return open(device, { session: await Session.register(device, { username: command.username, password: command.password }) });
    }
    case "resume": {
      const device = deviceAt(command);
      const session = await Session.resume(device);
      if (!session) throw new MessengerError("There is no stored session", { code: "signed_out" });
      return open(device, { session });
    }
    case "with_token_provider":
      return open(deviceAt(command), { token: () => readFile(command.token_file, "utf8") });
    case "connect":
      client().resume();
      return {};
    case "open_direct":
      return client().call("direct", { user: command.user, readable: command.readable });
    case "queue": {
      await client().send(command.thread, command.text);
      const row = await until(client().timeline(command.thread), ({ messages }) => messages.find(({ text }) => text === command.text));
      return { client_seq: clientSeqOf(row) };
    }
    case "waiting":
      return { texts: (await unsent()).map(({ text }) => text) };
    case "retry": {
      const row = (await unsent()).find((message) => clientSeqOf(message) === command.client_seq);
      if (!row) throw new Error("the message is not displayed as unsent");
      await client().call("resend", { thread: row.thread, id: row.id });
      return {};
    }
    case "history": {
      const rows = await rowsOf(command.thread);
      // A tab that opens now must display the same rows.
      const { messages: stored } = await client().call("history", { thread: command.thread, before: null });
      const [live, fresh] = [rows, stored].map((list) => JSON.stringify(list.slice(-command.limit).map(({ id, text }) => [id, text])));
      if (live !== fresh) throw new Error(`the timeline has ${String(live)}, but the device has stored ${String(fresh)}`);
      return { texts: rows.flatMap(({ outgoing, text }) => (outgoing === null ? text : [])).slice(-command.limit) };
    }
  }
}

await serve(execute, () => {
  // Closing empties the stores.
  for (const unsubscribe of subscriptions) unsubscribe();
  return opened?.close();
});
