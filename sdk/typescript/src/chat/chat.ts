// The observable state of one user's chat in one tab.
//
// For example, `chat.send` passes a message over the tab link to the engine, which may run in another tab. The engine stores it and
// publishes its local echo as a change. Each tab's `Chat` applies that change to its timeline, and later the committed message.
//
// Owns: the stores, and applying the engine's changes to them.
// Must not know: credentials, storage, or any UI framework.

import { batch, computed, signal, type Signal } from "@preact/signals-core";
import { Api, freshKey, type Call, type RawAnswer } from "../api.js";
import { onPageActive } from "../core.js";
import type { Servers } from "../servers.js";
import { failureOf } from "./failure.js";
import {
  isQuiet,
  isUnread,
  type AssistantThread,
  type Change,
  type Message,
  type Millis,
  type OpenForm,
  type Person,
  type Presence,
  type PrivateMessage,
  type Snapshot,
  type Thread,
} from "./model.js";
import type { SignOutOptions } from "../sign-out.js";
import { Retry } from "./retry.js";
import { ConversationTimeline } from "./stores/conversation.js";
import type { Store, TimelineStore } from "./stores/store.js";
import { EMPTY, withChanges, without } from "./stores/timeline.js";
import { CallError, type Args, type CallName, type FileToSend, type Result } from "./tabs/calls.js";
import { connect, type Failure, type Link, type LinkedDevice } from "./tabs/link.js";

/** Identifies the user and provides their device. `createChat` builds one from its options. */
export interface ChatSource {
  servers: Servers;
  /** It is retried if it rejects with `offline`. */
  device(): Promise<LinkedDevice>;
  /** Ends the session, calls `close`, and then deletes the device's data. */
  signOut?(close: () => Promise<void>, force: boolean): Promise<void>;
}

export interface SendOptions {
  /** The id of the message to quote. */
  replyTo?: string | undefined;
  /** Sends the message in the reply thread under this message. */
  rootId?: string | undefined;
  /** Up to 16 files. Each attachment of the local echo reports its `progress`. */
  files?: readonly (Blob | (Partial<FileToSend> & { blob: Blob }))[] | undefined;
  /** Leaves the stored draft unchanged. */
  keepDraft?: boolean | undefined;
}

interface State extends Omit<Snapshot, "me" | "device" | "threads" | "people" | "presence"> {
  me: Person | null;
  ready: boolean;
  failure: Failure | null;
  keyStoreError: string | null;
  signedOut: string | null;
  threads: ReadonlyMap<string, Thread>;
  people: ReadonlyMap<string, Person>;
  presence: ReadonlyMap<string, Presence>;
  typing: ReadonlyMap<string, ReadonlyMap<string, Millis>>;
  privateMessages: readonly PrivateMessage[];
  forms: readonly OpenForm[];
  assistants: readonly AssistantThread[];
}

const NONE = new Map<never, never>();
const INITIAL: State = {
  ...{ me: null, ready: false, failure: null, signedOut: null, connection: "connecting", durability: "durable", offer: null },
  ...{ threads: NONE, people: NONE, presence: NONE, typing: NONE, blocks: [], asking: [], unverified: [], keyNews: [] },
  ...{ sections: undefined, privateMessages: [], forms: [], assistants: [], keyStoreError: null },
};
const PLAIN_FILE = { width: null, height: null, duration: null, voice: false, waveform: null, preview: null, thumbnail: null };

/** Omits deleted threads. */
const byId = <T extends { id: string; isDeleted?: boolean | undefined }>(rows: readonly T[]): Map<string, T> =>
  new Map(rows.filter((row) => !row.isDeleted).map((row) => [row.id, row]));

export class Chat {
  readonly #state: Signal<State> = signal(INITIAL);

  /** The user, or `null` until they are identified. */
  readonly me = this.#field("me");
  /** Whether the offline cache is loaded. */
  readonly ready = this.#field("ready");
  /** Why the chat could not start, with a function that tries again. */
  readonly failure = this.#field("failure");
  /**
   * Why the key store could not be opened, or `null`. Only readable threads work until `reopenKeyStore` succeeds.
   * It is `in_use` while a suspended tab has the store open, and the chat then recovers by itself.
   */
  readonly keyStoreError = this.#field("keyStoreError");
  /** Why the session ended. It is `null` until then, and empty if the user signed out. */
  readonly signedOut = this.#field("signedOut");
  readonly connection = this.#field("connection");
  readonly durability = this.#field("durability");
  /** All known threads by id, with their unread counts, receipts and drafts. */
  readonly threads = this.#field("threads");
  readonly people = this.#field("people");
  readonly presence = this.#field("presence");
  /** The users who are typing, by thread, each with the time at which the indicator expires. */
  readonly typing = this.#field("typing");
  /** The ids of the users that this user has blocked. */
  readonly blocks = this.#field("blocks");
  /** Warnings about other users' keys that have not been dismissed. */
  readonly keyNews = this.#field("keyNews");
  /** The user's own devices that were neither linked nor approved. */
  readonly unverified = this.#field("unverified");
  /** The user's own devices that are requesting the message history. */
  readonly asking = this.#field("asking");
  /** Whether to offer a backup or a restore of the encrypted history. */
  readonly offer = this.#field("offer");
  /** The sidebar sections that the user has created. It is `undefined` until `loadSections` has succeeded on this device. */
  readonly sections = this.#field("sections");
  /** The latest messages of bots that only this user can see, from all threads, oldest first. */
  readonly privateMessages = this.#field("privateMessages");
  /** The forms that bots have opened. The last one is on top. */
  readonly forms = this.#field("forms");
  /** The statuses, titles and suggested prompts that apps have set in reply threads. */
  readonly assistants = this.#field("assistants");

  /** The threads to list, most recently active first. A group that was continued is listed only while it is unread. */
  readonly conversations: Store<readonly Thread[]> = computed(() =>
    [...this.threads.value.values()]
      .filter(({ hidden, state }) => !hidden && state !== "declined")
      .filter((thread) => isUnread(thread) || this.threads.value.get(thread.continuedIn ?? "")?.state !== "accepted")
      .sort((a, b) => b.active - a.active || (a.id < b.id ? 1 : -1)),
  );

  /** The number of unread conversations. Quiet and archived ones count only if they mention the user. */
  readonly unreadTotal: Store<number> = computed(
    () =>
      this.conversations.value.filter(
        (thread) => thread.state === "accepted" && (thread.mentioned || (isUnread(thread) && !thread.archived && !isQuiet(thread))),
      ).length,
  );

  /** The REST API, authenticated as the user. A request cannot be aborted or streamed, because it may run in another tab. */
  readonly api: Api;

  readonly #source: ChatSource;
  readonly #timelines = new Map<string, ConversationTimeline>();
  readonly #listeners = new Set<(changes: readonly Change[]) => void>();
  /** Set while the chat is open. */
  #opening: Retry | undefined;
  #linking: Promise<Link> | undefined;
  #link: Link | undefined;
  #closing: Promise<void> | undefined;
  #unlisten: (() => void) | undefined;
  #signingOut: Promise<void> | undefined;
  #users = 0;

  /** No frame announces a link request, and the engine polls only after a sign-in. The user may have come here to approve a later one. */
  readonly #findLinkRequests = (): void => {
    // Without a connection, the next one finds the requests.
    if (this.connection.peek() !== "online") return;
    if ([...this.threads.peek().values()].some(({ readable }) => !readable)) this.call("asking", {}).catch(() => undefined);
  };

  /** Use `createChat`. */
  constructor(source: ChatSource) {
    this.#source = source;
    const answer = async ({ method, path, key, body, headers, extra, isFile }: Call): Promise<RawAnswer> => {
      const response = await this.call("request", { method, path, key, body, headers, extra, isFile });
      return { ...response, headers: new Headers(response.headers) };
    };
    this.api = Object.assign(new Api(source), { answer, isSigning: true });
  }

  /** Loads the offline cache and connects. Does nothing if the chat is open. */
  open(): void {
    if (this.#opening) return;
    const opening = new Retry(async () => {
      if (this.#link) return;
      await (this.#linking = this.#connect(opening)).catch((cause: unknown) => {
        if (this.#opening !== opening) return;
        const error = failureOf(cause);
        if (error.code === "signed_out") return this.#take([{ t: "signed_out", reason: error.message }]);
        this.#set({ failure: { error, retry: () => opening.start() } });
        if (error.code === "offline") throw error;
      });
    });
    this.#opening = opening;
    this.#set({ signedOut: null });
    opening.start();
    this.#unlisten = onPageActive(() => opening.start());
    globalThis.document?.addEventListener("visibilitychange", this.#reportVisibility);
    globalThis.addEventListener?.("focus", this.#findLinkRequests);
  }

  /** Disconnects and empties the stores. Unsent messages stay on the device, and another open tab takes over the connection. */
  async close(): Promise<void> {
    globalThis.document?.removeEventListener("visibilitychange", this.#reportVisibility);
    globalThis.removeEventListener?.("focus", this.#findLinkRequests);
    this.#unlisten?.();
    this.#opening?.close();
    this.#closing = this.#link?.close() ?? this.#closing;
    this.#opening = this.#linking = this.#link = undefined;
    batch(() => {
      this.#set({ ...INITIAL, signedOut: this.signedOut.peek() });
      for (const { store } of this.#timelines.values()) store.value = EMPTY;
    });
    await this.#closing;
  }

  /** Opens the chat, and returns a function to call once when it is no longer needed. The chat closes after the last such call. */
  retain(): () => void {
    this.#users++;
    this.open();
    // The delay keeps the connection while a component is mounted again.
    return () => void setTimeout(() => void (--this.#users === 0 && this.close()));
  }

  /**
   * Closes the chat in all tabs, and deletes the user's messages and keys from this device. If online, it first tries to send and back up
   * what is left. Unless `force` is set, it rejects with `unsent_messages` or `only_copy` if messages exist only on this device.
   */
  signOut({ force = false }: SignOutOptions = {}): Promise<void> {
    const close = (): Promise<void> => {
      this.#set({ signedOut: "" });
      return this.close();
    };
    return (this.#signingOut ??= this.#source.signOut?.(close, force).finally(() => (this.#signingOut = undefined))) ?? close();
  }

  /** Closes the socket of all tabs until {@link resume}, for example while a mobile app is in the background. The stores keep their values. */
  suspend(): void {
    this.call("connect", { on: false }).catch(() => undefined);
  }

  /** Reconnects and retries immediately. */
  resume(): void {
    this.failure.peek()?.retry();
    this.call("connect", { on: true }).catch(() => undefined);
  }

  /** Returns the store of a conversation's messages, including replies and unsent messages. */
  timeline(thread: string): TimelineStore {
    let timeline = this.#timelines.get(thread);
    if (timeline === undefined) this.#timelines.set(thread, (timeline = new ConversationTimeline(this, thread)));
    return timeline.store;
  }

  /** Stores a message on the device and clears its draft. It appears in the timeline at once, and is sent when the server is reachable. */
  async send(thread: string, text: string, { replyTo, rootId, files = [], keepDraft }: SendOptions = {}): Promise<void> {
    const described = files.map((given): FileToSend => {
      const file = "blob" in given ? given : { blob: given };
      return { ...PLAIN_FILE, name: (file.blob as Partial<File>).name ?? null, type: file.blob.type, ...file };
    });
    await this.call("send", {
      thread,
      key: freshKey(),
      text,
      replyTo: replyTo ?? null,
      files: described,
      extras: rootId ? { rootId } : {},
      keepDraft,
    });
  }

  /** Performs an action, such as `react` or `read`. Rejects with a `CallError`. */
  async call<N extends CallName>(name: N, args: Args<N>): Promise<Result<N>> {
    // The effects of a child component run just before its provider opens the chat.
    if (!this.#linking) await Promise.resolve();
    const link = this.#link ?? (await this.#linking?.catch((error: unknown) => Promise.reject(failureOf(error))));
    const result = await link?.call(name, args);
    // The chat may belong to another user by now, who must not receive the data.
    if (!link || (link !== this.#link && result !== null)) throw new CallError("closed", "the chat is closed");
    return result as Result<N>;
  }

  /** Calls `listener` with each batch of changes, after the stores are updated. Returns a function that removes it. */
  onChanges(listener: (changes: readonly Change[]) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Like {@link onChanges}, for the new and changed messages of all threads. */
  onMessages(listener: (messages: readonly Message[]) => void): () => void {
    return this.onChanges((changes) => {
      const messages = changes.flatMap((change) => (change.t === "message" ? change.message : []));
      if (messages.length > 0) listener(messages);
    });
  }

  readonly #reportVisibility = (): void => void this.call("active", { on: !document.hidden }).catch(() => undefined);

  #field<K extends keyof State>(name: K): Store<State[K]> {
    return computed(() => this.#state.value[name]);
  }

  #set(changed: Partial<State>): void {
    this.#state.value = { ...this.#state.peek(), ...changed };
  }

  async #connect(opening: Retry): Promise<Link> {
    await Promise.allSettled([this.#closing, this.#signingOut]);
    const device = await this.#source.device();
    if (this.#opening !== opening) throw new CallError("closed", "the chat is closed");
    return (this.#link = connect(device, {
      onChanges: (changes) => this.#take(changes),
      onStart: () => void this.#refresh(),
      onFailure: (failure) => this.#set({ failure }),
    }));
  }

  /** Replaces all state: at the start, after a restore, and when another tab's engine has taken over. */
  async #refresh(): Promise<void> {
    const snapshot = await this.call("snapshot", {}).catch(() => undefined);
    if (snapshot === undefined) return;
    this.#set({
      ...snapshot,
      threads: byId(snapshot.threads),
      people: byId(snapshot.people),
      presence: new Map(snapshot.presence),
      ready: true,
    });
    for (const timeline of this.#timelines.values()) {
      if (timeline.store.peek().ready) timeline.reload();
      else void timeline.resume();
    }
  }

  #take(changes: readonly Change[]): void {
    const before = this.#state.peek();
    const state = { ...before };
    /** Each map is copied once per batch. A deleted thread is removed from its map. */
    const put = (name: "threads" | "people" | "presence" | "typing", key: string, value: object): void => {
      if (state[name] === before[name]) state[name] = new Map(before[name] as typeof NONE);
      (state[name] as Map<string, object>)[(value as Thread).isDeleted ? "delete" : "set"](key, value);
    };
    const messages = new Map<string, Message[]>();
    for (const change of changes) {
      if (change.t === "known" && !state.ready)
        Object.assign(state, { me: change.me, threads: byId(change.threads), people: byId(change.people), sections: change.sections });
      else if (change.t === "sections") state.sections = change.sections;
      else if (change.t === "private_messages") state.privateMessages = change.messages;
      else if (change.t === "forms") state.forms = change.forms;
      else if (change.t === "assistants") state.assistants = change.assistants;
      else if (change.t === "thread") put("threads", change.thread.id, change.thread);
      else if (change.t === "person") put("people", change.person.id, change.person);
      else if (change.t === "presence") put("presence", change.user, change.presence);
      else if (change.t === "keys") state.keyNews = change.news;
      else if (change.t === "offer") state.offer = change.offer;
      else if (change.t === "durability") state.durability = change.durability;
      else if (change.t === "blocks") state.blocks = change.users;
      else if (change.t === "asking" || change.t === "unverified") Object.assign(state, { [change.t]: change.devices });
      else if (change.t === "connection") state.connection = change.state;
      else if (change.t === "signed_out") state.signedOut = change.reason;
      else if (change.t === "message") {
        const { thread } = change.message;
        if (!messages.get(thread)?.push(change.message)) messages.set(thread, [change.message]);
      } else if (change.t === "typing") {
        const { thread, user, until } = change;
        const users = new Map(state.typing.get(thread));
        if (until > Date.now()) {
          put("typing", thread, users.set(user, until));
          setTimeout(
            () => this.typing.peek().get(thread)?.get(user) === until && this.#take([{ ...change, until: 0 }]),
            until - Date.now(),
          );
        } else if (users.delete(user)) put("typing", thread, users);
      }
    }
    state.me &&= state.people.get(state.me.id) ?? state.me;
    batch(() => {
      this.#state.value = state;
      for (const [thread, changed] of messages) this.#timelines.get(thread)?.update((timeline) => withChanges(timeline, changed));
      for (const change of changes) this.#updateTimelines(change, before);
    });
    if (state.signedOut !== null) void this.close();
    for (const listener of [...this.#listeners]) listener(changes);
  }

  #updateTimelines(change: Change, before: State): void {
    if (change.t === "message_gone") this.#timelines.get(change.thread)?.update((timeline) => without(timeline, change.id));
    else if (change.t === "imported") void this.#timelines.get(change.thread)?.resume(true);
    else if (change.t === "restored") void this.#refresh();
    else if (change.t === "connection" && change.state === "online")
      for (const timeline of this.#timelines.values()) void timeline.resume();
    else if (change.t === "thread") {
      const { id, channel, left } = change.thread;
      if (!before.threads.has(id)) void this.#timelines.get(id)?.resume();
      // What was posted in a channel during the user's absence is not streamed.
      else if (channel && !left && before.threads.get(id)?.left) this.#timelines.get(id)?.reload();
    }
  }
}
