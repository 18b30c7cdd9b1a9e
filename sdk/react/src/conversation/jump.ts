// Brings a message into view: from a link, a search result, a quote or a pin.
//
// Owns: which jump is the latest, and how long its message is highlighted.
// Must not know: where the request came from.
// Invariant: a jump that a later one has replaced, or whose list is gone, has no effect.

import { isSaid, position, rowOf, type Message, type Row } from "messenger-sdk/chat";
import { useEffect, useRef, useState } from "react";
import { extrasChunk } from "../chunks.js";
import { useStore } from "../hooks/store.js";
import { useUi, type Ui } from "../shared/context.js";
import { withLazy } from "../shared/lazy.js";
import { paneOf, type Pane } from "./pane.js";
import type { VirtualHandle } from "./virtual.js";

/** How long a message that was jumped to is highlighted. */
const LIT_MS = 2500;

/** Scrolls to the pane's target once it has a row. Returns the id of the message to highlight. */
export function useTarget({ target }: Pane, rows: readonly Row[], list: { current: VirtualHandle | null }): string {
  const wanted = useStore(target);
  const isCovered = useStore(useUi().dialogs).length > 0;
  const [lit, setLit] = useState({ id: "" });
  useEffect(() => {
    if (wanted === null || !list.current?.toRow(rowOf(rows, wanted)?.key ?? "")) return;
    target.value = null;
    setLit({ id: wanted });
  }, [wanted, rows]);
  useEffect(() => {
    // After a sign-in, a dialog may cover the message.
    if (lit.id === "" || isCovered) return undefined;
    const timer = setTimeout(() => setLit({ id: "" }), LIT_MS);
    return () => clearTimeout(timer);
  }, [lit, isCovered]);
  return lit.id;
}

export function loadedMessage({ chat }: Ui, thread: string, id: string): Message | undefined {
  const { messages } = chat.timeline(thread).peek();
  const message = messages[position(messages, id)];
  return message?.id === id ? message : undefined;
}

/** Returns a function that displays a message of a thread. A reply is displayed in its reply thread, which `openReplies` opens. */
export function useJump(thread: string, openReplies: ((root: string) => void) | undefined): (id: string) => void {
  const ui = useUi();
  const { chat, fail } = ui;
  const pane = paneOf(chat, thread);
  const latest = useRef("");

  const show = (id: string, mayBeExcerpt: boolean): void => {
    latest.current = id;
    const isWanted = (): boolean => latest.current === id && pane.list !== undefined;
    const onShow = (other: string): void => show(other, false);
    const message = loadedMessage(ui, thread, id);
    if (message && isSaid(message) && !message.hidden && message.rootId === undefined) pane.target.value = id;
    else
      withLazy(extrasChunk, ({ locate }) => void locate(ui, { thread, id, mayBeExcerpt, isWanted, onShow, openReplies }).catch(fail), fail);
  };
  return (id) => show(id, true);
}
