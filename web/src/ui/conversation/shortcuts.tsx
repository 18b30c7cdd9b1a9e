// What the keyboard shortcuts do, and the dialog that lists them.

import { isApple } from "#react/shared/keys";
import type { JSX } from "preact";
import { t } from "../../i18n";
import { tlabel } from "../../i18n/labels";
import { tm } from "../../i18n/messaging";
import type { Thread } from "messenger-sdk/chat";
import { dialogs, go, route } from "../../state/route";
import { attempt, isUnread, sorted, ui } from "../../state/store";
import { orderedSections } from "#react/list/order";
import { Dialog, openDialog } from "../shared/dialog";
import type { Shortcut } from "./extras";
import { Switcher } from "./switcher";

function openThread(): string | undefined {
  const now = route.peek();
  return now.page === "thread" ? now.thread : undefined;
}

function Help(): JSX.Element {
  const words = tm().shortcuts;
  const [command, alt, shift] = isApple() ? ["⌘", "⌥", "⇧"] : [tm().control, "Alt", tm().shift];
  const sections: [title: string, rows: [action: string, ...keys: string[]][]][] = [
    [words.navigation, [[words.switcher, command, "K"], [words.adjacent, alt, "↑ ↓"], [words.adjacentUnread, alt, shift, "↑ ↓"], [words.search, command, shift, "F"], [words.unread, alt, shift, "U"], [words.close, "Esc"], [words.help, command, "/"]]],
    [words.writing, [[words.bold, command, "B"], [words.italic, command, "I"], [words.struck, command, shift, "X"], [words.newLine, shift, "Enter"], [words.toMessages, "↑"]]],
    [words.message, [[words.menu, "Enter"], [t().reply, "R"], [t().replyInThread, "T"], [t().edit, "E"], [t().forward, "F"], [t().select, "X"]]],
    [words.formatting, [[words.bold, `**${words.text}**`], [words.italic, `_${words.text}_`], [words.struck, `~~${words.text}~~`], [words.code, `\`${words.text}\``], [words.quote, `> ${words.text}`], [words.bullets, `- ${words.text}`], [words.numbers, `1. ${words.text}`], [words.mention, `@${words.name}`]]],
  ];
  return (
    <Dialog title={tlabel().shortcuts}>
      <div class="shortcuts" tabIndex={0} role="group" aria-label={tlabel().shortcuts}>
        {sections.map(([title, rows]) => (
          <section key={title}>
            <h3 class="part">{title}</h3>
            <dl>{rows.map(([action, ...keys]) => <div key={action}><dt>{action}</dt><dd>{keys.map((key) => <kbd key={key} dir="ltr">{key}</kbd>)}</dd></div>)}</dl>
          </section>
        ))}
      </div>
    </Dialog>
  );
}

/** Leaves the chat, because opening a chat clears its marker. */
export function markUnread(thread: string): void {
  go({ page: "list" });
  void attempt("markUnread", { thread, on: true });
}

/** Opens the nearest chat above or below the open one that `matches`, wrapping around. */
function step(direction: 1 | -1, matches: (thread: Thread) => boolean): void {
  const open = openThread();
  const isListed = ({ id, state, archived, channel, left }: Thread): boolean => id === open || (state === "accepted" && !archived && !(channel && left));
  const listed = orderedSections(ui.peek(), sorted.peek().filter(isListed)).flatMap((section) => section.threads);
  if (direction < 0) listed.reverse();
  const after = listed.findIndex(({ id }) => id === open) + 1;
  const next = [...listed.slice(after), ...listed.slice(0, after)].find((thread) => thread.id !== open && matches(thread));
  if (next !== undefined) go({ page: "thread", thread: next.id });
}

export function runShortcut(shortcut: Shortcut): void {
  const open = openThread();
  // The key may have been pressed again while this module was loading.
  if (dialogs.peek().length > 0) return;
  switch (shortcut) {
    case "switcher":
      return openDialog(<Switcher current={open} />);
    case "help":
      return openDialog(<Help />);
    case "search":
      return document.querySelector<HTMLElement>(".search-chat")?.click();
    case "unread":
      return open === undefined ? undefined : markUnread(open);
    case "previous":
    case "next":
      return step(shortcut === "next" ? 1 : -1, () => true);
    case "previousUnread":
    case "nextUnread":
      return step(shortcut === "nextUnread" ? 1 : -1, isUnread);
  }
}
