// Behaviour that the lists of a conversation and of a reply thread have in common.

import { isWrittenBy, type Message, type PrivateMessage, type Timeline } from "messenger-sdk/chat";
import { summary } from "messenger-sdk/text";
import type * as React from "react";
import { useEffect, useLayoutEffect, useRef, useState } from "react";
import { useUi } from "../shared/context.js";
import { useHandlers } from "../shared/stable.js";
import bots from "../strings/generated/bots.js";
import { stringsOf } from "../strings/index.js";
import { spoken } from "../text/spoken.js";
import { stepFocus, type Pane } from "./pane.js";
import type { VirtualHandle } from "./virtual.js";

/** Connects a list to its pane. `isViewed` is true while the list is on screen in the focused window. */
export function useListPane(pane: Pane, jump: (id: string) => void) {
  const element = useRef<HTMLDivElement>(null);
  const list = useRef<VirtualHandle>(null);
  const [view, setView] = useState({ isOnScreen: false });
  const handlers = useHandlers({ jump });
  useLayoutEffect(() => {
    const own = (pane.list = { element: element.current, toEnd: () => list.current?.toEnd(), ...handlers });
    const observer = new IntersectionObserver((entries) => setView({ isOnScreen: entries.at(-1)?.isIntersecting === true }));
    observer.observe(element.current as Element);
    const onFocus = (): void => setView((before) => ({ ...before }));
    addEventListener("focus", onFocus);
    return () => {
      observer.disconnect();
      removeEventListener("focus", onFocus);
      if (pane.list === own) pane.list = undefined;
    };
  }, [pane]);
  const onKeyDown = (event: React.KeyboardEvent): void => {
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    const row = event.target as HTMLElement;
    if (step === undefined || event.altKey || !row.matches(".message")) return;
    event.preventDefault();
    stepFocus(pane, step, row);
  };
  // In a narrow layout, the reply panel hides the conversation.
  const isViewed = (): boolean =>
    view.isOnScreen &&
    !document.hidden &&
    document.hasFocus() &&
    element.current !== null &&
    getComputedStyle(element.current).visibility !== "hidden";
  return { list, view, isViewed, attributes: { ref: element, className: "timeline", onKeyDown } };
}

/**
 * Returns the text that screen readers announce for a message that arrives while the list is open. A streamed reply is announced when it
 * starts and when it ends, never while it grows.
 */
export function useAnnouncement({ messages, ready }: Timeline, privateMessages: readonly PrivateMessage[]): string {
  const ui = useUi();
  const { t, me, nameOf } = ui;
  const words = stringsOf(t, bots);
  const describe = (message: Message): string => {
    const { sender, stream } = message;
    if (stream === "open") return t.typingWho([nameOf(sender)]);
    return `${ui.authorOf(message)}: ${spoken(ui, message)}${stream === "stopped" || stream === "timed_out" ? ` (${words.ends[stream]})` : ""}`;
  };
  const last = messages.at(-1);
  const announced = useRef<string | null>(null);
  const [news, setNews] = useState("");
  useEffect(() => {
    if (!ready) return;
    if (last && announced.current !== null && last.key !== announced.current && !isWrittenBy(last, me) && !last.hidden)
      setNews(describe(last));
    announced.current = last?.key ?? "";
  }, [last?.key, ready]);

  const streaming = useRef<readonly string[]>([]);
  useEffect(() => {
    const ended = messages.filter(({ id, stream }) => stream && stream !== "open" && streaming.current.includes(id));
    streaming.current = messages.filter(({ stream, sender }) => stream === "open" && sender !== me).map(({ id }) => id);
    if (ended.length > 0) setNews(ended.map(describe).join("\n"));
  }, [messages]);

  const known = useRef(privateMessages);
  useEffect(() => {
    const added = privateMessages.findLast(({ id, text }) => !known.current.some((other) => other.id === id && other.text === text));
    known.current = privateMessages;
    if (added) setNews(`${words.onlyYou}. ${nameOf(added.sender)}: ${summary(added.text)}`);
  }, [privateMessages]);
  return news;
}
