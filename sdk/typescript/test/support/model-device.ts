/** A chat engine that is connected to an {@link AccountModel}. It requires fake timers. */
import { expect, vi } from "vitest";
import type { Engine } from "../../src/chat/engine.js";
import { historyOf } from "../../src/chat/messages/history.js";
import type { Change, Message } from "../../src/chat/model.js";
import { MessengerError, type LiveFrame } from "../../src/index.js";
import { HistoryPosition } from "../../src/realtime/position.js";
import { memoryStorage } from "../../src/storage/memory.js";
import type { AccountModel } from "./account-model.js";
import { engineOf, goOnline, inMemory } from "./engine.js";

/** Advances the timers. An on-demand module loads in real time, so it is awaited in between. */
export async function settle(ms = 1000): Promise<void> {
  for (const part of [Math.floor(ms / 2), Math.ceil(ms / 2)]) {
    await vi.dynamicImportSettled();
    await vi.advanceTimersByTimeAsync(part);
  }
}

export class Device {
  engine!: Engine;
  requests: string[] = [];
  readonly changes: Change[] = [];
  /** Runs after the server has computed a response, and before the device receives it. */
  beforeResponse: (path: string) => unknown = () => undefined;
  /** The bodies of the POST requests. */
  readonly posted: unknown[] = [];
  #position!: HistoryPosition;
  readonly #databases = inMemory();

  constructor(readonly model: AccountModel) {}

  async start(): Promise<this> {
    const get = async (route: string, { path = {}, query = {} }: Record<string, Record<string, string>> = {}) => {
      const pathname = route.replace(/\{(\w+)\}/, (_, name: string) => path[name] ?? "");
      this.requests.push(pathname);
      const response = this.model.get(new URL(`http://server${pathname}?${new URLSearchParams(query).toString()}`));
      await this.beforeResponse(pathname);
      if (response === undefined) throw new MessengerError("Not found", { code: "not_found", status: 404 });
      return response;
    };
    const post = (_: string, { body }: { body: unknown }) => Promise.resolve(void this.posted.push(body));
    this.#position = new HistoryPosition(memoryStorage());
    this.engine = engineOf({
      api: { get, post },
      databases: this.#databases,
      position: this.#position,
      push: (changes) => this.changes.push(...changes),
    });
    await this.engine.load(await this.engine.database.known());
    return this;
  }

  /** Starts again. A crash loses the threads that were not stored yet. */
  async restart(isCrash = false): Promise<void> {
    if (isCrash) this.engine.save = () => Promise.resolve();
    await this.engine.stop();
    await this.start();
  }

  async take(frames: object[]): Promise<void> {
    for (const frame of frames) await this.engine.take(frame as LiveFrame);
  }

  connect(): void {
    this.engine.core.setState({ state: "offline", reason: "sleep", retryIn: 0 });
    this.requests = [];
    goOnline(this.engine);
  }

  /** Reconnects, and returns the requests. */
  async wake(frames: object[] = this.model.replay()): Promise<string[]> {
    this.connect();
    await this.take([...frames, this.model.caughtUp()]);
    await settle();
    return this.requests;
  }

  /** Reconnects after another client has acknowledged the missed frames. */
  wakeWithNewId(): Promise<string[]> {
    this.model.replay();
    if (this.model.revisions) this.model.revisions.resume_id += "0";
    return this.wake();
  }

  /** Handles a `reload` frame, which precedes the replay of a new connection. */
  async reload(branchedAt: number | null): Promise<void> {
    this.engine.setConnection("offline");
    this.#position.reject("token", { branchedAt: branchedAt === null ? null : new Date(branchedAt).toISOString() });
    await this.#position.settle();
  }

  async texts(thread: string): Promise<string[]> {
    return (await this.messages(thread)).map(({ text }) => text);
  }

  /** Opens a thread, and scrolls to its start. */
  async messages(thread: string): Promise<Message[]> {
    let page = await historyOf(this.engine, thread, null);
    const { messages } = page;
    while (page.more) messages.unshift(...(page = await historyOf(this.engine, thread, messages[0]?.id ?? null)).messages);
    return messages;
  }

  /** What the conversation list displays. */
  list() {
    const threads = this.engine.snapshot().threads.sort((a, b) => (a.id < b.id ? -1 : 1));
    return threads.map(
      ({ id, title, unread, mentioned = false, read, newest, active, archived, favourite, mutedUntil, state, ...more }) => ({
        ...{ id, title, unread, mentioned, read, newest, active, archived, favourite, mutedUntil, state },
        members: more.members.map((member) => member.id).sort(),
        unreadReplies: Object.fromEntries(
          Object.entries(more.followed ?? {}).flatMap(([root, it]) => (it.unread ? [[root, it.unread]] : [])),
        ),
      }),
    );
  }

  async expectCurrent(context?: string): Promise<void> {
    const fresh = await new Device(this.model).start();
    await fresh.wake([]);
    await fresh.engine.stop();
    expect(this.list(), context).toEqual(fresh.list());
  }
}
