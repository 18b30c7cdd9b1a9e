// The state that the message list and the composer of one conversation or reply thread share, wherever they are rendered.

import { effect, signal, type Signal } from "@preact/signals-core";
import { holdDraft, type Chat, type Message, type ReadingPosition } from "messenger-sdk/chat";
import { syncDraft, type DraftSync } from "../composer/draft.js";
import type { Chosen } from "../files/chosen.js";
import type { Press, Recording } from "../files/recorder.js";
import { useChat } from "../hooks/provider.js";
import { useStore } from "../hooks/store.js";
import { useMe } from "../hooks/stores.js";
import { focus } from "../shared/dom.js";
import { reveal } from "../shared/viewport.js";
import { perUser } from "../shared/local.js";

export interface ComposerMode {
  kind: "reply" | "edit";
  message: Message;
  /** The text and reason of an edit that was unfinished or could not be saved. */
  text?: string | undefined;
  reason?: string | undefined;
  /** The mode comes from the stored draft, and not from an action of the user in this tab. */
  isRestored?: boolean;
  /** The draft's quote, which returns after the edit. */
  quote?: ComposerMode | null | undefined;
}

export function beginEdit({ mode }: Pane, message: Message): void {
  const before = mode.peek();
  mode.value = { kind: "edit", message, quote: before?.kind === "edit" ? before.quote : before };
}

export type Tray = Signal<readonly Chosen[]>;

/** A message that waits until its own files, or those of an earlier message, are prepared. */
export interface Submitted {
  key: number;
  text: string;
  files: Tray | undefined;
  done: Promise<void>;
}

export interface Pane {
  /** Unique among all users and chats, for use as a React key. */
  key: number;
  mode: Signal<ComposerMode | null>;
  /** The draft's text, including what the engine has not stored yet. */
  text: Signal<string>;
  /** The user's changes to an edit. They apply only while `mode` is the pane's mode. */
  edit: Signal<{ mode: ComposerMode; text: string; reason: string } | null>;
  draft: DraftSync;
  chosen: Tray;
  submitted: Signal<readonly Submitted[]>;
  /** The press that started a recording, or the recording that remained when its composer was unmounted. */
  recording: Signal<Press | Recording | null>;
  /** The id of a message that the list scrolls to as soon as it has a row. */
  target: Signal<string | null>;
  /** The group's continuation, once the user has opened it in an application that cannot navigate. */
  redirect: Signal<string | null>;
  /** The number of mounted components. Playback and the viewer end when it reaches 0. */
  mounted: Signal<number>;
  /** The number of mounted lists, each of which displays the security warnings. */
  warned: Signal<number>;
  /** Where the user is reading in this tab, or `null` at the end. It is unset once the list is closed and has stored it. */
  position?: ReadingPosition | null;
  field?: HTMLTextAreaElement | null;
  list?: { element: Element | null; toEnd(): void; jump(id: string): void } | undefined;
  /** The user has signed out, or the chat has closed. */
  isDiscarded?: boolean;
}

let lastKey = 0;

interface Panes {
  all: Map<string, Pane>;
  /** The pane whose composer was used last. */
  active?: Pane;
  unlisten(): void;
}

export const panesOf = /* @__PURE__ */ perUser(
  (): Panes => {
    const all = new Map<string, Pane>();
    // A hidden page may be closed without another event, and its timers may never run.
    const store = (): void => all.forEach((pane) => pane.draft.store());
    const events = ["pagehide", "visibilitychange"];
    for (const name of events) globalThis.addEventListener?.(name, store, true);
    return { all, unlisten: () => events.forEach((name) => globalThis.removeEventListener?.(name, store, true)) };
  },
  (panes) => {
    panes.unlisten();
    for (const pane of panes.all.values()) {
      pane.isDiscarded = true;
      pane.draft.stop();
      for (const tray of traysOf(pane)) {
        for (const { picture } of tray.peek()) if (picture) URL.revokeObjectURL(picture);
        tray.value = [];
      }
      pane.recording.value = pane.mode.value = null;
    }
  },
);

/** Returns the composer's files, and those of each submitted message. */
export function traysOf({ chosen, submitted }: Pane): Tray[] {
  return [chosen, ...submitted.peek().flatMap(({ files }) => files ?? [])];
}

/** Makes the browser confirm before it leaves the page, until the returned function is called. */
export function guardUnload(): () => void {
  const prevent = (event: Event): void => event.preventDefault();
  addEventListener("beforeunload", prevent);
  return () => removeEventListener("beforeunload", prevent);
}

export function paneOf(chat: Chat, thread: string, root = ""): Pane {
  const { all } = panesOf(chat);
  const known = all.get(`${thread} ${root}`);
  if (known) return known;
  const state: Omit<Pane, "draft"> = {
    key: ++lastKey,
    mode: signal(null),
    text: signal(""),
    edit: signal(null),
    chosen: signal([]),
    submitted: signal([]),
    recording: signal(null),
    target: signal(null),
    redirect: signal(null),
    mounted: signal(0),
    warned: signal(0),
  };
  const pane: Pane = Object.assign(state, { draft: syncDraft(chat, state, thread, root || undefined) });
  all.set(`${thread} ${root}`, pane);
  // Only this tab has the chosen files, the submitted messages and the recording.
  const hasFiles = (): boolean => pane.chosen.value.length + pane.submitted.value.length > 0 || pane.recording.value !== null;
  effect(() => (hasFiles() ? guardUnload() : undefined));
  effect(() => (hasFiles() || pane.mode.value?.kind === "edit" ? holdDraft(chat.me.peek()?.id ?? "", thread, root) : undefined));
  return pane;
}

/** Returns the message that the user is quoting or editing, and a function that changes it. */
export function useComposerMode(thread: string, root?: string): [ComposerMode | null, (mode: ComposerMode | null) => void] {
  // A different user has different panes.
  useMe();
  const { mode } = paneOf(useChat(), thread, root);
  return [useStore(mode), (next) => void (mode.value = next)];
}

export function activePane(chat: Chat): Pane | undefined {
  const { all, active } = panesOf(chat);
  return [active, ...all.values()].find((pane) => pane?.field?.isConnected);
}

/** Focuses the field that belongs to the list around `row`. */
export function focusField(chat: Chat, row: Element): void {
  focus([...panesOf(chat).all.values()].find(({ list }) => list?.element?.contains(row))?.field);
}

/** Focuses the field after the next render, which removes the focused control. */
export function focusWriting(pane: Pane): void {
  requestAnimationFrame(() => focus(pane.field));
}

/** Moves the focus from one message to its neighbour. The field follows the last message. */
export function stepFocus({ list, field }: Pane, step: number, from?: HTMLElement): void {
  const rows = [...(list?.element?.querySelectorAll<HTMLElement>(".message") ?? [])];
  const next = rows[(from ? rows.indexOf(from) : rows.length) + step];
  focus(next ?? (step > 0 ? field : null));
  reveal(next, next?.closest(".scroller"));
}
