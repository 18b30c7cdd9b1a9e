// Passes the messages of a composer to the chat, in the order in which the user submitted them.
//
// Invariant: a message has the text, quote and files that the composer held when it was submitted. If it is rejected, they return there.

import type { FileToSend } from "messenger-sdk/chat";
import { filesChunk } from "../chunks.js";
import { guardUnload, type ComposerMode, type Pane, type Submitted, type Tray } from "../conversation/pane.js";
import type { Ui } from "../shared/context.js";

export interface Written {
  thread: string;
  root: string | undefined;
  text: string;
  quote: ComposerMode | null;
  /** The tray's files, which may not be ready yet, or a recording. */
  files: Tray | FileToSend[];
  onSent(): void;
}

function restore(ui: Ui, pane: Pane, { text, quote }: Written, files: readonly FileToSend[]): void {
  pane.text.value = [pane.text.peek(), text].filter(Boolean).join("\n");
  pane.mode.value = pane.mode.peek() ?? quote;
  pane.draft.store();
  filesChunk.loaded?.giveBack(ui, pane, files);
}

function send(ui: Ui, pane: Pane, written: Written, files: FileToSend[]): void {
  const { thread, root, text, quote } = written;
  // Until the files are stored, a reload would lose the message.
  const release = files.length > 0 ? guardUnload() : undefined;
  const sending = ui.chat.send(thread, text, { replyTo: quote?.message.id, rootId: root, files, keepDraft: true });
  sending.finally(release).then(
    () => written.onSent(),
    (error: unknown) => {
      if (pane.isDiscarded) return;
      restore(ui, pane, written, files);
      ui.fail(error);
    },
  );
}

/** Call it after emptying the composer. */
export function post(ui: Ui, pane: Pane, written: Written): void {
  if (pane.isDiscarded) return;
  const { text, files } = written;
  const earlier = pane.submitted.peek().at(-1);
  if (Array.isArray(files) && !earlier) {
    send(ui, pane, written, files);
    return pane.draft.store();
  }
  const preparing = Array.isArray(files) ? files : filesChunk.loaded?.whenReady(files);
  const done = Promise.all([preparing, earlier?.done]).then(([ready]) => {
    pane.submitted.value = pane.submitted.peek().filter((other) => other !== submitted);
    if (pane.isDiscarded) return;
    // Every file was unreadable or has been removed, and a caption is not sent without them.
    if (!ready) restore(ui, pane, written, []);
    else send(ui, pane, written, ready);
    pane.draft.store();
  });
  const submitted: Submitted = { key: (earlier?.key ?? 0) + 1, text, files: Array.isArray(files) ? undefined : files, done };
  pane.submitted.value = [...pane.submitted.peek(), submitted];
}
