// Decides which lists a connection must request, because its replay does not bring them up to date.
//
// For example, a phone wakes and receives three messages and a read marker. The engine counts them, and no list is requested. If one
// frame deletes an unread message, its thread is marked as stale, and the thread list is requested after `caught_up`.
//
// Owns: the requests for the thread list, the followed reply threads, the partners' profiles and the blocks, and whether a thread's
// pins and limits are still current.
// Must not know: how a frame changes a thread.
// Invariants: a doubt is stored before its frame is acknowledged, and only a response that was requested after it clears it. Changes
// that no frame reveals are fetched by a periodic refresh. If the server sends no revisions, every connection refreshes.

import type { ThreadPage } from "../../index.js";
import type { Engine } from "../engine.js";
import { Retry } from "../retry.js";
import type { StoredThread } from "../storage/database.js";
import { summaryOf, withDoubt } from "./threads.js";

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
  /** Whether the profiles were requested since the last refresh. */
  #hasProfiles = false;
  /** Counts the calls of {@link outdate}. */
  #outdated = 0;
  /** Whether the followed reply threads were requested on this connection. */
  #hasFollowed = false;
  /** Whether a reply has arrived while the followed reply threads may be outdated. */
  #hasReply = false;
  /** The threads and unverified members that have caused a request on this connection. */
  readonly #checkedUnverified = new Set<string>();
  readonly #syncing = new Retry(() => this.#sync());
  readonly #following = new Retry(async () => (await import("./followed-list.js")).loadFollowed(this.engine));
  readonly #checking = new Retry(async () => (await import("./unlisted.js")).checkUnlisted(this.engine));

  constructor(private readonly engine: Engine) {}

  async load(): Promise<void> {
    this.refreshedAt = (await this.engine.database.value<number>(REFRESHED_AT)) ?? 0;
  }

  connected(): void {
    this.disconnected();
    this.#hasFollowed = false;
    this.#checkedUnverified.clear();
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

  /** The user may have followed or unfollowed the reply's root on another device, which is not replayed. */
  replied(): void {
    if (this.#hasFollowed) return;
    this.#hasReply = true;
    if (this.engine.connection === "online") this.#follow();
  }

  /** Marks a thread as stale. The next connection lists it. */
  async doubt(id: string): Promise<void> {
    const thread = this.engine.threads.get(id);
    if (thread) await this.engine.commit(withDoubt(thread));
  }

  /**
   * Displays a thread whose members may be outdated, and requests it again. The doubt invalidates a request that is already running.
   *
   * An `unverified` member causes one request per connection. Views fetch the recipients after each change of the members, which repeats
   * the report, so a server that omitted the member from the thread would otherwise cause endless requests.
   */
  setAndCheck(thread: StoredThread, unverified?: string): void {
    if (unverified !== undefined) {
      const key = `${thread.id} ${unverified}`;
      if (this.#checkedUnverified.has(key)) return this.engine.set(withDoubt(thread));
      this.#checkedUnverified.add(key);
    }
    this.engine.set({ ...withDoubt(thread), isUnlisted: true });
    this.#checking.start();
  }

  /** Any thread may be stale or missing. The next connection lists them all. */
  async doubtAll(): Promise<void> {
    const { engine } = this;
    this.refreshedAt = 0;
    for (const id of engine.threads.keys()) this.outdate(id);
    await Promise.all([engine.database.setValue(REFRESHED_AT, 0), engine.save()]);
  }

  /** A thread's pins and limits may have changed. They are requested when it is next opened. */
  outdate(id: string): void {
    this.#outdated++;
    const thread = this.engine.threads.get(id);
    if (thread?.hasLoadedPins || thread?.limitsRevision) this.engine.set({ ...thread, hasLoadedPins: false, limitsRevision: undefined });
  }

  /** Call it before requesting a thread's pins or limits. The result returns whether frames will report every later change. */
  watch({ channel, members }: StoredThread): () => boolean {
    const { engine } = this;
    const outdated = this.#outdated;
    // The changes that a blocked user makes have no frames.
    const hasBlocked = engine.blocks.some((user) => channel !== undefined || members.some(({ id }) => id === user));
    return () => engine.revisions.isSupported && !hasBlocked && outdated === this.#outdated;
  }

  close(): void {
    this.disconnected();
    this.#syncing.close();
    this.#following.close();
    this.#checking.close();
  }

  #some(check: (thread: StoredThread) => unknown): boolean {
    return [...this.engine.threads.values()].some(check);
  }

  #follow(): void {
    this.#hasFollowed = true;
    this.#hasReply = false;
    this.#following.start();
  }

  async #sync(): Promise<void> {
    const { engine } = this;
    const isCaughtUp = engine.connection === "online";
    if (this.#isRefreshDue || Math.abs(Date.now() - this.refreshedAt) > REFRESH_MS) await this.#refresh();
    else if (isCaughtUp && this.#some(({ doubts }) => doubts)) await this.list();
    const hasUnreadReply = this.#some(({ followed = {} }) => Object.values(followed).some(({ unread }) => unread));
    if (isCaughtUp && !this.#hasFollowed && (this.#hasReply || hasUnreadReply)) this.#follow();
    this.#wantProfiles();

    if (!isCaughtUp) return;
    engine.lost.reconcile();
    if (this.#some(({ isUnlisted }) => isUnlisted)) this.#checking.start();
    const { blocks, revisions } = engine;
    await revisions.ifChanged("blocks", revisions.of("account"), () => engine.loadBlocks());
    if (engine.blocks !== blocks) this.start();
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

  /** Requests the thread list until a page has no news and every stale thread was listed, or all of it if `isComplete` is set. */
  async list(isComplete = false, onFirstPage?: () => void): Promise<void> {
    const { engine } = this;
    const unlisted = new Map([...engine.threads].filter(([, { doubts }]) => isComplete || doubts));
    const isWanted = (list: StoredThread["state"]): boolean => [...unlisted.values()].some(({ state, left }) => state === list && !left);
    /** Returns the next cursor, unless the later pages are not needed. */
    const takePage = async (query: { cursor?: string; state?: "requested" }): Promise<string | null> => {
      const atRequest = new Map(engine.threads);
      const page: ThreadPage = await engine.api.get("/v1/threads", { query: { ...query, page_size: 100 } });
      let isKnown = !isComplete && page.threads.length > 0;
      for (const wire of page.threads) {
        const [earlier, before] = [atRequest.get(wire.id), engine.threads.get(wire.id)];
        const newest = wire.last_msg_id ?? "";
        isKnown &&= before !== undefined && before.seq >= wire.last_seq && before.newest === newest;
        const thread = summaryOf(wire, before);
        const isOvertaken = before?.doubts !== earlier?.doubts || (thread.newest > newest && thread.newest !== earlier?.newest);
        // The server's count is not used while the device's read marker is ahead of the server's.
        const isUncounted = thread.doubts && thread.read > (wire.last_read_msg_id ?? "");
        engine.set(isOvertaken || isUncounted ? withDoubt(thread) : { ...thread, doubts: 0 });
        unlisted.delete(wire.id);
      }
      await engine.save();
      await engine.previews(page);
      // The list is ordered by activity, so no news follows a page that has none.
      const mayHaveNews = query.state ? isComplete : !isKnown;
      return mayHaveNews || isWanted(query.state ?? "accepted") ? page.next_cursor : null;
    };
    let cursor = await takePage({});
    onFirstPage?.();
    while (cursor !== null) cursor = await takePage({ cursor });
    cursor = await takePage({ state: "requested" });
    while (cursor !== null) cursor = await takePage({ state: "requested", cursor });
    // The server does not list these threads, for example because the user has left them.
    for (const [id, { doubts }] of unlisted) {
      if (doubts && engine.thread(id).doubts === doubts) engine.set({ ...engine.thread(id), doubts: 0 });
      if (isComplete && !engine.thread(id).left) engine.set({ ...engine.thread(id), isUnlisted: true });
    }
    await engine.save();
    engine.push({ t: "changed", what: "inbox" });
    this.#follow();
  }
}
