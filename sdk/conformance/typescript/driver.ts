/** Executes the runner's commands with the TypeScript SDK. The README describes the protocol. */
import { readFile } from "node:fs/promises";
import { Messenger, MessengerError, type MessengerOptions, type Storage } from "messenger-sdk";
import type { Command, Location } from "../runner/protocol.js";
import { codeOf, deviceAt, serve, write } from "./serve.js";

let opened: Messenger | undefined;

function optionsOf(location: Location): MessengerOptions & { storage: Storage } {
  return { ...deviceAt(location), allowReadable: true };
}

function adopt(messenger: Messenger | undefined): object {
  if (!messenger) throw new MessengerError("There is no stored session", { code: "signed_out" });
  opened = messenger;
  messenger.on("message", ({ threadId, id, text, senderId }) => {
    write({ event: "message", thread: threadId, id, text, own: senderId === messenger.userId });
  });
  messenger.on("sent", ({ clientSeq }) => {
    write({ event: "sent", client_seq: clientSeq });
  });
  messenger.on("failed", ({ message, error }) => {
    write({ event: "failed", client_seq: message.clientSeq, code: codeOf(error) });
  });
  messenger.on("error", (error) => {
    write({ event: "error", message: String(error) });
  });
  return { user_id: messenger.userId, now_ms: Date.now() };
}

function client(): Messenger {
  if (!opened) throw new Error("the client is not open");
  return opened;
}

async function execute(command: Command): Promise<object> {
  switch (command.op) {
    case "register":
      return adopt(await Messenger.register(optionsOf(command), { username: command.username, password: command.password }));
    case "resume":
      return adopt(await Messenger.resume(optionsOf(command)));
    case "with_token_provider":
      return adopt(await Messenger.withTokens(optionsOf(command), () => readFile(command.token_file, "utf8")));
    case "connect":
      client().connect();
      return {};
    case "open_direct":
      return { thread: (await client().open(command.user, { encryption: command.readable ? "server" : "e2e" })).id };
    case "queue":
      return { client_seq: (await client().thread(command.thread).queue(command.text)).clientSeq };
    case "waiting":
      return { texts: (await client().waiting()).map(({ text }) => text) };
    case "retry":
      await client().retry(command.client_seq);
      return {};
    case "history":
      return { texts: (await client().thread(command.thread).history(command.limit)).map(({ text }) => text) };
  }
}

await serve(execute, () => opened?.close());
