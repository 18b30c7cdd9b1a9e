/**
 * A model of one user's threads on a server, with its lists and its replay to one device.
 *
 * It follows the server's rules: a message is replayed in its current state, only the latest read marker and settings are replayed, and
 * profiles, blocks and followed reply threads are not replayed.
 */

type Json = Record<string, unknown>;

export interface ModelMessage {
  readonly id: string;
  readonly seq: number;
  readonly sender: string;
  readonly at: number;
  readonly root: string | undefined;
  readonly mentions: boolean;
  deleted: boolean;
  edited: number | null;
}

interface ModelEvent {
  readonly kind: string;
  readonly frame: () => Json;
}

const iso = (at: number): string => new Date(at).toISOString();

export class ModelThread {
  title = "Untitled";
  seq = 0;
  read = "";
  updated: number;
  favourite = false;
  hidden = false;
  mutedUntil: number | null = null;
  archivedAt: number | null = null;
  readonly messages: ModelMessage[] = [];
  /** The read marker of each followed root. */
  readonly followed = new Map<string, string>();
  /** The events that the device has not received. */
  missed: ModelEvent[] = [];
  readonly #created: number;

  constructor(
    private readonly model: AccountModel,
    readonly id: string,
    readonly type: "GROUP" | "1_TO_1",
    public members: string[],
    public state: "accepted" | "requested",
  ) {
    this.#created = this.updated = model.tick();
    this.#change({ op: "created" });
  }

  get active(): number {
    return this.messages.at(-1)?.at ?? this.#created;
  }

  send(sender: string, { root, mentions = false }: { root?: string; mentions?: boolean } = {}): ModelMessage {
    const at = this.model.tick();
    const message = { id: String(at).padStart(26, "0"), seq: ++this.seq, sender, at, root, mentions, deleted: false, edited: null };
    const isOwn = sender === this.model.me;
    if (isOwn) this.state = "accepted";
    if (root && (isOwn || (mentions && !this.followed.has(root)))) this.followed.set(root, isOwn ? message.id : this.#lastReply(root));
    this.messages.push(message);
    this.missed.push({ kind: "msg", frame: () => ({ t: "msg", ...this.wireMessage(message) }) });
    return message;
  }

  remove(message: ModelMessage): void {
    message.deleted = true;
    const frame = { t: "del", id: message.id, seq: ++this.seq, reason: "sender" };
    this.missed.push({ kind: "del", frame: () => frame });
  }

  edit(message: ModelMessage): void {
    message.edited = this.model.tick();
    const seq = ++this.seq;
    this.missed.push({ kind: "edit", frame: () => ({ ...this.wireMessage(message), t: "edit", seq }) });
  }

  /** Reads on another device. */
  readUpTo(id: string): void {
    if (id <= this.read) return;
    this.read = id;
    this.#replace("read", () => ({ t: "read", by: this.model.me, up_to: id }));
  }

  /** Changes the settings on another device. */
  configure(change: Partial<Pick<ModelThread, "favourite" | "mutedUntil" | "archivedAt" | "state">>): void {
    Object.assign(this, change);
    this.#replace("me", () => ({ t: "me", ...this.#settings() }));
  }

  rename(title: string): void {
    this.title = title;
    this.#change({ op: "updated", title });
  }

  toggleMember(user: string): void {
    const isMember = this.members.includes(user);
    this.members = isMember ? this.members.filter((other) => other !== user) : [...this.members, user];
    this.#change(isMember ? { op: "participant_removed", user_id: user } : { op: "participant_added", participant: this.#member(user) });
  }

  /** Follows a root, or reads all of its replies, on another device. */
  follow(root: string): void {
    this.followed.set(root, this.#lastReply(root));
  }

  /** Replaces the missed messages with a gap, except for the last one. */
  overflow(): void {
    const last = this.messages.at(-1);
    const index = this.missed.findLastIndex(({ kind }) => kind === "msg");
    if (!last || index < 1 || this.missed.some(({ kind }) => kind === "thread")) return;
    const gap = { kind: "gap", frame: () => ({ t: "gap", after_seq: 0, after_id: null, before_id: last.id }) };
    this.missed = [gap, ...this.missed.filter(({ kind }, at) => at >= index || kind === "read" || kind === "me")];
  }

  wireMessage({ id, seq, sender, at, root, mentions, deleted, edited }: ModelMessage): Json {
    return {
      ...{ id, seq, thread_id: this.id, sender_id: sender, sender_device_id: "other", client_seq: seq, created_at: iso(at), deleted },
      ...{ ciphertext: null, content: deleted ? null : `text ${String(seq)} ${String(edited)}`, edited_at: edited && iso(edited) },
      ...{ expires_at: null, reply_to_msg_id: null, attachments: [], reactions: [], root_id: root },
      ...(mentions && !deleted && { mentions: [this.model.me] }),
    };
  }

  replyThread(root: string): Json & { unread_mentions: number } {
    const read = this.followed.get(root);
    const unread = read === undefined ? [] : this.#incoming(root, read);
    return {
      ...{ thread_id: this.id, root_id: root, following: read !== undefined, last_read_id: read, last_reply_id: this.#lastReply(root) },
      ...{ unread_count: unread.length, unread_mentions: unread.filter(({ mentions }) => mentions).length },
    };
  }

  summary(): Json {
    const last = this.messages.at(-1);
    const unread = this.#incoming(undefined, this.read);
    const inReplies = [...this.followed.keys()].reduce((sum, root) => sum + this.replyThread(root).unread_mentions, 0);
    const unread_replies = [...this.followed].reduce((sum, [root, read]) => sum + this.#incoming(root, read).length, 0);
    return {
      ...{ id: this.id, type: this.type, encryption: "server", title: this.title, description: null, me: this.#settings() },
      ...{ created_at: iso(this.#created), updated_at: iso(Math.max(this.updated, this.active)), last_seq: this.seq },
      ...{ last_msg_id: last?.id ?? null, last_message: last ? this.wireMessage(last) : null, last_read_msg_id: this.read || null },
      ...{ unread_count: unread.length, unread_mentions: unread.filter(({ mentions }) => mentions).length + inReplies },
      unread_replies,
      participants: this.members.map((user) => this.#member(user)),
    };
  }

  #incoming(root: string | undefined, after: string): ModelMessage[] {
    return this.messages.filter((it) => it.root === root && it.id > after && it.sender !== this.model.me && !it.deleted);
  }

  #lastReply(root: string): string {
    return this.messages.findLast((message) => message.root === root)?.id ?? root;
  }

  #member(user_id: string): Json {
    return { user_id, role: "member", joined_at: iso(this.#created) };
  }

  #settings(): Json {
    const { archivedAt, mutedUntil, favourite, hidden, state } = this;
    const last = this.messages.at(-1);
    const archived = archivedAt !== null && !(last && last.seq > archivedAt && (mutedUntil ?? 0) <= last.at);
    return { muted_until: mutedUntil && iso(mutedUntil), archived, favourite, hidden, state };
  }

  #change(change: Json): void {
    this.updated = this.model.tick();
    const frame = { t: "thread", seq: ++this.seq, by: "ben", at: iso(this.updated), ...change };
    this.missed.push({ kind: "thread", frame: () => frame });
  }

  #replace(kind: string, frame: () => Json): void {
    this.missed = [...this.missed.filter((event) => event.kind !== kind), { kind, frame }];
  }
}

export class AccountModel {
  readonly threads: ModelThread[] = [];
  readonly names = new Map<string, string>();
  blocks: string[] = [];
  /** `null` stands for a server that sends no revisions. */
  revisions: Record<"resume_id" | "collections" | "private_data" | "limits", string> | null = {
    resume_id: "1",
    collections: "0",
    private_data: "0",
    limits: "0",
  };
  #now = Date.parse("2026-01-01T00:00:00Z");

  constructor(readonly me: string) {}

  /** Advances the server's clock. */
  tick(): number {
    return (this.#now += 1000);
  }

  create(type: ModelThread["type"] = "GROUP", state: ModelThread["state"] = "accepted"): ModelThread {
    const thread = new ModelThread(this, `t${String(this.threads.length)}`, type, [this.me, "ben"], state);
    this.threads.push(thread);
    return thread;
  }

  /** Returns a function that restores the current state, and returns the time of the copy. Sequence numbers are then used again. */
  copy(): () => number {
    const at = this.tick();
    const threads = this.threads.map((thread) => {
      const { title, seq, read, updated, members, messages } = thread;
      return { thread, state: structuredClone({ title, seq, read, updated, members, messages }) };
    });
    return () => {
      this.threads.splice(
        0,
        Infinity,
        ...threads.map(({ thread, state }) => Object.assign(thread, structuredClone(state), { missed: [] })),
      );
      if (this.revisions) this.revisions.resume_id += "0";
      return at;
    };
  }

  /** Returns the frames that the device has missed, and records them as acknowledged. */
  replay(): Json[] {
    return this.threads.flatMap((thread) => thread.missed.splice(0).map(({ frame }) => ({ thread_id: thread.id, ...frame() })));
  }

  caughtUp(): Json {
    return { t: "caught_up", ...(this.revisions && { revisions: { ...this.revisions, account: this.blocks.join() } }) };
  }

  /** Responds to a GET request, or returns `undefined` if there is no such resource. */
  get({ pathname, searchParams: query }: URL): object | undefined {
    const [, , collection, id, part] = pathname.split("/");
    if (pathname === "/v1/threads") return this.#page(query);
    if (pathname === "/v1/users/me/blocks") return { blocks: this.blocks };
    if (pathname === "/v1/users") return { users: query.get("ids")?.split(",").map(this.#profile) };
    if (pathname === "/v1/reply-threads") {
      return { reply_threads: this.threads.flatMap((it) => [...it.followed.keys()].map((root) => it.replyThread(root))), has_more: false };
    }
    if (collection === "messages" && id && part === "reply-thread") {
      return this.threads.find(({ messages }) => messages.some((message) => message.id === id))?.replyThread(id);
    }
    const thread = collection === "threads" ? this.threads.find((other) => other.id === id) : undefined;
    if (thread && part === "messages") return this.#messages(thread, query);
    return part === undefined ? thread?.summary() : undefined;
  }

  readonly #profile = (user_id: string): Json => ({ user_id, display_name: this.names.get(user_id) ?? user_id });

  #messages(thread: ModelThread, query: URLSearchParams): object {
    const before = query.get("cursor") ?? query.get("before") ?? "~";
    const earlier = thread.messages.filter(({ id }) => id < before).reverse();
    const page = earlier.slice(0, Number(query.get("page_size") ?? earlier.length));
    return { messages: page.map((it) => thread.wireMessage(it)), next_cursor: page.length < earlier.length ? page.at(-1)?.id : null };
  }

  #page(query: URLSearchParams): object {
    const ids = query.get("ids")?.split(",");
    if (ids) return { threads: this.threads.filter(({ id }) => ids.includes(id)).map((thread) => thread.summary()), next_cursor: null };
    const wanted = query.get("state") ?? "accepted";
    const listed = this.threads.filter(({ state, hidden }) => state === wanted && !hidden).sort((a, b) => b.active - a.active);
    const start = Number(query.get("cursor"));
    const end = start + Number(query.get("page_size"));
    return { threads: listed.slice(start, end).map((thread) => thread.summary()), next_cursor: end < listed.length ? String(end) : null };
  }
}
