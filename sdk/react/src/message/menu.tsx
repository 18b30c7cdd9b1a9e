// The menu of a message. Loaded on demand.

import { isSaid, limitsOf, may, mayChange, type Message, type Thread } from "messenger-sdk/chat";
import { channelsToTyped, linkTo, toTyped } from "messenger-sdk/text";
import { extensionsOf } from "../attention/extensions.js";
import { extrasChunk, filesChunk } from "../chunks.js";
import { whyClosed } from "../composer/closed.js";
import { shortcutItems } from "../conversation/shortcuts.js";
import type { Ui } from "../shared/context.js";
import { copy } from "../shared/copy.js";
import { ask } from "../shared/dialog.js";
import { Icon } from "../shared/icons.js";
import { moreIcons } from "../shared/more-icons.js";
import { withLazy } from "../shared/lazy.js";
import type { MenuEvent, MenuItem } from "../shared/overlays.js";
import actionStrings from "../strings/generated/actions.js";
import limits from "../strings/generated/limits.js";
import links from "../strings/generated/links.js";
import { stringsOf } from "../strings/index.js";
import { wordsOf } from "../strings/words.js";
import { toggleReaction, type MessageActions } from "./actions.js";
import { canReact, pickReaction } from "./tools.js";

const QUICK = ["👍", "❤️", "😂", "😮", "😢", "🙏"];

export function askDeleteForMe(ui: Ui, thread: string, messages: readonly Message[], onDone?: () => void): void {
  const { t, attempt } = ui;
  const run = async (): Promise<void> => {
    if ((await attempt("deleteForMe", { thread, ids: messages.map(({ id }) => id) })) !== undefined) onDone?.();
  };
  // The deletion of a lost message does not reach the user's other devices.
  const hint = messages.every(({ lost }) => lost) ? t.lost : wordsOf(t).deleteForMeHint;
  ask(ui, wordsOf(t).deleteForMeAsk(messages.length), hint, t.delete, () => void run());
}

/** Whether this user can delete a message for everyone. */
export function canDelete(ui: Ui, thread: Thread, message: Message): boolean {
  const { me } = ui;
  if (message.system || message.lost) return false;
  return mayChange(thread, message, me, "delete") || (thread.group && thread.members.some((member) => member.admin && member.id === me));
}

function itemsFor(ui: Ui, thread: Thread, message: Message, actions: MessageActions): (MenuItem | null)[] {
  const { t, me, fail, attempt } = ui;
  const at = { thread: message.thread, id: message.id };
  const copied = message.text !== "" && {
    icon: "copy" as const,
    label: t.copy,
    run: () => void copy(ui, channelsToTyped(toTyped(message.text))),
  };
  if (message.outgoing !== null) {
    const discard: MenuItem = { icon: moreIcons.trash, label: wordsOf(t).discard, danger: true, run: () => void attempt("discard", at) };
    const retry: MenuItem = { icon: "send", label: t.retry, run: () => void attempt("resend", at) };
    return [message.outgoing === "failed" && retry, copied, discard].filter((item) => item !== false);
  }
  const info: MenuItem | false = actions.onShowDetails !== undefined && {
    icon: moreIcons.info,
    label: wordsOf(t).info,
    run: () => actions.onShowDetails?.(message),
  };
  const select: MenuItem | false = actions.onSelectMessage !== undefined && {
    icon: moreIcons.select,
    label: t.select,
    run: () => actions.onSelectMessage?.(message),
  };
  const hide: MenuItem | false = (message.lost === true || !thread.left) && {
    icon: moreIcons.trash,
    label: wordsOf(t).deleteForMe,
    danger: true,
    run: () => askDeleteForMe(ui, thread.id, [message]),
  };
  if (message.lost) return [isSaid(message) && copied, hide].filter((item) => item !== false);
  const link: MenuItem | false = ui.linkBase !== undefined && {
    icon: moreIcons.link,
    label: stringsOf(t, links).copyLink,
    run: () => void copy(ui, linkTo(ui.linkBase ?? "", { thread: message.thread, message: message.id })),
  };
  if (!isSaid(message)) return [link, info, select, hide].filter((item) => item !== false);
  const isPinned = thread.pins.includes(message.id);
  const { maxPins } = limitsOf(thread);
  const pin = (): void =>
    !isPinned && thread.pins.length >= maxPins
      ? ui.notify(stringsOf(t, limits).pinLimit(maxPins))
      : void attempt("pin", { ...at, on: !isPinned });
  const canWrite = whyClosed(ui, thread) === null;
  const canReply = canWrite && actions.reply !== undefined;
  const remove = (): void => ask(ui, wordsOf(t).deleteAsk, wordsOf(t).deleteHint, t.delete, () => void attempt("remove", at));
  const words = stringsOf(t, actionStrings);
  const canMark = !thread.left && thread.state === "accepted" && message.rootId === undefined;
  const report = (): void =>
    withLazy(extrasChunk, ({ openReport }) => openReport(ui, { message: message.id }, thread.readable === true), fail);
  const canModerate = actions.onModerate !== undefined && !canDelete(ui, thread, message);
  const moderate = (): void =>
    ask(ui, words.moderateAsk(ui.authorOf(message)), words.moderateHint, t.delete, () => actions.onModerate?.(message));
  const items: (MenuItem | null | false)[] = [
    canReply && { icon: "reply", label: t.reply, run: () => actions.reply?.(message) },
    canReply && { icon: "thread", label: t.replyInThread, run: () => actions.openReplies?.(message.rootId ?? message.id) },
    canWrite &&
      !message.poll?.voters &&
      mayChange(thread, message, me, "edit") && { icon: "edit", label: t.edit, run: () => actions.edit(message) },
    actions.onForward !== undefined && { icon: "share", label: t.forward, run: () => actions.onForward?.(message) },
    copied,
    link,
    message.files.length > 0 && {
      icon: moreIcons.install,
      label: t.download,
      run: () => withLazy(filesChunk, ({ saveAll }) => void saveAll(ui, message), fail),
    },
    may(thread, me, "pin") && (isPinned || maxPins > 0) && { icon: "pin", label: isPinned ? wordsOf(t).unpin : t.pin, run: pin },
    canMark && {
      icon: moreIcons.unread,
      label: words.unreadFromHere,
      run: () => void attempt("markUnread", { thread: thread.id, on: true, from: message.id }),
    },
    ...(thread.left ? [] : (extensionsOf(ui.chat).peek().messageItems?.(ui, message) ?? [])),
    message.edited !== null &&
      actions.onShowEdits !== undefined && { icon: "clock", label: t.editHistory, run: () => actions.onShowEdits?.(message) },
    select,
    info,
    ...shortcutItems(ui, thread, message.id),
    (hide !== false || canModerate || canDelete(ui, thread, message)) && null,
    !thread.left && message.sender !== me && { icon: moreIcons.flag, label: words.report, danger: true, run: report },
    hide,
    canDelete(ui, thread, message) && { icon: moreIcons.trash, label: t.delete, danger: true, run: remove },
    canModerate && { icon: moreIcons.shield, label: words.moderate, danger: true, run: moderate },
  ];
  return items.filter((item) => item !== false);
}

export function openMessageMenu(ui: Ui, event: MenuEvent, thread: Thread, message: Message, actions: MessageActions): void {
  const { t, openMenu, closeMenu } = ui;
  const quick = canReact(thread, message) && (
    <div className="quick" role="group" aria-label={t.react}>
      {QUICK.map((emoji) => (
        <button
          key={emoji}
          type="button"
          role="menuitem"
          onClick={() => {
            closeMenu();
            toggleReaction(ui, message, emoji);
          }}
        >
          {emoji}
        </button>
      ))}
      <button
        type="button"
        role="menuitem"
        aria-label={wordsOf(t).moreEmoji}
        title={wordsOf(t).moreEmoji}
        onClick={(event) => pickReaction(ui, event, message)}
      >
        <Icon name={moreIcons.plus} />
      </button>
    </div>
  );
  const items = itemsFor(ui, thread, message, actions);
  openMenu(event, actions.messageMenu?.(message, items) ?? items, quick);
}
