// Saves an edit, and returns it to the user if that fails.

import { rejectionOf, type Message, type Thread } from "messenger-sdk/chat";
import { guardUnload, type Pane } from "../conversation/pane.js";
import { isClosed, type Ui } from "../shared/context.js";
import { wordsOf } from "../strings/words.js";

interface Edit {
  thread: Thread;
  message: Message;
  text: string;
  reason: string;
  onSaved(text: string): void;
}

export function saveEdit({ chat, t, explain, notify }: Ui, pane: Pane, { thread, message, text, reason, onSaved }: Edit): void {
  const before = pane.text.peek();
  const saving = chat.call("edit", { thread: thread.id, id: message.id, text, reason: reason.trim() }).then(() => onSaved(text));
  // An edit is not queued, so a reload would lose it.
  saving.finally(guardUnload()).catch((error: unknown) => {
    if (isClosed(error)) return;
    const notice = wordsOf(t).editFailed((thread.readable ? rejectionOf(error) : undefined) ?? explain(error));
    const reopen = (): void => void (pane.mode.value = { kind: "edit", message, text, reason });
    if (pane.mode.peek()?.kind === "edit") return notify(notice);
    // The edit is reopened only if that does not interrupt the user.
    if (pane.mode.peek() || pane.text.peek() !== before) return notify(notice, { label: t.edit, run: reopen });
    notify(notice);
    reopen();
  });
}
