// The engine of a device: one connection and one store for all tabs.
//
// For example, a `msg` frame passes through `Frames`, which counts it, to `display`, which publishes the message. Both change the thread
// with `set`, which derives its counts, publishes it, and has `ListSync` request it if it is in doubt.
//
// Owns: the threads, and the parts of the engine that share them.
// Must not know: tabs, and what a page looks like.
// Invariant: a thread changes only through `set`, once the engine has loaded.

import { Core, type Access } from "../core.js";
import type { Api, DeviceNews, FullEncryption, KeptMessage, LiveFrame, LiveState, Taken } from "../index.js";
import type { Activity } from "../realtime/live.js";
import { NOTHING } from "../messages/cleartext.js";
import type { Contents } from "../messages/contents.js";
import { storageIn } from "../storage/tables.js";
import type { Bots } from "./bots/index.js";
import { ChangeQueue } from "./changes.js";
import { loadBackground, loadOffline } from "./chunks.js";
import type { Backup } from "./devices/backup.js";
import type { KeyWarnings } from "./devices/key-warnings.js";
import type { OwnDevices } from "./devices/own-devices.js";
import type { OwnKeys } from "./devices/own-keys.js";
import type { EngineEncryptionClasses } from "./encryption-classes.js";
import type { DeviceFiles } from "./files/index.js";
import { Frames } from "./frames.js";
import { LostMessages } from "./history/lost.js";
import { display } from "./messages/display.js";
import { HiddenMessages } from "./messages/hidden.js";
import { END, UNKNOWN } from "./messages/holes.js";
import { messageOf, type Outgoing } from "./messages/messages.js";
import { Pending } from "./messages/pending.js";
import type { Reactions } from "./messages/reactions.js";
import { may, type Change, type Connection, type Durability, type KeyNews, type Message, type OwnSection, type Snapshot, type Thread } from "./model.js";
import { Retry } from "./retry.js";
import { RevisionTracker } from "./revisions.js";
import { PUBLISHED, REACTIONS, type Database, type Known, type StoredThread } from "./storage/database.js";
import { migrateQueue } from "./storage/migrations.js";
import { ReadableCache } from "./storage/readable-cache.js";
import { CallError } from "./tabs/calls.js";
import { withCounts, withDoubt } from "./threads/counts.js";
import { fetchThread } from "./threads/fetching.js";
import { ListedKinds, withKind } from "./threads/kinds.js";
import { ListSync } from "./threads/list-sync.js";
import { reconciled } from "./threads/members.js";
import type { Pinning } from "./threads/pinning.js";
import { Reading } from "./threads/reading.js";
import { OwnGroups } from "./users/own-groups.js";
import { People, unnamed } from "./users/people.js";
import type { Pictures } from "./users/pictures.js";

/** Whether this device has files of messages. */
const HAS_FILES = "files";
const BLOCKS = "blocks";
/** How long threads may be written later than the messages that changed them. */
const SAVE_MS = 200;

export class Engine {
  readonly threads = new Map<string, StoredThread>();
  readonly people: People;
  readonly groups: OwnGroups;
  readonly user: string;
  readonly device: string;
  readonly api: Api;
  readonly core: Core;
  readonly contents: Contents;
  /** These three exist only with encryption. */
  readonly encryption: FullEncryption | undefined;
  readonly ownDevices: OwnDevices | undefined;
  readonly ownKeys: OwnKeys | undefined;
  /** Set by `backupOf`, whose module is loaded once the device is connected. */
  backup: Backup | undefined;
  /** Set by {@link loadBots}. */
  bots: Bots | undefined;
  /** Set by {@link loadReactions}. */
  reactions: Reactions | undefined;
  #openingReactions: Promise<Reactions> | undefined;
  readonly pending = new Pending(this);
  readonly kinds = new ListedKinds(this);
  readonly hidden = new HiddenMessages(this);
  readonly lost = new LostMessages(this);
  readonly lists = new ListSync(this);
  readonly revisions = new RevisionTracker(this);
  readonly reading = new Reading(this);
  readonly frames = new Frames(this);
  readonly push: (change: Change) => void;
  /** Publishes the waiting changes now. */
  readonly flush: () => void;
  readonly #changes: ChangeQueue;
  /** The revision of the account at which the published keys were last found to be current. Clear it to force a check. */
  checkedKeys: string | undefined;
  blocks: string[] = [];
  /** Why the key store could not be opened. The engine then runs without encryption. */
  keyStoreError: string | null = null;
  sections: OwnSection[] | undefined;
  #durability: Durability = "durable";
  /** Exists if the chat is configured with encryption, even if the key store could not be opened. */
  readonly keys: KeyWarnings | undefined;
  hasFiles = false;
  #opening: Promise<DeviceFiles> | undefined;
  /** Set once {@link files} has opened them. */
  openFiles: DeviceFiles | undefined;
  #openingPictures: Promise<Pictures> | undefined;
  readonly #classes: EngineEncryptionClasses | undefined;
  readonly cache: ReadableCache;
  readonly #pinning: Pinning | undefined;
  connection: Connection = "connecting";
  #saving: ReturnType<typeof setTimeout> | undefined;
  /** Threads that are known to be encrypted, whether or not they are listed yet. */
  readonly #encrypted = new Set<string>();
  /** The threads that had messages on this device when the connection was established. */
  held = new Set<string>();
  readonly #unsaved = new Set<string>();
  /** The message to be sent that pages were told of as the last of a thread, and how it stands. */
  readonly #lastToSend = new Map<string, string>();
  isClosed = false;
  readonly #erasing = new Retry(async () => {
    if (this.hidden.isErasureDue()) await (await loadBackground()).eraseDeleted(this);
  });
  readonly #continuing = new Retry(async () => {
    if (this.encryption) await this.#classes?.continueGroups(this);
  });

  constructor(
    access: Access<FullEncryption>,
    classes: EngineEncryptionClasses | undefined,
    readonly database: Database,
    publish: (changes: Change[]) => void,
    onState?: (state: LiveState) => void,
    readonly activity?: Activity,
  ) {
    const { userId, api, encryption } = access;
    const { push, flush } = (this.#changes = new ChangeQueue(publish));
    [this.push, this.flush] = [push, flush];
    this.#classes = classes;
    this.user = userId;
    this.device = access.deviceId;
    this.api = api;
    this.encryption = encryption;
    this.people = new People(api, database, push);
    this.groups = new OwnGroups(api, userId, () => this.people.known.get(userId)?.guest);
    this.ownDevices = encryption && classes && new classes.OwnDevices(this, encryption);
    this.keys = classes && new classes.KeyWarnings(this, encryption);
    this.ownKeys = encryption && classes && new classes.OwnKeys(this);
    this.#pinning = encryption && classes && new classes.Pinning(encryption);
    this.cache = new ReadableCache(database, () => this.lost.generation);
    this.core = new Core(access, {
      classes,
      storage: storageIn(this.cache.tables),
      cache: this.cache,
      kinds: this.kinds,
      notes: this.hidden.notes,
      members: { of: (thread) => this.recipients(thread) },
      deliver: (message) => ((message as Outgoing).attempt = this.pending.deliver(message)),
      onFailed: (message, error) => this.pending.failed(message, error),
      onFrame: (frame) => this.take(frame),
      resumeId: () => this.revisions.resumeId ?? "new",
      activity,
      defersKeyCheck: () => this.ownKeys?.defersCheck() ?? false,
      onWake: () => {
        this.#runFiles();
        this.reactions?.wake();
        this.lost.expire();
      },
      onReset: (reload) => {
        this.frames.reset();
        return this.lost.reset(reload);
      },
      onReload: ({ branchedAt }) => {
        this.push({ t: "reload", branchedAt: branchedAt === null ? null : Date.parse(branchedAt) });
        this.push({ t: "restored" });
        return Promise.resolve();
      },
      onReadable: (taken) => this.took(taken),
      // The key store reports no event for a warning about a backup whose account key has a warning already.
      onRecovered: () => this.keys?.refresh(),
      // The next connection tries again.
      onError: (error) => console.warn("Messenger could not maintain its encryption keys.", error),
      // Keys in memory are new at each start, and must replace the published ones.
      wasPublished: async () => encryption?.isPersistent === true && (await database.value(PUBLISHED)) === true,
      onPublished: async () => this.ownKeys?.published(),
      onState: (state) => {
        this.lists.disconnected();
        this.revisions.disconnected();
        if (state.state === "online") this.#connected();
        else if (state.state === "ended" && (state.reason === "replaced" || state.reason === "refused")) this.setConnection(state.reason);
        else if (state.state === "offline" && (state.isSuspended || this.connection === "suspended")) this.setConnection("suspended");
        else if (state.state !== "connecting") this.setConnection("offline");
        onState?.(state);
      },
    });
    this.contents = this.core.contents;
  }

  readonly isReadable = (thread: string): boolean => this.threads.get(thread)?.readable === true;

  /** Throws `encryption_unavailable` if the chat has no encryption, or `keys_damaged` if its store could not be opened. */
  requireEncryption(): { encryption: FullEncryption; ownDevices: OwnDevices } {
    const { encryption, ownDevices } = this;
    if (encryption && ownDevices) return { encryption, ownDevices };
    if (this.keyStoreError !== null) throw new CallError("keys_damaged", this.keyStoreError);
    const remedy = typeof WebAssembly === "undefined" ? "WebAssembly, which this platform lacks" : "the encryption option";
    throw new CallError("encryption_unavailable", `end-to-end encrypted conversations require ${remedy}`);
  }

  async loadBots(): Promise<Bots> {
    if (this.bots) return this.bots;
    const { Bots } = await import("./bots/index.js");
    return (this.bots ??= new Bots(this));
  }

  loadReactions(): Promise<Reactions> {
    return (this.#openingReactions ??= loadOffline()
      .then(async ({ Reactions }) => (this.reactions = new Reactions(this, await this.database.value(REACTIONS))))
      .catch((error: unknown) => {
        this.#openingReactions = undefined;
        throw error;
      }));
  }

  /** Fetches a thread that is not listed yet, and throws if this device cannot use it. */
  async requireThread(id: string): Promise<void> {
    if (!this.threads.has(id)) await this.meet(id);
    if (!this.isReadable(id)) this.requireEncryption();
  }

  async prepareSend(id: string): Promise<void> {
    await this.requireThread(id);
    await this.kinds.confirm(id);
  }

  /** Displays a message of this device that was committed. */
  async sent(kept: KeptMessage): Promise<void> {
    // A message accepts a request, and its own device receives no frame for that.
    if (this.threads.get(kept.threadId)?.state !== "accepted") await this.lists.doubt(kept.threadId);
    await this.took({ ...NOTHING, messages: [kept] });
    this.#retell(kept.threadId);
    if (kept.files !== undefined) this.files().then((files) => files.sent(kept)).catch(() => undefined);
  }

  /** Sets each thread's last message from the stores. A thread with encrypted messages stops being readable. */
  async #loadPreviews(): Promise<void> {
    const { encrypted } = this.contents;
    const latest = encrypted ? await encrypted.displayed(await encrypted.module.latest()) : [];
    for (const { threadId } of latest) await this.kinds.confirm(threadId);
    const plain = await this.cache.latest([...this.threads.keys()].filter(this.isReadable));
    for (const kept of [...latest.filter(({ threadId }) => !this.isReadable(threadId)), ...plain]) {
      const thread = this.threads.get(kept.threadId);
      if (thread === undefined) continue;
      // A thread is stored later than its messages, so a crash can leave acknowledged ones uncounted.
      this.threads.set(thread.id, { ...(kept.id > thread.newest && !this.lost.has(kept.id) ? withDoubt(thread) : thread), last: this.shown(kept) });
      await this.hidden.replacePreview(thread.id);
    }
  }

  /** From what is on this device, before anything was heard. */
  async load({ threads, people, sections }: Known): Promise<void> {
    this.sections = sections;
    this.people.load(people);
    for (const thread of threads) this.threads.set(thread.id, thread);
    const { database } = this;
    [this.blocks = [], this.hasFiles = false] = await Promise.all([
      database.value<string[]>(BLOCKS),
      database.value<boolean>(HAS_FILES),
      migrateQueue(this.cache.tables, this.contents.plain).then(() => this.pending.load()),
      Promise.all([this.hidden.load(), this.lost.load()]).then(() => this.#loadPreviews()),
      this.ownDevices?.load(),
      this.keys?.load(),
      this.lists.load(),
      this.revisions.load(),
    ]);
    // The next connection tries again.
    if (await database.value(REACTIONS)) await this.loadReactions().catch(() => undefined);
    this.#runFiles();
    this.lost.expire();
  }

  /** The files of messages; what deals with them is loaded when it is first needed. */
  files(): Promise<DeviceFiles> {
    this.#opening ??= this.#loadFiles().catch((error: unknown) => {
      this.#opening = undefined;
      throw error;
    });
    return this.#opening;
  }

  /** Pictures of people and groups; what keeps them is loaded with the first. */
  pictures(): Promise<Pictures> {
    this.#openingPictures ??= import("./users/pictures.js")
      .then(({ openPictures }) => openPictures(this))
      .catch((error: unknown) => {
        this.#openingPictures = undefined;
        throw error;
      });
    return this.#openingPictures;
  }

  /** Uploads what waits, if there may be any. */
  #runFiles(): void {
    if (this.hasFiles) this.files().then((files) => files.run()).catch(() => undefined);
  }

  async #loadFiles(): Promise<DeviceFiles> {
    const { DeviceFiles } = await loadOffline();
    await this.database.setValue(HAS_FILES, true);
    const files = await DeviceFiles.open(this);
    this.openFiles = files;
    this.hasFiles = true;
    if (this.isClosed) files.close();
    for (const id of this.threads.keys()) this.#retell(id);
    return files;
  }

  snapshot(): Snapshot {
    return {
      me: this.people.known.get(this.user) ?? unnamed(this.user),
      device: this.device,
      connection: this.connection,
      durability: this.#durability,
      keyStoreError: this.keyStoreError,
      blocks: this.blocks,
      threads: [...this.threads.values()].map((thread) => this.#told(thread)),
      people: [...this.people.known.values()],
      presence: [...this.people.presence],
      offer: this.backup?.offer ?? null,
      asking: this.backup?.asking ?? [],
      unverified: this.ownDevices?.unverified ?? [],
      keyNews: this.keyNews,
      sections: this.sections,
      privateMessages: this.bots?.privateMessages ?? [],
      assistants: this.bots?.assistants ?? [],
    };
  }

  setConnection(state: Connection): void {
    if (this.connection === state) return;
    this.connection = state;
    this.push({ t: "connection", state });
    if (state === "online") {
      // A profile can change without a frame while its threads are not watched.
      if (this.activity !== "watched") this.people.connected();
      return this.pending.run();
    }
    this.people.disconnected();
    if (state === "suspended") this.pending.failAll(state);
    // The other client acknowledges this device's frames.
    if (state === "replaced") this.lists.doubtAll().catch(() => undefined);
  }

  setDurability(durability: Durability): void {
    this.#durability = durability;
    this.push({ t: "durability", durability });
  }

  async loadBlocks(): Promise<string[]> {
    const before = this.blocks;
    const { blocks } = await this.api.get("/v1/users/me/blocks");
    // A change that was made during the request is newer than the response.
    if (this.blocks === before && blocks.join() !== before.join()) await this.setBlocks(blocks);
    return this.blocks;
  }

  async setBlocks(users: string[]): Promise<void> {
    this.blocks = users;
    this.push({ t: "blocks", users });
    await this.lists.blocksChanged();
    await this.database.setValue(BLOCKS, users);
  }

  shown(kept: KeptMessage): Message {
    const thread = this.threads.get(kept.threadId);
    // A restored backup may contain the text of a hidden message.
    if (this.hidden.has(kept)) return { ...messageOf({ ...kept, kind: "deleted", text: "", files: [], reactions: [] }), hidden: true };
    const message = messageOf(kept, thread?.expiring[kept.id]);
    if (this.lost.has(kept.id)) message.lost = true;
    if (message.lost && message.stream === "open") message.stream = "stopped";
    if (message.stream === "open" && this.bots) message.text = this.bots.streams.textOf(kept);
    // The server cannot check the rule against an encrypted text.
    if (message.mentionAll && thread !== undefined && !thread.readable && !may(thread, message.sender, "mention_all")) message.mentionAll = false;
    if (message.groupMentions) message.groupMentions = message.groupMentions.map((group) => ({ ...group, own: this.groups.has(group) }));
    this.reactions?.applyTo(message);
    const key = this.pending.keys.get(message.key);
    return key === undefined ? message : { ...message, key };
  }

  /** What waits to be sent in a thread, oldest first. */
  toSend(id: string): Message[] {
    return [...this.pending.of(id), ...(this.openFiles?.of(id) ?? [])].sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  /** A thread as lists show it: its last message may be one that waits to be sent. */
  #told(thread: StoredThread): Thread {
    const since = thread.last?.at ?? 0;
    const last = this.toSend(thread.id).reduce<Message | null>((last, message) => (message.rootId === undefined && message.at >= (last?.at ?? since) ? message : last), null);
    this.#lastToSend.set(thread.id, last === null ? "" : `${last.id} ${last.outgoing}`);
    return last === null ? thread : { ...thread, last, active: Math.max(thread.active, last.at) };
  }

  /** Tells of a thread again if its last message is another one by what waits to be sent. */
  #retell(id: string): void {
    const thread = this.threads.get(id);
    if (thread === undefined) return;
    const before = this.#lastToSend.get(id) ?? "";
    const told = this.#told(thread);
    if (this.#lastToSend.get(id) !== before) this.push({ t: "thread", thread: told });
  }

  /** A message waits to be sent, or waits in another way. */
  waits(message: Message): void {
    this.push({ t: "message", message });
    this.#retell(message.thread);
  }

  /** One that waited is no more. */
  gone(thread: string, id: string): void {
    this.push({ t: "message_gone", thread, id });
    this.#retell(thread);
  }

  thread(id: string): StoredThread {
    const thread = this.threads.get(id);
    if (thread === undefined) throw new CallError("not_found", "conversation not found");
    return thread;
  }

  /** Changes a thread here; the store follows with the next {@link save}. */
  set(changed: StoredThread): void {
    const before = this.threads.get(changed.id);
    if (before === changed) return;
    const thread = withCounts(reconciled(before, withKind(before, changed, this.#encrypted.has(changed.id)), this.user));
    // Pages must drop the unencrypted messages that they have loaded.
    if (before?.readable && !thread.readable) this.push({ t: "restored" });
    this.threads.set(thread.id, thread);
    if (thread.notes !== before?.notes) this.people.want(thread.notes.filter(({ by }) => by === "").map(({ who }) => who));
    if (thread.deletedForMe !== before?.deletedForMe || thread.cleared !== before?.cleared) this.#erasing.start();
    if (thread.maxAgeSeconds !== before?.maxAgeSeconds) this.lost.expire();
    if (!before) this.backup?.changed();
    this.#unsaved.add(thread.id);
    this.push({ t: "thread", thread: this.#told(thread) });
    if ((thread.doubts ?? 0) > (before?.doubts ?? 0)) {
      this.lists.update(thread.id);
      this.lists.schedule();
    }
    if ((thread.cleared ?? 0) > (before?.cleared ?? 0)) this.push({ t: "imported", thread: thread.id });
    this.frames.applyKept(thread.id);
    if (!before && thread.group) this.#continuing.start();
  }

  /** The user created this thread as encrypted, or the device holds an encrypted message of it. The server cannot override that. */
  sawEncrypted(id: string): void {
    this.#encrypted.add(id);
    if (this.threads.get(id)?.readable) this.dispute(id);
  }

  /** Records that the server presented an encrypted thread as readable. */
  dispute(id: string): void {
    const thread = this.threads.get(id);
    if (thread === undefined || thread.disputed) return;
    this.set({ ...thread, readable: false, disputed: true });
    this.save().catch(() => undefined);
  }

  /** Returns the displayed members of a thread, for a send or an edit. */
  async recipients(id: string): Promise<string[]> {
    await this.#pinning?.ensure(this.threads.get(id));
    return this.threads.get(id)?.members.map((member) => member.id) ?? [];
  }

  /** Pins a thread before its messages are decrypted. If the store has other users for it, that pin applies, and frames must not stall. */
  async pin(id: string): Promise<void> {
    await this.#pinning?.ensureIfUnpinned(this.threads.get(id));
  }

  /** Changes a thread and stores it. Returns the result of a call that has no value. */
  async commit(changed: StoredThread): Promise<null> {
    this.set(changed);
    await this.save();
    return null;
  }

  /** Stores the threads soon. The server's list has what messages change, so many of them share one write. */
  saveSoon(): void {
    this.#saving ??= setTimeout(() => void this.save().catch(() => undefined), SAVE_MS);
  }

  async save(): Promise<void> {
    clearTimeout(this.#saving);
    this.#saving = undefined;
    const threads = [...this.#unsaved].map((id) => this.threads.get(id)).filter((thread) => thread !== undefined);
    this.#unsaved.clear();
    // Texts are the keep's, which may seal them.
    await this.database.put("threads", threads.map((thread) => ({ ...thread, last: null })));
  }

  #connected(): void {
    // A history that is marked as entirely outdated is fetched again when it is displayed, so a gap need not update it.
    const isOutdated = ({ holes }: StoredThread): boolean => holes.length === 1 && holes[0]?.after === "" && holes[0].before === END;
    this.held = new Set([...this.threads.values()].filter((thread) => thread.last !== null && !isOutdated(thread)).map(({ id }) => id));
    this.lists.connected();
    // This fetches all modules of `offline.ts`, which would be impossible once the device is offline.
    this.loadReactions().catch(() => undefined);
    this.reading.sending.start();
    this.#erasing.start();
    this.#continuing.start();
    this.core.upkeep?.recover();
  }

  /** Handles a change of devices, keys or recipients. */
  heard(news: DeviceNews): void {
    this.#classes?.takeNews(this, news);
  }

  get keyNews(): KeyNews[] {
    return this.keys?.news ?? [];
  }

  /** Retries the work that waits for a contact's keys to be accepted, or for a member to be approved. */
  trustChanged(): void {
    this.core.release();
    this.#continuing.start();
  }

  /** Applies a frame. Its effects are stored when this resolves. */
  take(frame: LiveFrame): Promise<void> {
    return this.frames.take(frame);
  }

  /** Displays the messages that a store has received. */
  took(taken: Taken): Promise<void> {
    return display(this, taken);
  }

  /** Fetches a thread. */
  meet(id: string): Promise<void> {
    return fetchThread(this, id);
  }

  /** Without encryption, an encrypted thread's messages are skipped. They are marked as missing, for a later start with encryption. */
  async skips(id: string, at = 0): Promise<boolean> {
    if (this.encryption || this.isReadable(id)) return false;
    await this.commit({ ...this.thread(id), holes: [...UNKNOWN], active: Math.max(this.thread(id).active, at) });
    return true;
  }

  /** Earlier messages are on this device now, and so may be the account key. */
  async restored(): Promise<void> {
    this.#classes?.recheckKeys(this);
    this.#continuing.start();
    await this.#loadPreviews();
    this.flush();
    await this.save();
    this.push({ t: "restored" });
  }

  async close(): Promise<void> {
    await this.stop();
    this.database.close();
  }

  /** Closes everything except `database`, which another engine can then use. */
  async stop(): Promise<void> {
    // A later retry would make a change that the next engine does not receive, because no frame reports a device's own changes.
    this.isClosed = this.api.isClosed = true;
    this.openFiles?.close();
    this.#openingPictures?.then((pictures) => pictures.close()).catch(() => undefined);
    for (const work of [this.#changes, this.ownKeys, this.lists, this.lost, this.reading.sending, this.#erasing, this.#continuing, this.keys, this.ownDevices, this.backup, this.reactions]) work?.close();
    await this.core.close();
    await this.save().catch(() => undefined);
    this.cache.tables.close();
  }
}
