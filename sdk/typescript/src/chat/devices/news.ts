// Applies what the encryption reports about devices, keys and recipients.

import type { DeviceNews } from "../../index.js";
import type { Engine } from "../engine.js";
import type { StoredThread } from "../storage/database.js";
import { withDoubt } from "../threads/counts.js";

/**
 * Displays a thread whose members may be outdated, and requests it again.
 *
 * An `unverified` member causes one request per connection. Views fetch the recipients after each change of the members, which repeats
 * the report, so a server that omitted the member from the thread would otherwise cause endless requests.
 */
function setAndCheck(engine: Engine, thread: StoredThread, unverified?: string): void {
  const key = `${thread.id} ${unverified}`;
  engine.set(engine.lists.checkedUnverified.has(key) ? thread : withDoubt(thread));
  if (unverified !== undefined) engine.lists.checkedUnverified.add(key);
}

/** Applies a change of recipients that the encryption reported. Returns the same thread if it already displays that change. */
function withRecipient(thread: StoredThread, user: string, isRecipient: boolean): StoredThread {
  const others = thread.members.filter(({ id }) => id !== user);
  const isMember = others.length < thread.members.length;
  if (isMember === isRecipient) return thread;
  return { ...thread, members: isRecipient ? [...others, { id: user, admin: false, joined: Date.now() }] : others };
}

export function takeNews(engine: Engine, news: DeviceNews): void {
  if ("threadId" in news) {
    const thread = engine.threads.get(news.threadId);
    const changed = thread && withRecipient(thread, news.userId, news.type !== "recipient_removed");
    // Reports are not ordered relative to frames, so this one may undo a later change.
    if (changed !== undefined && changed !== thread)
      setAndCheck(engine, changed, news.type === "member_unverified" ? news.userId : undefined);
    engine.save().catch(() => undefined);
    return;
  }
  // `recipient_added` reports the same change together with its thread.
  if (news.type === "joined") return;
  if (news.type === "device_signed") engine.core.release();
  if (news.userId === engine.user) engine.ownDevices?.heard(news);
  else engine.keys?.heard(news);
}
