// Keeps a dialog open for each form in `Chat.forms`, and reports those that the user closes.
//
// Invariant: one surface of a page displays the forms, and only after its window has had the focus.

import { signal } from "@preact/signals-core";
import type { OpenForm } from "messenger-sdk/chat";
import { useEffect, useRef, useState, type ReactElement } from "react";
import { useStore } from "../hooks/store.js";
import { useUi, type Ui } from "../shared/context.js";
import { perUser } from "../shared/local.js";
import { BotForm } from "./form.js";

/** Whether a surface is displaying the forms. */
const claimOf = /* @__PURE__ */ perUser(() => signal(false));

function Current({ formKey }: { formKey: string }): ReactElement | null {
  const form = useStore(useUi().chat.forms, (forms) => forms.find(({ key }) => key === formKey));
  return form ? <BotForm form={form} /> : null;
}

/** Returns a function that removes the dialogs, and leaves their forms open. */
function display({ chat, dialogs }: Ui): () => void {
  const shown = new Map<string, ReactElement>();
  /** Forms that the user has closed, and that the store may still have. */
  const closed = new Set<string>();
  const update = (forms: readonly OpenForm[]): void => {
    const gone = [...shown].filter(([key]) => !forms.some((form) => form.key === key));
    const added = forms.filter(({ key }) => !shown.has(key) && !closed.has(key));
    for (const [key] of gone) shown.delete(key);
    for (const { key } of added) shown.set(key, <Current key={key} formKey={key} />);
    const kept = dialogs.peek().filter((dialog) => !gone.some(([, other]) => other === dialog));
    if (gone.length + added.length > 0) dialogs.value = [...kept, ...added.flatMap(({ key }) => shown.get(key) ?? [])];
  };
  const report = (open: readonly ReactElement[]): void => {
    for (const form of chat.forms.peek().toReversed()) {
      const dialog = shown.get(form.key);
      if (dialog === undefined || open.includes(dialog)) continue;
      shown.delete(form.key);
      closed.add(form.key);
      chat.call("closeForm", { form }).catch(() => undefined);
    }
  };
  const stops = [chat.forms.subscribe(update), dialogs.subscribe(report)];
  return () => {
    stops.forEach((stop) => stop());
    update([]);
  };
}

export function Forms(): ReactElement {
  const ui = useUi();
  const marker = useRef<HTMLSpanElement>(null);
  // All tabs of a device receive the forms.
  const [hadFocus, setHadFocus] = useState(() => document.hasFocus());
  useEffect(() => {
    const onFocus = (): void => setHadFocus(true);
    addEventListener("focus", onFocus);
    return () => removeEventListener("focus", onFocus);
  }, []);
  useEffect(() => {
    if (!hadFocus) return undefined;
    const isClaimed = claimOf(ui.chat);
    let remove: (() => void) | undefined;
    const stop = isClaimed.subscribe(() => {
      // A modal dialog in a hidden surface would block the page without being visible.
      if (isClaimed.peek() || marker.current?.parentElement?.checkVisibility?.() === false) return;
      isClaimed.value = true;
      remove = display(ui);
    });
    return () => {
      stop();
      remove?.();
      if (remove) isClaimed.value = false;
    };
  }, [hadFocus, ui.chat, ui.dialogs]);
  return <span ref={marker} hidden />;
}
