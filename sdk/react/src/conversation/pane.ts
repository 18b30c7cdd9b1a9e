// The state that the message list and the composer of one conversation or reply thread share, wherever they are rendered.

import { effect, signal, type Signal } from "@preact/signals-core";
import { holdDraft, type Chat, type Message, type ReadingPosition } from "messenger-sdk/chat";
import type { Chosen } from "../files/chosen.js";
import type { Press, Recording } from "../files/recorder.js";
import { useChat } from "../hooks/provider.js";
import { useStore } from "../hooks/store.js";
import { useMe } from "../hooks/stores.js";
import { focus, reveal } from "../shared/dom.js";
import { perUser } from "../shared/local.js";

export interface ComposerMode {
  kind: "reply" | "edit";
  message: Message;
  /** The text and reason of an edit that could not be saved. */
  text?: string;
  reason?: string;
}

export interface Pane {
  /** Unique among all users and chats, for use as a React key. */
  key: number;
  mode: Signal<ComposerMode | null>;
  chosen: Signal<readonly Chosen[]>;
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
  /** Appends a text that could not be sent to the draft of the most recent composer. */
  restoreDraft?: (text: string) => void;
  /** A draft that the engine has not stored yet. */
  unsaved?: string | undefined;
  /** Where the user is reading in this tab, or `null` at the end. It is unset once the list is closed and has stored it. */
  position?: ReadingPosition | null;
  field?: HTMLTextAreaElement | null;
  list?: { element: Element | null; toEnd(): void; jump(id: string): void } | undefined;
  /** The user has signed out, or the chat has closed. */
  isDiscarded?: boolean;
}

let lastKey = 0;

/** `active` is the pane whose composer was used last. */
export const panesOf = /* @__PURE__ */ perUser(
  (): { all: Map<string, Pane>; active?: Pane } => ({ all: new Map() }),
  ({ all }) => {
    for (const pane of all.values()) {
      pane.isDiscarded = true;
      for (const { picture } of pane.chosen.peek()) if (picture) URL.revokeObjectURL(picture);
      pane.chosen.value = [];
      pane.recording.value = pane.mode.value = null;
    }
  },
);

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
  const pane: Pane = {
    key: ++lastKey,
    mode: signal(null),
    chosen: signal([]),
    recording: signal(null),
    target: signal(null),
    redirect: signal(null),
    mounted: signal(0),
    warned: signal(0),
  };
  all.set(`${thread} ${root}`, pane);
  // Only this tab has the chosen files and the recording.
  effect(() => (pane.chosen.value.length > 0 || pane.recording.value ? guardUnload() : undefined));
  effect(() => {
    const hasInput = pane.chosen.value.length > 0 || pane.recording.value || pane.mode.value?.kind === "edit";
    return hasInput ? holdDraft(chat.me.peek()?.id ?? "", thread, root) : undefined;
  });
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
