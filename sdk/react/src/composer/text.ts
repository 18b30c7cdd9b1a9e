// The text of a composer: the draft, or the message that is being edited.

import { useEffect } from "react";
import type { ComposerMode, Pane } from "../conversation/pane.js";
import { useStore } from "../hooks/store.js";

export function useText(pane: Pane, mode: ComposerMode | null) {
  const draft = useStore(pane.text);
  const changed = useStore(pane.edit);
  useEffect(() => {
    pane.draft.refresh();
    return pane.draft.store;
  }, []);
  if (mode?.kind !== "edit") {
    return { text: draft, reason: "", setText: (text: string): void => void (pane.text.value = text), setReason: (): void => undefined };
  }
  const { text = mode.message.text, reason = "" } = changed?.mode === mode ? changed : mode;
  return {
    text,
    reason,
    setText: (text: string): void => void (pane.edit.value = { mode, text, reason }),
    setReason: (reason: string): void => void (pane.edit.value = { mode, text, reason }),
  };
}
