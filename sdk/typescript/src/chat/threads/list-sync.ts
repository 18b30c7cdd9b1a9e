// Decides which lists a connection must request, because its replay does not bring them up to date.
//
// For example, a phone wakes and receives three messages and a read marker. The engine counts them, and no list is requested. If one
// frame deletes a message that only the server has counted, its thread is in doubt. It is requested after `caught_up`, together with all
// other such threads.
//
// Owns: the requests for the thread list, the followed reply threads, the partners' profiles and the blocks, and whether a thread's
// pins and limits are still current.
// Must not know: how a frame changes a thread.
// Invariants: a doubt is stored before its frame is acknowledged, and is resolved while the device is online, with one request at a time.
// Changes that no frame reveals are fetched by a periodic refresh. If the server sends no revisions, every connection refreshes.

import { loadBackground } from "../chunks.js";
import type { Engine } from "../engine.js";
import { Retry } from "../retry.js";
import type { StoredThread } from "../storage/database.js";
import { inReplies, withDoubt } from "./counts.js";
import { takePage, THREADS_PER_PAGE } from "./summaries.js";

/** The doubts of this many milliseconds share a request. */
const BATCH_MS = 50;
/** While doubts keep arising, they cause one request in this many milliseconds. */
const BUSY_BATCH_MS = 500;
/** A connection starts with a refresh if the last one is older than this. */
const REFRESH_MS = 6 * 3_600_000;
/** A connection that started without a refresh has one after this time. */
const SETTLED_MS = 300_000;
/** The most recent threads, whose partners' profiles are requested again. */
const RENEWED = 100;
const REFRESHED_AT = "refreshed_at";

export class ListSync {
  /** When the last refresh started. It is 0 if every page of the thread list must be requested. */
  refreshedAt = 0;
  /** The first connection always refreshes, which also reveals membership changes that a node did not announce. */
  #isRefreshDue = true;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #batch: ReturnType<typeof setTimeout> | undefined;
  #batchedAt = 0;
  /** For each request in flight, the threads that have changed since it was sent. */
  readonly #races = new Set<Set<string>>();
  /** Whether the profiles were requested since the last refresh. */
  #hasProfiles = false;
  /** Counts the calls of {@link outdate}. */
  outdated = 0;
  /** Whether the followed reply threads were requested on this connection. */
  #hasFollowed = false;
  /** Whether they must be requested. */
  #isFollowedDue = false;
  /** The threads and unverified members that have caused a request on this connection. */
  readonly checkedUnverified = new Set<string>();
  readonly #syncing = new Retry(() => this.#sync());
  readonly #following = new Retry(async () => (await loadBackground()).loadFollowed(this.engine));
  readonly #checking = new Retry(async () => (await loadBackground()).checkUnlisted(this.engine));

  constructor(private readonly engine: Engine) {}

  async load(): Promise<void> {
    this.refreshedAt = (await this.engine.database.value<number>(REFRESHED_AT)) ?? 0;
  }

  connected(): void {
    this.disconnected();
    this.#hasFollowed = false;
    this.checkedUnverified.clear();
    this.#isRefreshDue ||= !this.engine.revisions.isSupported;
    this.#timer = setTimeout(() => {
      this.#isRefreshDue = true;
      this.start();
    }, SETTLED_MS);
    this.start();
  }

  disconnected(): void {
    clearTimeout(this.#timer);
  }

  /** Requests whatever is due. */
  start(): void {
    this.#syncing.start();
  }

  /** Requests whatever is due after a short wait. Without a connection, the next one does. */
  schedule(): void {
    const run = (): void => {
      [this.#batch, this.#batchedAt] = [undefined, Date.now()];
      if (this.engine.connection === "online") this.start();
    };
    const isBusy = Math.abs(Date.now() - this.#batchedAt) < BUSY_BATCH_MS;
    if (this.engine.connection === "online") this.#batch ??= setTimeout(run, isBusy ? BUSY_BATCH_MS : BATCH_MS);
  }

  /** The user may have followed or unfollowed the reply's root on another device, which is not replayed. */
  replied(): void {
    if (!this.#hasFollowed) this.outdateFollowed();
  }

  outdateFollowed(): void {
    this.#isFollowedDue = true;
    this.schedule();
  }

  /** Passes a response to `apply`, with the threads whose changes it may lack. No other change can come between the two. */
  async racing<T, R>(request: Promise<T>, apply: (response: T, changed: ReadonlySet<string>) => R): Promise<R> {
    const changed = new Set<string>();
    this.#races.add(changed);
    try {
      return apply(await request, new Set(changed));
    } finally {
      this.#races.delete(changed);
    }
  }

  /** Makes a change that a response in flight would undo. That applies even if the response is the first to list the thread. */
  update(id: string, change?: (thread: StoredThread) => StoredThread): void {
    for (const changed of this.#races) changed.add(id);
    const thread = this.engine.threads.get(id);
    if (thread && change) this.engine.set(change(thread));
  }

  /** Puts a thread in doubt, and stores that. */
  doubt(id: string): Promise<void> {
    this.update(id, withDoubt);
    return this.engine.save();
  }

  /** Sends a request for which this device receives no frame. It may take effect although it fails, or the app is closed. */
  async unannounced<T>(id: string, request: () => Promise<T>): Promise<T> {
    const count = (step: number): void => this.update(id, (thread) => ({ ...thread, unannounced: (thread.unannounced ?? 0) + step }));
    count(1);
    try {
      await this.engine.save();
      return await request();
    } finally {
      count(-1);
      await this.doubt(id);
    }
  }

  /** Any thread may be stale or missing. The next {@link start} lists them all. */
  async doubtAll(): Promise<void> {
    const { engine } = this;
    this.refreshedAt = 0;
    for (const id of engine.threads.keys()) this.outdate(id);
    await Promise.all([engine.database.setValue(REFRESHED_AT, 0), engine.save()]);
  }

  /** A block changes which threads and messages the server lists. */
  async blocksChanged(): Promise<void> {
    await this.doubtAll();
    this.start();
  }

  /** A thread's pins and limits may have changed. They are requested when it is next opened. */
  outdate(id: string): void {
    this.outdated++;
    const thread = this.engine.threads.get(id);
    if (thread?.hasLoadedPins || thread?.limitsRevision) this.engine.set({ ...thread, hasLoadedPins: false, limitsRevision: undefined });
  }

  close(): void {
    this.disconnected();
    clearTimeout(this.#batch);
    this.#syncing.close();
    this.#following.close();
    this.#checking.close();
  }

  #some(check: (thread: StoredThread) => unknown): boolean {
    return [...this.engine.threads.values()].some(check);
  }

  async #sync(): Promise<void> {
    const { engine } = this;
    const isCaughtUp = engine.connection === "online";
    if (this.#isRefreshDue || Math.abs(Date.now() - this.refreshedAt) > REFRESH_MS) await this.#refresh();
    if (isCaughtUp) await this.#resolveDoubts();
    // The user may have read these replies on another device, which is not replayed.
    if (isCaughtUp && (this.#isFollowedDue || (!this.#hasFollowed && this.#some((thread) => inReplies(thread, "unread"))))) {
      [this.#hasFollowed, this.#isFollowedDue] = [true, false];
      this.#following.start();
    }
    this.#wantProfiles();

    if (!isCaughtUp) return;
    engine.lost.reconcile();
    if (this.#some(({ isUnlisted }) => isUnlisted)) this.#checking.start();
    await engine.revisions.ifChanged("blocks", engine.revisions.of("account"), () => engine.loadBlocks());
  }

  #wantProfiles(): void {
    const { people, threads, user } = this.engine;
    const recent = [...threads.values()].sort((a, b) => b.active - a.active).slice(0, RENEWED);
    people.want([user, ...recent.flatMap(({ group, members }) => (group ? [] : members.map(({ id }) => id)))], !this.#hasProfiles);
    people.want(recent.flatMap(({ members }) => members.slice(0, 5).map(({ id }) => id)));
    this.#hasProfiles = true;
  }

  async #refresh(): Promise<void> {
    const isComplete = this.refreshedAt === 0;
    this.disconnected();
    this.#isRefreshDue = this.#hasProfiles = false;
    // The time is set first, so that `doubtAll` can reset it while the requests run.
    this.refreshedAt = Date.now();
    // The profiles that the replay needs are requested together with those of the first page.
    const release = this.engine.people.hold();
    try {
      await this.list(isComplete, () => (this.#wantProfiles(), release()));
    } catch (error) {
      this.refreshedAt = 0;
      release();
      throw error;
    }
    await this.engine.database.setValue(REFRESHED_AT, this.refreshedAt);
  }

  async #resolveDoubts(): Promise<void> {
    const { engine } = this;
    // The server's figures are of no use before it has the read marker.
    const doubted = [...engine.threads.values()].filter(({ doubts, isReadUntold }) => doubts && !isReadUntold);
    while (doubted.length > 0) {
      const batch = doubted.splice(0, THREADS_PER_PAGE);
      const { threads } = await takePage(engine, { ids: batch.map(({ id }) => id).join() });
      for (const { id, doubts } of batch) {
        const thread = engine.thread(id);
        if (thread.doubts === doubts && !threads.some((wire) => wire.id === id))
          engine.set({ ...thread, doubts: 0, isUnlisted: !thread.left });
      }
      await engine.save();
    }
  }

  /** Requests the thread list until a page has no news, or all of it if `isComplete` is set. */
  async list(isComplete = false, onFirstPage?: () => void): Promise<void> {
    const { engine } = this;
    const isListed = ({ hidden, state }: StoredThread): boolean => isComplete || (!hidden && state !== "declined");
    const unlisted = new Set([...engine.threads.values()].filter(isListed).map(({ id }) => id));
    for (const list of [{}, { state: "requested" }] as const) {
      for (let cursor: string | null = ""; cursor !== null;) {
        const page = await takePage(engine, { ...list, ...(cursor && { cursor }) });
        onFirstPage?.();
        onFirstPage = undefined;
        for (const { id } of page.threads) unlisted.delete(id);
        // The list is ordered by activity, so no news follows a page that has none.
        cursor = isComplete || (page.hasNews && !("state" in list)) ? page.next_cursor : null;
        if (cursor !== page.next_cursor) unlisted.clear();
      }
    }
    // The server omits a thread that the user has left, but also a hidden one.
    for (const id of unlisted) if (!engine.thread(id).left) engine.set(withDoubt(engine.thread(id)));
    await engine.save();
    engine.push({ t: "changed", what: "inbox" });
    this.outdateFollowed();
  }
}
