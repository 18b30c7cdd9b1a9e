// A distant message of a readable thread with the messages around it, in a dialog.

import { place, type Message, type Row } from "messenger-sdk/chat";
import { useEffect, useLayoutEffect, useRef, useState, type ReactElement } from "react";
import { useThread } from "../hooks/stores.js";
import type { MessageActions } from "../message/actions.js";
import { MessageRow } from "../message/message.js";
import { useUi } from "../shared/context.js";
import { Dialog } from "../shared/dialog.js";
import { useHandlers } from "../shared/stable.js";
import links from "../strings/generated/links.js";
import { stringsOf } from "../strings/index.js";
import { beginEdit, paneOf } from "./pane.js";

type Side = "earlier" | "later";

export interface ExcerptProps {
  message: Message;
  /** Loads the conversation back to a message. */
  onShow(id: string): void;
  onOpenReplies: ((root: string) => void) | undefined;
}

export function Excerpt({ message: target, onShow, onOpenReplies }: ExcerptProps): ReactElement | null {
  const { chat, t, titleOf, attempt, fail, closeDialogs } = useUi();
  const words = stringsOf(t, links);
  const thread = useThread(target.thread);
  const [messages, setMessages] = useState<readonly Message[]>([target]);
  const [more, setMore] = useState({ earlier: false, later: false });
  const [replies, setReplies] = useState<Readonly<Record<string, number>>>({});
  /** The row that stays in view when a page is added. */
  const anchor = useRef<string | null>(null);
  const list = useRef<HTMLOListElement>(null);

  const load = async (side: Side, from = target.id): Promise<void> => {
    setMore((before) => ({ ...before, [side]: false }));
    const page = await attempt("neighbours", { thread: target.thread, id: from, side });
    setMore((before) => ({ ...before, [side]: page?.more ?? true }));
    setReplies((known) => ({ ...known, ...page?.replies }));
    anchor.current = from;
    const added = page?.messages ?? [];
    setMessages((known) => [...new Map([...added, ...known].map((it) => [it.id, it])).values()].sort((a, b) => (a.id < b.id ? -1 : 1)));
  };
  // The device may lack any of a distant message's replies, so the server counts them.
  const count = async (root: string): Promise<void> => {
    const { reply_count } = await chat.api.get("/v1/messages/{message_id}/reply-thread", { path: { message_id: root } });
    setReplies((known) => ({ ...known, [root]: reply_count }));
  };
  const { onChanged } = useHandlers({
    onChanged(changed: readonly Message[]) {
      setMessages((known) => known.map((old) => changed.findLast(({ id }) => id === old.id) ?? old));
      for (const { id } of messages) if (changed.some(({ rootId }) => rootId === id)) count(id).catch(() => undefined);
    },
  });
  useEffect(() => {
    void load("earlier");
    void load("later");
    count(target.id).catch(fail);
    return chat.onMessages(onChanged);
  }, []);
  useLayoutEffect(() => {
    const index = rows.findIndex(({ upTo }) => upTo === anchor.current);
    const [row, scroller] = [list.current?.children[index], list.current?.parentElement];
    if (row && scroller)
      scroller.scrollTop += row.getBoundingClientRect().top - scroller.getBoundingClientRect().top - scroller.clientHeight / 3;
    anchor.current = null;
  }, [messages]);

  const leaving =
    <T,>(run: (value: T) => void) =>
    (value: T): void => {
      closeDialogs();
      run(value);
    };
  const pane = paneOf(chat, target.thread);
  const actions = useHandlers<MessageActions>({
    reply: leaving((message) => (pane.mode.value = { kind: "reply", message })),
    edit: leaving((message) => beginEdit(pane, message)),
    openReplies: onOpenReplies && leaving(onOpenReplies),
    jump: leaving((id) => pane.list?.jump(id)),
  });
  const rows = messages
    .filter(({ hidden, rootId, broadcast }) => !hidden && (rootId === undefined || broadcast))
    .map((message): Row & { kind: "message" } => ({ kind: "message", key: message.key, at: message.at, upTo: message.id, message }));
  const button = (side: Side, from: Message | undefined): ReactElement | false =>
    more[side] && (
      <button type="button" className="button" onClick={() => void load(side, from?.id)}>
        {words[side]}
      </button>
    );
  if (thread === undefined) return null;
  const footer = (
    <button type="button" className="button main" onClick={() => leaving(onShow)(target.id)}>
      {words.showInConversation}
    </button>
  );
  return (
    <Dialog title={words.messageIn(titleOf(thread))} footer={footer}>
      <div className="excerpt" role="region" aria-label={t.messages} tabIndex={0}>
        {button("earlier", messages[0])}
        <ol ref={list}>
          {rows.map(({ key, message }, index) => (
            <li key={key}>
              <MessageRow
                thread={thread}
                message={message}
                {...place(rows, index)}
                isFirstUnread={false}
                highlighted={message.id === target.id}
                replies={replies[message.id]}
                actions={actions}
              />
            </li>
          ))}
        </ol>
        {button("later", messages.at(-1))}
      </div>
    </Dialog>
  );
}
