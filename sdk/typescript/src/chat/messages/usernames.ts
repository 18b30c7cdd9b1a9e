// Turns each typed username or full name of a member, and each handle of a user group, into a mention. Loaded on demand.
//
// Owns: finding the users that a text names, and which of them are members.
// Must not know: how the message is sent, or how names are compared.
// Invariants: a name that is typed in a group or a direct chat never reaches the server; a failed lookup does not fail the message; a name
// that fits several members mentions none of them.

import { groupOfTarget, groupTarget, mention, mentionsOf, type UserPage } from "../../index.js";
import { replaced, usernameKey } from "../../text/mentions.js";
import { queriesIn, typedNames, type Named, type TypedName } from "../../text/names.js";
import type { Engine } from "../engine.js";
import type { Unmentioned } from "../tabs/calls.js";
import { findGroups } from "../users/groups.js";
import { personOf } from "../users/people.js";

const PAGE = 100;
/** How long a message waits for its lookups. */
const PATIENCE_MS = 5000;
const OFFLINE_PATIENCE_MS = 500;
/** Queries of one message that are sent to the user directory, and result pages for each. */
const SEARCHED_MAX = 20;
const RESULT_PAGES_MAX = 3;
/** Pages of a channel's members that are read to find users who are hidden from the search. */
const MEMBER_PAGES_MAX = 10;

type Candidate = Named & { deactivated?: boolean };

/** The lookups for one text. They share a deadline. */
class Lookup {
  /** The users who are known to be members. */
  readonly members: Set<string>;
  private groups: Named[] = [];
  private readonly signal: AbortSignal;

  constructor(
    private readonly engine: Engine,
    private readonly thread: string,
    private readonly text: string,
  ) {
    this.members = new Set(engine.threads.get(thread)?.members.map(({ id }) => id));
    this.signal = AbortSignal.timeout(engine.connection === "offline" ? OFFLINE_PATIENCE_MS : PATIENCE_MS);
  }

  /** Users who are not members are candidates too, so that their names are not taken for shorter names of members. */
  names(): TypedName<Candidate>[] {
    const users = [...this.engine.people.known.values()].filter(({ deleted }) => !deleted);
    return typedNames<Candidate>(this.text, [...users, ...this.groups]);
  }

  /** The users whose names are typed. */
  named(): string[] {
    return this.names().flatMap(({ matches }) => matches.map(({ id }) => id).filter((id) => !groupOfTarget(id)));
  }

  /** The members and groups that a name stands for. A deactivated member counts only if no other has the name. */
  reached({ matches }: TypedName<Candidate>): Candidate[] {
    const present = matches.filter(({ id }) => this.members.has(id) || groupOfTarget(id));
    const active = present.filter(({ deactivated }) => !deactivated);
    return active.length > 0 ? active : present;
  }

  async loadGroups(): Promise<void> {
    const words = [...new Set(queriesIn(this.text).map(({ word }) => word))].slice(0, SEARCHED_MAX);
    const expired = new Promise<[]>((resolve) => this.signal.addEventListener("abort", () => resolve([])));
    const found = await Promise.race([Promise.all(words.map((word) => findGroups(this.engine, this.thread, word))), expired]);
    // A name of one word would make an ordinary word notify a whole group.
    this.groups = [...new Map(found.flat().map((group) => [group.id, group])).values()].map(({ id, handle, name }) => {
      return { id: groupTarget(id), username: handle, name: name.includes(" ") ? name : handle };
    });
  }

  async loadProfiles(): Promise<void> {
    const { api, people } = this.engine;
    const unknown = [...this.members].filter((user) => !people.known.has(user));
    while (unknown.length > 0) {
      const query = { ids: unknown.splice(0, PAGE).join(","), presence: false };
      const page = await api.get("/v1/users", { query, signal: this.signal });
      await people.keep(page.users.map(personOf));
    }
  }

  /** Adds a page of a channel's members, and returns the cursor of the next one. */
  async list(query: Record<string, string> = {}): Promise<string | null> {
    const options = { path: { thread_id: this.thread }, query: { page_size: PAGE, ...query }, signal: this.signal };
    const page = await this.engine.api.get("/v1/threads/{thread_id}/participants", options);
    for (const { user_id } of page.participants) this.members.add(user_id);
    return page.next_cursor;
  }

  /** Finds out which of these users are members of a channel. */
  async check(users: readonly string[]): Promise<void> {
    const unchecked = [...new Set(users)].filter((user) => !this.members.has(user));
    while (unchecked.length > 0) await this.list({ user_ids: unchecked.splice(0, PAGE).join(",") });
  }

  /** Loads the profiles of the users in the directory whose names are typed. */
  async search(): Promise<void> {
    const usernames = new Set([...this.engine.people.known.values()].map(({ username }) => username));
    const typed = queriesIn(this.text);
    // Another user can have a name that differs from a username only in case.
    const isSettled = (start: number, word: string): boolean => usernames.has(word) && this.text.startsWith(word, start + 1);
    const queries = [
      ...typed.flatMap(({ start, word }) => (isSettled(start, word) ? [] : word)),
      ...typed.flatMap(({ words }) => words ?? []),
    ];
    await Promise.allSettled([...new Set(queries)].slice(0, SEARCHED_MAX).map((query) => this.searchFor(query)));
  }

  private async searchFor(q: string): Promise<void> {
    let cursor: string | null = null;
    for (let count = 0; count < RESULT_PAGES_MAX; count++) {
      const query: { q: string; page_size: number; cursor?: string } = { q, page_size: PAGE, ...(cursor === null ? {} : { cursor }) };
      const page: UserPage = await this.engine.api.get("/v1/users/search", { query, signal: this.signal });
      const found = new Set(typedNames(this.text, page.users.map(personOf)).flatMap(({ matches }) => matches));
      await this.engine.people.keep([...found]);
      cursor = page.next_cursor;
      if (cursor === null || [...found].some(({ username }) => usernameKey(username ?? "") === q)) return;
    }
  }

  /** Reads a channel's members until every name is known. */
  async browse(): Promise<void> {
    const starts = new Set(queriesIn(this.text).map(({ start }) => start));
    const isMissing = (): boolean => this.names().some(({ start, matches }) => starts.has(start) && matches.length === 0);
    let cursor: string | null = null;
    for (let count = 0; count < MEMBER_PAGES_MAX && isMissing(); count++) {
      cursor = await this.list(cursor === null ? {} : { cursor });
      await this.loadProfiles();
      if (cursor === null) return;
    }
  }
}

export async function withMembersMentioned(engine: Engine, thread: string, text: string): Promise<string> {
  const lookup = new Lookup(engine, thread, text);
  if (lookup.names().length === 0) return text;
  const { channel } = engine.threads.get(thread) ?? {};
  const preparing = Promise.allSettled([lookup.loadGroups(), channel && lookup.search()]);
  try {
    const isListed = channel === undefined || (channel.count <= PAGE && (await lookup.list()) === null);
    await lookup.loadProfiles();
    await preparing;
    if (!isListed) {
      await lookup.browse();
      await lookup.check(lookup.named());
    }
  } catch {
    await preparing;
    // A known user is probably a member of the channel, and the server ignores the mention of anyone else.
    if (channel !== undefined) for (const user of lookup.named()) lookup.members.add(user);
  }
  const names = new Map(lookup.names().map((name) => [name.start, name]));
  return replaced(text, ({ start }) => {
    const typed = names.get(start);
    const [target, other] = typed ? lookup.reached(typed) : [];
    if (!typed || !target || other) return undefined;
    // Readers display the label of a group as its handle.
    const label = groupOfTarget(target.id) && typed.text.includes(" ") ? (target.username ?? "") : typed.text;
    return [mention(target.id, label), start + 1 + typed.text.length];
  });
}

/** Reports the names that notified no one. It uses the profiles that {@link withMembersMentioned} has loaded for the same text. */
export async function unmentionedIn(engine: Engine, thread: string, text: string): Promise<Unmentioned> {
  const { group, channel } = engine.threads.get(thread) ?? {};
  const lookup = new Lookup(engine, thread, text);
  const { mentions: selected = [] } = mentionsOf(text);
  await lookup.loadGroups();
  if (channel !== undefined) await lookup.check([...selected, ...lookup.named()]);
  const names = lookup.names().map((name) => ({ ...name, reached: lookup.reached(name).length }));
  const named = names.flatMap(({ matches, reached }) => (reached === 0 ? matches.map(({ id }) => id) : []));
  const isAbsent = (user: string): boolean => {
    const person = engine.people.known.get(user);
    return !!person && !person.deleted && !person.deactivated && !lookup.members.has(user) && !engine.blocks.includes(user);
  };
  const unclear = names.filter(({ text, matches, reached }) => reached > 1 || (text !== "" && matches.length === 0));
  return {
    absent: group ? [...new Set([...selected, ...named])].filter(isAbsent) : [],
    unclear: [...new Set(unclear.map(({ text }) => `@${text}`))],
  };
}
