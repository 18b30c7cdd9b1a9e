// Finds the target of a jump that is not a row of the timeline yet, or reports why it cannot be displayed. Loaded on demand.

import { failureOf } from "messenger-sdk/chat";
import type { Ui } from "../shared/context.js";
import links from "../strings/generated/links.js";
import { stringsOf } from "../strings/index.js";
import { wordsOf } from "../strings/words.js";
import { Excerpt } from "./excerpt.js";
import { loadedMessage } from "./jump.js";
import { paneOf } from "./pane.js";

/** A message that is more events than this before the loaded ones opens in an excerpt, because a timeline loads everything in between. */
const DISTANT = 2000;
/** A load that takes longer than this displays a notice. */
const SLOW_MS = 1000;
const INACCESSIBLE = ["not_found", "not_a_member", "forbidden", "invalid_request"];

interface Jump {
  thread: string;
  id: string;
  mayBeExcerpt: boolean;
  isWanted: () => boolean;
  /** Jumps from an excerpt to the timeline. */
  onShow: (id: string) => void;
  openReplies: ((root: string) => void) | undefined;
}

/** Loads the history back to a message, for as long as there is progress and the jump is wanted. */
async function loadTo(ui: Ui, thread: string, id: string, isWanted: () => boolean): Promise<void> {
  const timeline = ui.chat.timeline(thread);
  const oldest = (): string => timeline.peek().messages[0]?.id ?? "~";
  const timer = setTimeout(() => isWanted() && ui.notify(stringsOf(ui.t, links).loadingEarlier), SLOW_MS);
  for (let before = ""; isWanted() && oldest() > id && oldest() !== before;) {
    before = oldest();
    await timeline.loadOlder(id);
  }
  clearTimeout(timer);
}

/** Displays a message in its reply thread, in an excerpt, or in the timeline. */
export async function locate(ui: Ui, { thread, id, mayBeExcerpt, isWanted, onShow, openReplies }: Jump): Promise<void> {
  const { chat, t, notify, openDialog } = ui;
  const message =
    loadedMessage(ui, thread, id) ??
    (await chat.call("message", { thread, id }).catch((error: unknown) => {
      if (INACCESSIBLE.includes(failureOf(error).code)) return null;
      throw error;
    }));
  if (!isWanted()) return;
  if (message === null || message.hidden) return notify(stringsOf(t, links).messageUnavailable);
  if (message.content === "deleted" || message.content === "expired") notify(t[message.content]);
  if (message.rootId !== undefined) {
    paneOf(chat, thread, message.rootId).target.value = id;
    return openReplies?.(message.rootId);
  }
  const distance = (chat.timeline(thread).peek().messages[0]?.seq ?? 0) - message.seq;
  if (mayBeExcerpt && distance > DISTANT && chat.connection.peek() !== "offline" && chat.threads.peek().get(thread)?.readable) {
    return openDialog(<Excerpt message={message} onShow={onShow} onOpenReplies={openReplies} />);
  }
  await loadTo(ui, thread, id, isWanted);
  if (!isWanted()) return;
  if (loadedMessage(ui, thread, id)) paneOf(chat, thread).target.value = id;
  else notify(wordsOf(t).notLoaded);
}
