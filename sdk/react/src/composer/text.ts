// The text of a composer: the draft, or the message that is being edited.
//
// Invariant: the text of an edit never becomes the draft, and a draft that the engine has not stored stays in the pane.

import { draftOf, type Thread } from "messenger-sdk/chat";
import { useEffect, useLayoutEffect, useState } from "react";
import type { ComposerMode, Pane } from "../conversation/pane.js";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { focused } from "../shared/dom.js";

const DRAFT_MS = 400;

export function useText(thread: Thread, root: string | undefined, pane: Pane, mode: ComposerMode | null) {
  const { chat } = useUi();
  const stored = draftOf(thread, root);
  const failure = useStore(chat.failure);
  const [draft, showDraft] = useState(pane.unsaved ?? stored);
  const [edit, setEdit] = useState<{ mode: ComposerMode; text: string } | null>(null);
  const [latest] = useState({ draft, saved: stored });
  const setDraft = (text: string): void => showDraft((latest.draft = text));

  // Another tab may have changed or sent the draft.
  useEffect(() => {
    if (stored !== latest.saved && focused() !== pane.field) setDraft((latest.saved = stored));
  }, [stored]);

  const store = (): void => {
    const { draft: text, saved } = latest;
    if (text === saved || pane.isDiscarded) return;
    pane.unsaved = latest.saved = text;
    chat.call("draft", { thread: thread.id, root, text }).then(
      () => pane.unsaved === text && (pane.unsaved = undefined),
      () => latest.saved === text && (latest.saved = saved),
    );
  };
  useEffect(() => {
    const timer = setTimeout(store, DRAFT_MS);
    return () => clearTimeout(timer);
  }, [draft, failure]);
  // The cleanup of an ordinary effect is deferred, so a composer that opens at once would not find the draft.
  useLayoutEffect(() => {
    if (pane.unsaved !== undefined) setDraft(pane.unsaved);
    pane.restoreDraft = (text) => {
      setDraft([latest.draft, text].filter(Boolean).join("\n"));
      store();
    };
    const onHide = (): void => void (document.hidden && store());
    document.addEventListener("visibilitychange", onHide);
    return () => {
      document.removeEventListener("visibilitychange", onHide);
      store();
    };
  }, []);

  const isEdit = mode?.kind === "edit";
  return {
    text: isEdit ? (edit?.mode === mode ? edit.text : (mode.text ?? mode.message.text)) : draft,
    setText: (text: string): void => (isEdit ? setEdit({ mode, text }) : setDraft(text)),
    currentDraft: (): string => latest.draft,
    /** Empties the field. The engine clears the stored draft when it accepts the message. */
    clearDraft(): void {
      pane.unsaved = undefined;
      setDraft((latest.saved = ""));
    },
  };
}
