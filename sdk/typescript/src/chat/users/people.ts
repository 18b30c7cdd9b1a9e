// Names, pictures and presence of people.

import { isRetryable } from "../../errors.js";
import type { Api, PresenceFrame, User, UserFrame } from "../../index.js";
import type { Change, Person, Presence } from "../model.js";
import type { Database } from "../storage/database.js";

/** What one request may ask for. */
const BATCH = 100;

export function personOf(user: User | UserFrame): Person {
  const full = [user.first_name, user.last_name].filter((part) => part !== null && part !== "").join(" ");
  const name = [user.display_name, full, user.username].find((text) => (text ?? "").trim() !== "");
  const { status_emoji: emoji, status_expires_at: expires, bot } = user;
  return {
    id: user.user_id,
    name: name ?? user.user_id,
    username: user.username,
    about: user.status_message,
    picture: user.picture,
    ...(emoji ? { statusEmoji: emoji } : {}),
    ...(expires ? { statusExpires: Date.parse(expires) } : {}),
    ...(user.deleted ? { deleted: true } : {}),
    ...(bot ? { bot } : {}),
    ...(user.is_service ? { service: true } : {}),
    ...(user.is_guest ? { guest: true } : {}),
    ...(user.is_deactivated ? { deactivated: true } : {}),
  };
}

/** Somebody whose profile is not known. */
export const unnamed = (id: string): Person => ({ id, name: id, username: null, about: null, picture: null });

export class People {
  readonly known = new Map<string, Person>();
  readonly presence = new Map<string, Presence>();
  /** The users whose presence this connection has reported, and will keep reporting. */
  readonly announced = new Set<string>();
  /** The profiles that were requested since this connection caught up. Frames keep them current. */
  #current: Set<string> | undefined;
  readonly #wanted = new Set<string>();
  /** The users of the request in flight. */
  #requested: string[] = [];
  private asking: Promise<void> | null = null;
  #held: Promise<void> | undefined;

  constructor(
    private readonly api: Api,
    private readonly database: Database,
    private readonly push: (change: Change) => void,
  ) {}

  load(people: readonly Person[]): void {
    for (const person of people) this.known.set(person.id, person);
  }

  /** Requests the profiles that are neither known nor in flight, or all of them if `again` is set. */
  want(users: Iterable<string>, again = false): void {
    for (const user of users) if (again || !(this.known.has(user) || this.#requested.includes(user))) this.#wanted.add(user);
    if (this.#wanted.size > 0) this.asking ??= this.#ask().finally(() => (this.asking = null));
  }

  /** Requests profiles that may have changed while the device was offline. */
  renew(users: readonly string[]): void {
    this.want(users.filter((user) => !this.#current?.has(user)), true);
  }

  /** Delays new requests until the result is called, so that they are combined with one that is about to follow. */
  hold(): () => void {
    let release: () => void;
    this.#held = new Promise((resolve) => (release = resolve));
    return () => release();
  }

  async #ask(): Promise<void> {
    // Those of one burst of frames go into one request.
    await new Promise((resolve) => setTimeout(resolve, 20));
    await this.#held;
    while (this.#wanted.size > 0) {
      const ids = (this.#requested = [...this.#wanted].slice(0, BATCH));
      for (const id of ids) this.#wanted.delete(id);
      const before = new Map(ids.map((id) => [id, this.known.get(id)]));
      const current = this.#current;
      try {
        const { users } = await this.api.get("/v1/users", { query: { ids: ids.join(), presence: false } });
        // A profile that changed during the request may be newer than the response, so it is requested again.
        const changed = ids.filter((id) => this.known.get(id) !== before.get(id));
        for (const id of changed) this.#wanted.add(id);
        await this.keep(users.map(personOf).filter(({ id }) => !changed.includes(id)));
        for (const id of ids) current?.add(id);
      } catch (error) {
        // The next call of `want` requests them again.
        if (isRetryable(error)) for (const id of ids) this.#wanted.add(id);
        return;
      } finally {
        this.#requested = [];
      }
    }
  }

  async keep(people: readonly Person[]): Promise<void> {
    const news = people.filter((person) => JSON.stringify(this.known.get(person.id)) !== JSON.stringify(person));
    for (const person of news) {
      this.known.set(person.id, person);
      this.push({ t: "person", person });
    }
    await this.database.put("people", news);
  }

  /** Asks whether somebody is there: the connection only tells of those who come and go from then on. */
  async look(user: string): Promise<Presence | null> {
    try {
      return this.seen({ ...(await this.api.get("/v1/users/{user_id}/presence", { path: { user_id: user } })), user_id: user });
    } catch {
      // Hidden, or nobody answers: it is not shown.
      return null;
    }
  }

  seen({ user_id: user, status, last_seen }: Pick<PresenceFrame, "user_id" | "status" | "last_seen">): Presence {
    const presence = { status, lastSeen: last_seen === null ? null : Date.parse(last_seen) };
    this.presence.set(user, presence);
    this.push({ t: "presence", user, presence });
    return presence;
  }

  connected(): void {
    this.#current = new Set();
  }

  /** Presence is unknown without a connection. */
  disconnected(): void {
    this.#current = undefined;
    this.announced.clear();
    for (const [user, { status }] of this.presence) if (status !== "offline") this.seen({ user_id: user, status: "offline", last_seen: null });
  }
}
