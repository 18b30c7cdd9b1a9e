/** A user's device: conversations, events, and what keeps both going. */
import { Api, type Answer } from "./api.js";
import { identityOf } from "./bots/api-key.js";
import { emitInteraction } from "./bots/emitting.js";
import { formMembers, Interaction, type FormOptions } from "./bots/interaction.js";
import type { Credentials, Form, GapFrame, Privacy, PrivacyChange, ProviderSignIn, Registration, SignedIn, Thread, ThreadPage, User, UserPage } from "./generated/schema.js";
import type { Contents } from "./messages/contents.js";
import { closedError, Core, openAccess, withMethod, type Access } from "./core.js";
import { handOver } from "./continued-groups.js";
import { Conversation } from "./conversation.js";
import { Deletions } from "./messages/deletions.js";
import { Echoes } from "./messages/echoes.js";
import type { DeviceNews, Encryption, EncryptionOptions, FullEncryption, GroupStatus, KeptMessage, QueuedMessage, Taken, ThreadEncryption } from "./encryption/types.js";
import { MessengerError } from "./errors.js";
import { Events, type EventName, type Handler } from "./events.js";
import { Kinds, mismatch, reportedKind, requirePlain } from "./messages/kinds.js";
import { GapReader } from "./realtime/gap.js";
import type { LiveFrame, LiveState } from "./realtime/live.js";
import { MarkedContent, storedNotes } from "./messages/marked.js";
import { RecentMessages } from "./messages/recent.js";
import { unmarked } from "./messages/marks.js";
import { Members } from "./members.js";
import { problemFrom } from "./problem.js";
import { listOf, queryOf, stateOf, type ReplyThreadList, type ReplyThreadListOptions } from "./messages/replies.js";
import { searchMessages, type SearchMatches, type SearchOptions } from "./messages/search.js";
import { Seen } from "./realtime/seen.js";
import { Servers } from "./servers.js";
import { newDeviceId, Session } from "./session.js";
import { requireNoLoss, type SignOutOptions } from "./sign-out.js";
import { explainFullLog, membershipOf, SIGNED, signingApi, type Membership, type Signer } from "./signed-groups.js";
import { memoryStorage } from "./storage/memory.js";
import type { Storage } from "./storage/types.js";
import { tokensOf, type Bearer, type TokenSource } from "./token.js";
import { Upkeep } from "./upkeep.js";
import { Files } from "./files/files.js";

/** Messages remembered against repeats. */
const SHOWN_MAX = 65_536;
/** Stored messages that are searched for one that has left the queue. */
const SEARCHED_MAX = 1000;

/** Opens a device's end-to-end encryption. */
export type OpenEncryption = (options: EncryptionOptions) => Promise<Encryption>;

export interface MessengerOptions {
  /** URLs of one or more nodes of the same cluster, such as `https://chat.example`. */
  readonly servers: string | readonly string[];
  /**
   * Persists the session, unsent messages and the position in the cluster's history. Without it, they are lost when the page closes or the
   * process exits. Each account needs its own storage.
   */
  readonly storage?: Storage;
  /** Enables end-to-end encryption. Without it, the client creates and writes to only server-readable threads. */
  readonly encryption?: OpenEncryption;
  /**
   * Lets a client with `encryption` use server-readable threads, in which it sends plain text. The client then trusts the server about
   * the kind of a thread that it sees for the first time, so display that kind to the user. Default: `false`.
   */
  readonly allowReadable?: boolean;
  /**
   * Holds messages to a verified contact whose keys have changed, including those in shared groups, until the user accepts the keys or
   * the contact links or removes the device. Handle the `held` event. Default: `true`.
   */
  readonly holdForVerified?: boolean;
  /** Sends messages over the WebSocket while it is open and caught up. If `false`, all messages are sent over REST. Default: `true`. */
  readonly sendOverSocket?: boolean;
}

export interface ThreadOptions {
  /**
   * Default: `e2e` if the client has encryption, and otherwise `server`. The call rejects with `encryption_mismatch` if the server returns a
   * thread of the other kind.
   */
  readonly encryption?: ThreadEncryption;
}

/**
 * A signed-in client:
 *
 *     const ann = await Messenger.signIn({ servers: "https://chat.example" }, { username: "ann", password });
 *     ann.on("message", (message) => console.log(message.text));
 *     ann.connect();
 */
export class Messenger {
  readonly userId: string;
  readonly deviceId: string;
  /** A typed client for the full REST API. It signs the changes that it makes to a signed group. */
  readonly api: Api;
  /** The session, or `undefined` if the client was created with {@link withTokens}. */
  readonly session: Session | undefined;
  /**
   * The device's encryption, if enabled. Provides safety numbers and message search. It is the object that the `encryption` option
   * returned, so a custom implementation has only the methods that it defines.
   */
  readonly encryption: FullEncryption | undefined;

  /** Uploads and downloads attachments. */
  readonly files: Files;

  readonly #core: Core;
  readonly #signer: Signer;
  readonly #events = new Events();
  readonly #kinds: Kinds;
  readonly #content: Contents;
  readonly #deletions: Deletions;
  readonly #members: Members;
  readonly #shown = new Seen(SHOWN_MAX);
  readonly #echoes = new Echoes();

  private constructor(access: Access, storage: Storage, options: MessengerOptions) {
    const { api, encryption, tokens } = access;
    this.#signer = { api, user: access.userId, encryption, publish: () => this.#core.upkeep?.published() };
    this.api = signingApi(this.#signer);
    this.session = tokens instanceof Session ? tokens : undefined;
    this.encryption = encryption as FullEncryption | undefined;
    this.userId = access.userId;
    this.deviceId = access.deviceId;
    this.files = new Files(api, encryption !== undefined);
    this.#kinds = new Kinds({ api, storage, encryption, allowReadable: options.allowReadable === true });
    this.#members = new Members(api, access.userId, encryption, this.#kinds);
    this.#core = new Core(access, {
      classes: { MarkedContent, Upkeep },
      storage,
      cache: new RecentMessages(access.sending),
      notes: storedNotes(storage),
      kinds: this.#kinds,
      members: this.#members,
      sendOverSocket: options.sendOverSocket,
      deliver: async (message) => (await this.#content.deliver(message)) ?? this.#committed(message),
      onFrame: (frame) => this.#take(frame),
      onArrival: (frame) => {
        if (frame.t === "interaction") void emitInteraction({ api, events: this.#events, kinds: this.#kinds }, frame);
      },
      onState: this.#hear.bind(this),
      onWake: this.files.wake.bind(this.files),
      onReset: () => {
        this.#members.clear();
        return this.#deletions.reset();
      },
      onReload: (reload) => this.#events.emit("reload", reload),
      onReadable: (taken) => this.#show(taken, () => true),
      onError: (error) => void this.#events.emit("error", error),
      onFailed: (message, error) => void this.#events.emit("failed", { message, error }),
      onHeld: (message) => void this.#events.emit("held", message),
      onSent: (clientSeq, message) => {
        void this.#events.emit("sent", { clientSeq, message });
        const placed = this.#echoes.sent(message);
        if (placed) void this.#tell(placed, "message");
      },
    });
    this.#content = this.#core.contents;
    this.#deletions = new Deletions({ api, storage, contents: this.#content, events: this.#events });
  }

  /** Creates an account and signs in. */
  static async register(options: MessengerOptions, registration: Registration): Promise<Messenger> {
    const place = placeOf(options);
    return Messenger.#of(options, place, await Session.register(place, registration));
  }

  /** Signs in with a username and password. */
  static async signIn(options: MessengerOptions, credentials: Credentials): Promise<Messenger> {
    const place = placeOf(options);
    return Messenger.#of(options, place, await Session.signIn(place, credentials));
  }

  /** Signs in with an identity provider. `proof` is the result of its redirect, or a token that it issued to your app. */
  static async signInWith(options: MessengerOptions, provider: string, proof: ProviderSignIn): Promise<Messenger> {
    const body = { ...proof, device_id: proof.device_id ?? newDeviceId() };
    return Messenger.adopt(options, await new Api({ servers: options.servers }).post("/v1/auth/oauth/{provider}", { path: { provider }, body }));
  }

  /** Resumes the stored session. Returns `undefined` if there is none. */
  static async resume(options: MessengerOptions & { readonly storage: Storage }): Promise<Messenger | undefined> {
    const place = placeOf(options);
    const session = await Session.resume(place);
    return session && Messenger.#of(options, place, session);
  }

  /** Creates a client from the response of another sign-in method, such as OpenID Connect. */
  static async adopt(options: MessengerOptions, signedIn: SignedIn): Promise<Messenger> {
    const place = placeOf(options);
    return Messenger.#of(options, place, await Session.adopt(place, signedIn));
  }

  /**
   * Creates a client that uses an API key, or externally issued tokens such as those of your own backend. `token` is called whenever a
   * new token is needed, and receives the rejected token if there is one.
   */
  static async withTokens(
    options: MessengerOptions,
    token: (refused?: string) => string | Promise<string>,
  ): Promise<Messenger> {
    return Messenger.#of(options, placeOf(options), tokensOf(token));
  }

  static async #of(options: MessengerOptions, place: Place, tokens: TokenSource): Promise<Messenger> {
    const { userId, deviceId, tenant }: Bearer = tokens instanceof Session ? tokens : identityOf(await tokens.token());
    let tell: (news: DeviceNews) => void = () => undefined;
    const access = await openAccess(place, { userId, deviceId, tenant, tokens }, options.encryption, (news) => {
      tell(news);
    }, options.holdForVerified);
    const { encryption } = access;
    if (options.allowReadable === true && encryption && !encryption.pinEncryption) {
      // Without a permanent record of encrypted threads, the server could obtain plain text by reporting one as readable.
      await encryption.close();
      throw new TypeError("allowReadable requires an encryption that implements pinEncryption");
    }
    const messenger = new Messenger(access, place.storage, options);
    tell = (news) => {
      if (news.type === "device_signed") messenger.#core.outbox.release();
      void messenger.#events.emit("devices", news);
    };
    return messenger;
  }

  /**
   * Adds an event handler and returns a function that removes it. A frame is acknowledged after its handlers finish, and is redelivered
   * if they never do.
   */
  on<E extends EventName>(name: E, handler: Handler<E>): () => void {
    return this.#events.on(name, handler);
  }

  /** Connects, and reconnects automatically until `close` is called or the state is `ended`. Add handlers first. */
  connect(): void {
    if (this.#core.live) return;
    this.#core.outbox.open();
    void this.#resend();
    this.#core.connect();
  }

  /** Returns a handle to the thread with this id. */
  thread(id: string): Conversation {
    return new Conversation(id, {
      api: this.api,
      contents: this.#content,
      deletions: this.#deletions,
      events: this.#events,
      files: this.files,
      kinds: this.#kinds,
      outbox: this.#core.outbox,
      typing: this.#core.typing,
      read: (threadId, shownTo) => this.#read(threadId, shownTo),
      changed: (message) => this.#tell(message, "changed"),
    });
  }

  /** Lists one page of threads, most recently active first. `cursor` is the `next_cursor` of the previous page. */
  async threads(options: { readonly cursor?: string; readonly state?: "accepted" | "requested" } = {}): Promise<ThreadPage> {
    const page = await this.api.get("/v1/threads", { query: options });
    return { ...page, threads: await Promise.all(page.threads.map((thread) => this.#kinds.checked(thread.id, thread))) };
  }

  /** Fetches the kinds of thread that can be created on the cluster. */
  capabilities(): Promise<Answer<"get", "/v1/capabilities">> {
    return this.api.get("/v1/capabilities");
  }

  /** Fetches the unread counts, in total and for each thread. */
  unread(): Promise<Answer<"get", "/v1/unread">> {
    return this.api.get("/v1/unread");
  }

  /** Fetches a page of the reply threads that the user follows, from all threads, latest reply first. */
  async followed(options: ReplyThreadListOptions = {}): Promise<ReplyThreadList> {
    return listOf(this.#content, await this.api.get("/v1/reply-threads", { query: queryOf(options) }), "lastReplyId");
  }

  /** Fetches the user's privacy settings. */
  privacy(): Promise<Privacy> {
    return this.api.get("/v1/users/me/privacy");
  }

  /** Changes the given privacy settings, and returns all of them. */
  setPrivacy(change: PrivacyChange): Promise<Privacy> {
    return this.api.put("/v1/users/me/privacy", { body: change });
  }

  /** Searches the user's readable threads on the server. All words must match; `"a phrase"` and `prefix*` are supported. */
  search(query: string, options: SearchOptions = {}): Promise<SearchMatches> {
    return searchMessages({ api: this.api, kinds: this.#kinds, plain: this.#content.plain }, query, options);
  }

  /** Searches for people by name. Each result has the number of contacts that both users share. */
  searchUsers(q: string, options: { readonly cursor?: string } = {}): Promise<Answer<"get", "/v1/users/search">> {
    return this.api.get("/v1/users/search", { query: { q, ...options } });
  }

  /**
   * Returns messages of the direct thread with a user, oldest first: the latest ones, or the first ones after `afterId`. Rejects with
   * `not_found` if there is no such thread. Unless a kind is given, a client without encryption includes the threads of both kinds.
   */
  async messagesWith(userId: string, options: ThreadOptions & { readonly afterId?: string; readonly limit?: number } = {}): Promise<KeptMessage[]> {
    const { encryption = "e2e", afterId, limit = 50 } = options;
    if (!this.encryption && !options.encryption) {
      const both = await Promise.all((["server", "e2e"] as const).map((kind) => this.messagesWith(userId, { ...options, encryption: kind }).catch(ifNotFound)));
      const [readable, encrypted] = both;
      if (readable instanceof MessengerError && encrypted instanceof MessengerError) throw readable;
      const all = both.flatMap((result) => (result instanceof MessengerError ? [] : result)).sort((a, b) => (a.id < b.id ? -1 : 1));
      return afterId === undefined ? all.slice(-limit) : all.slice(0, limit);
    }
    if (encryption === "server") this.#kinds.requireOptIn();
    const query = { encryption, limit, ...(afterId === undefined ? {} : { after_id: afterId }) };
    const page = await this.api.get("/v1/users/{user_id}/messages", { path: { user_id: userId }, query });
    const thread = await this.#accept(page.thread_id, reportedKind(page), encryption, [userId], true);
    if (this.encryption && encryption === "e2e") return thread.range({ limit, ...(afterId === undefined ? {} : { since: afterId }) });
    const messages = await this.#content.plain.displayed(page.messages);
    return afterId === undefined ? messages.reverse() : messages;
  }

  /** Finds a user by username. Returns `undefined` if the user does not exist or has opted out of search. */
  async find(username: string): Promise<User | undefined> {
    const wanted = username.trim().normalize("NFKC").toLowerCase();
    let cursor: string | null = null;
    do {
      const query: { q: string; cursor?: string } = { q: username, ...(cursor === null ? {} : { cursor }) };
      const page: UserPage = await this.api.get("/v1/users/search", { query });
      const found = page.users.find((user) => user.username?.normalize("NFKC").toLowerCase() === wanted);
      if (found) return found;
      cursor = page.next_cursor;
    } while (cursor !== null);
    return undefined;
  }

  /**
   * Opens the direct thread with a user, creating it if necessary. Two users have one of each kind. The messages of the encrypted one
   * are never encrypted for any other user.
   */
  async open(userId: string, options: ThreadOptions = {}): Promise<Conversation> {
    return this.#make({ type: "1_TO_1", participants: [userId] }, options);
  }

  /**
   * Creates a group with the given users. With `signed`, an encrypted one has signed membership if the cluster supports that and this
   * device has the account key. Members whom a program without keys adds, such as your backend, must then be approved.
   */
  async createGroup(title: string, userIds: readonly string[], options: ThreadOptions & { readonly signed?: boolean } = {}): Promise<Conversation> {
    const isSigned = options.signed === true;
    return this.#make({ type: "GROUP", title, participants: [...userIds], ...(isSigned && SIGNED) }, isSigned ? { encryption: "e2e", ...options } : options);
  }

  /** Checks an encrypted group's members against their signatures. */
  async membership(threadId: string): Promise<Membership> {
    const { participants } = await this.thread(threadId).get();
    return membershipOf(this.encryption, threadId, participants.map(({ user_id, role }) => ({ id: user_id, admin: role === "admin" })), true);
  }

  /**
   * Approves unverified members or admins of a signed group. An approval by a user without that right applies only to that user's
   * messages. Never approve automatically: the server may have added the member.
   */
  async approveMembers(threadId: string, userIds: readonly string[], role: "member" | "admin" = "member"): Promise<void> {
    await this.encryption?.signMembership(threadId, role === "admin" ? "promote" : "add", userIds).catch(explainFullLog);
    this.#core.outbox.wake();
  }

  /** Returns whether a signed group is stuck, which group it continues, and who has rights without being a participant. */
  async groupStatus(threadId: string): Promise<GroupStatus | null> {
    return (await this.#signer.encryption?.groupStatus?.(threadId)) ?? null;
  }

  /**
   * Continues a signed group in a new one that has its verified, active members and its settings, with this user as the admin. If
   * the user is an admin of the old group, that group is closed, and later messages for it are sent to the new one. Repeat the call if it
   * fails. Rejects with `not_linked` if this device lacks the account key.
   */
  async continueGroup(threadId: string): Promise<Conversation> {
    const id = await withMethod(this.encryption, "continueGroup").continueGroup(threadId);
    await handOver(this.#signer, threadId, id);
    return this.thread(id);
  }

  /** Accepts those of `encryption.keyWarnings()` that the user has seen, and sends the messages that they held. */
  async acceptKeys(userId: string, warningIds: readonly string[]): Promise<void> {
    await withMethod(this.encryption, "acceptKeys").acceptKeys(userId, warningIds);
    this.#core.release();
  }

  /** Records the safety number that the user has compared, or clears it, and sends the messages that are no longer held. */
  async setVerified(userId: string, digits: string | null): Promise<void> {
    await withMethod(this.encryption, "setVerified").setVerified(userId, digits);
    this.#core.release();
  }

  async #make(body: { type: Thread["type"]; title?: string; participants: string[] }, { encryption = this.#kinds.preferred }: ThreadOptions): Promise<Conversation> {
    if (encryption === "server") this.#kinds.requireOptIn();
    const thread = await this.api.post("/v1/threads", { body: encryption === "e2e" ? body : { ...body, encryption } });
    return this.#accept(thread.id, reportedKind(thread), encryption, body.participants, body.type === "1_TO_1");
  }

  /** Checks and pins the thread that the server returned for a request. */
  async #accept(id: string, reported: ThreadEncryption, wanted: ThreadEncryption, userIds: string[], isDirect: boolean): Promise<Conversation> {
    if ((await this.#kinds.record(id, reported)) !== wanted || reported !== wanted) {
      throw mismatch(`a thread with the encryption "${wanted}" was requested, and the server returned another kind`);
    }
    // The pin comes from the request, because a dishonest server could add a user to the response.
    if (wanted === "e2e") await this.#members.pin(id, userIds, isDirect);
    return this.thread(id);
  }

  /**
   * Retries pending work immediately and checks the connection. In browsers this happens automatically when the network returns;
   * elsewhere, call it yourself.
   */
  wake(): void {
    this.#core.wake();
  }

  /** Returns the interaction for a message that invokes one of this bot's slash commands, to reply privately or open a form. */
  async interactionOf({ id, threadId, senderId }: KeptMessage): Promise<Interaction> {
    await requirePlain(this.#kinds, threadId);
    const { token } = await this.api.post("/v1/threads/{thread_id}/messages/{message_id}/interaction-token", { path: { thread_id: threadId, message_id: id } });
    return new Interaction(this.api, { type: "command", token, user_id: senderId, thread_id: threadId, message_id: id });
  }

  /** Replaces an open form, including its `callbackId` and `metadata`. */
  async updateForm(formId: string, form: Form, options: FormOptions = {}): Promise<void> {
    await this.api.post("/v1/interactions/form-updates", { body: { form_id: formId, ...formMembers(form, options) } });
  }

  /** Sets the user's presence on this device. */
  presence(status: "online" | "away"): void {
    this.#core.live?.presence(status);
  }

  /** Retries a rejected message. */
  async retry(clientSeq: number): Promise<void> {
    const message = (await this.#content.waiting()).find((waiting) => waiting.clientSeq === clientSeq);
    if (message) this.#core.outbox.add(message);
  }

  /** Discards a queued or rejected message. If a send was already attempted, the message may still have been delivered. */
  discard(clientSeq: number): Promise<void> {
    return this.#content.giveUp(clientSeq);
  }

  /** Returns the queued and rejected messages. */
  waiting(): Promise<readonly QueuedMessage[]> {
    return this.#content.waiting();
  }

  /** Disconnects. Queued messages are sent the next time this device connects. */
  async close(): Promise<void> {
    this.files.close();
    this.#kinds.close(closedError());
    await this.#core.close();
  }

  /**
   * Closes the client and signs this device out, after it has tried to send the queued messages and to update the backup. Unless `force` is
   * set, it rejects with `unsent_messages` or `only_copy` if messages exist only on this device, and the client stays open.
   */
  async signOut({ force = false }: SignOutOptions = {}): Promise<void> {
    const checking = requireNoLoss(this, this.#core.live !== undefined);
    await (force ? checking.catch(() => undefined) : checking);
    await this.close();
    await this.session?.signOut();
  }

  /** An encrypted message leaves the queue when its frame arrives, which can be before the attempt that repeats a lost response. */
  async #committed({ threadId, clientSeq }: QueuedMessage): Promise<KeptMessage | null> {
    const recent = await this.encryption?.history(threadId, SEARCHED_MAX);
    const own = recent?.find((kept) => kept.clientSeq === clientSeq && kept.senderId === this.userId && kept.senderDeviceId === this.deviceId);
    return own ? unmarked(own) : null;
  }

  async #resend(): Promise<void> {
    try {
      for (const message of await this.#content.waiting()) this.#core.outbox.add(message);
    } catch (error) {
      await this.#events.emit("error", error);
    }
  }

  #hear(state: LiveState): void {
    if (state.state === "online") this.#members.clear();
    if (state.state === "ended") {
      this.#core.outbox.close(new MessengerError("The connection ended", { code: "closed", detail: state.detail || state.reason }));
    }
    void this.#events.emit("state", state);
  }

  async #read(threadId: string, shownTo: string): Promise<void> {
    const upTo = await this.#content.readUpTo(threadId, shownTo);
    if (upTo !== null) this.#core.live?.read(threadId, upTo);
  }

  /** Takes a frame; it is acknowledged after that. */
  async #take(frame: LiveFrame): Promise<void> {
    switch (frame.t) {
      case "msg": {
        const taken = await this.#content.take(frame);
        await this.#show(taken, () => true);
        if (frame.sender_id !== this.userId || frame.sender_device_id !== this.deviceId) return;
        if (taken.messages.some(({ id }) => id === frame.id)) {
          this.#echoes.told(frame.id);
          return;
        }
        const sent = this.#echoes.placed(frame.id);
        if (sent) await this.#tell(sent, "message");
        return;
      }
      case "edit":
      case "del":
      case "reaction":
      case "poll":
      case "link_previews":
      case "metadata":
      case "device":
        await this.#show(await this.#content.take(frame), () => false);
        return;
      case "caught_up":
        await this.#show(await this.#content.take(frame), () => true);
        await this.#events.emit("caughtUp", undefined);
        return;
      case "gap":
        await this.#fill(frame);
        return;
      case "thread": {
        const checked = frame.thread ? { ...frame, thread: await this.#kinds.checked(frame.thread_id, frame.thread) } : frame;
        await this.#members.changed(checked);
        await this.#events.emit("thread", checked);
        return;
      }
      case "error":
        // A read mark or a typing notice was refused, as in a thread that one has left: that is no reason to end a program.
        if (this.#events.has("error")) await this.#events.emit("error", problemFrom(frame));
        return;
      case "me":
        await this.#deletions.sync(frame.thread_id, frame.deleted_for_me);
        await this.#events.emit("me", frame);
        return;
      case "reply_thread":
        await this.#events.emit("replyThread", await stateOf(this.#content, frame));
        return;
      case "interaction":
        // It was emitted on arrival.
        return;
      case "asset":
      case "delivered":
      case "read":
      case "typing":
      case "presence":
      case "user":
        await this.#events.emit(frame.t, frame as never);
        return;
      default:
        await this.#events.emit("frame", frame);
    }
  }

  /** Reads what a `gap` left out. */
  async #fill(gap: GapFrame): Promise<void> {
    this.#core.gaps ??= new GapReader(this.api);
    for await (const messages of this.#core.gaps.pages(gap)) {
      await this.#show(await this.#content.takeMessages(messages), ({ id }) => gap.after_id === null || id > gap.after_id);
    }
  }

  async #show({ messages, removed, recover }: Taken, isNew: (message: KeptMessage) => boolean): Promise<void> {
    if (recover) this.#core.upkeep?.recover();
    for (const message of messages) {
      // It is opened when everything that was missed is here, and shown then.
      if (message.waits) continue;
      await this.#tell(message, isNew(message) && !this.#shown.knows(message.id) ? "message" : "changed");
    }
    for (const id of removed) await this.#events.emit("removed", { id });
  }

  /** Tells of a message, unless it was told as it is. */
  async #tell(message: KeptMessage, name: "message" | "changed"): Promise<void> {
    const version = JSON.stringify([message.kind, message.text, message.editedAt, message.reactions, message.poll, message.linkPreviews, message.card, message.cardPictures, message.stream, message.metadata]);
    if (this.#shown.has(message.id, version)) return;
    this.#shown.add(message.id, version);
    await this.#events.emit(name, message);
  }
}

function ifNotFound(error: unknown): MessengerError {
  if (error instanceof MessengerError && error.code === "not_found") return error;
  throw error;
}

interface Place {
  readonly servers: Servers;
  readonly storage: Storage;
}

function placeOf({ servers, storage = memoryStorage() }: MessengerOptions): Place {
  return { servers: new Servers(servers), storage };
}
