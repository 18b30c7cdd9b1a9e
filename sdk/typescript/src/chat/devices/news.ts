// Applies what the encryption reports about devices, keys and recipients.

import type { DeviceNews } from "../../index.js";
import type { Engine } from "../engine.js";
import { withRecipient } from "../threads/members.js";

export function takeNews(engine: Engine, news: DeviceNews): void {
  if ("threadId" in news) {
    const thread = engine.threads.get(news.threadId);
    const changed = thread && withRecipient(thread, news.userId, news.type !== "recipient_removed");
    // Reports are not ordered relative to frames, so this one may undo a later change.
    if (changed !== undefined && changed !== thread)
      engine.lists.setAndCheck(changed, news.type === "member_unverified" ? news.userId : undefined);
    engine.save().catch(() => undefined);
    return;
  }
  // `recipient_added` reports the same change together with its thread.
  if (news.type === "joined") return;
  if (news.type === "device_signed") engine.core.release();
  if (news.userId === engine.user) engine.ownDevices?.heard(news);
  else engine.keys?.heard(news);
}
