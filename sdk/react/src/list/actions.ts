// What can be done with a conversation, from its list and its details.

import { isMuted, type Thread, type ThreadSettings } from "messenger-sdk/chat";
import { extensionsOf } from "../attention/extensions.js";
import type { Ui } from "../shared/context.js";
import { listIcons } from "../shared/list-icons.js";
import { moreIcons } from "../shared/more-icons.js";
import type { MenuItem } from "../shared/overlays.js";
import { wordsOf } from "../strings/words.js";

const FOREVER = Date.parse("9999-12-31T23:59:59Z");

export function muteItems(ui: Ui, thread: Thread): MenuItem[] {
  const { t, attempt } = ui;
  const mute = (until: number | null): void => void attempt("settings", { thread: thread.id, change: { mutedUntil: until } });
  const level = extensionsOf(ui.chat).peek().threadItems?.(ui, thread) ?? [];
  if (isMuted(thread)) return [...level, { icon: moreIcons.bell, label: wordsOf(t).unmute, run: () => mute(null) }];
  const hour = 3_600_000;
  const choices: [string, () => number][] = [
    [t.hours(1), () => Date.now() + hour],
    [t.hours(8), () => Date.now() + 8 * hour],
    [wordsOf(t).forever, () => FOREVER],
  ];
  return [
    ...level,
    ...choices.map(([label, until]): MenuItem => ({ icon: "muted", label: `${t.mute}: ${label}`, run: () => mute(until()) })),
  ];
}

export function markItem(ui: Ui, { id: thread, unread, unreadPartial, newest, markedUnread }: Thread): MenuItem {
  const { t, attempt } = ui;
  const hasUnread = unread > 0 || unreadPartial;
  if (!hasUnread && !markedUnread)
    return { icon: moreIcons.unread, label: t.markUnread, run: () => void attempt("markUnread", { thread, on: true }) };
  const run = (): void => {
    if (hasUnread) void attempt("read", { thread, upTo: newest });
    if (markedUnread) void attempt("markUnread", { thread, on: false });
  };
  return { icon: "check", label: wordsOf(t).markRead, run };
}

/** The menu of a row. `extra` follows the entry for favourites. */
export function threadItems(ui: Ui, thread: Thread, extra: MenuItem[] = []): (MenuItem | null)[] {
  const { t, attempt } = ui;
  const change = (settings: ThreadSettings): void => void attempt("settings", { thread: thread.id, change: settings });
  return [
    ...(thread.left || thread.state !== "accepted" ? [] : [markItem(ui, thread)]),
    { icon: "star", label: thread.favourite ? wordsOf(t).unfavourite : t.favourite, run: () => change({ favourite: !thread.favourite }) },
    ...extra,
    {
      icon: listIcons.archive,
      label: thread.archived ? wordsOf(t).unarchive : t.archive,
      run: () => change({ archived: !thread.archived }),
    },
    null,
    ...muteItems(ui, thread),
  ];
}
