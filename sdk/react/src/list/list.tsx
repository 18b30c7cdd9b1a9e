// The list of conversations. All rows have the height of the first one, and only those near the viewport are rendered.

import type { Thread } from "messenger-sdk/chat";
import { memo, useEffect, useRef, useState, type ReactElement, type ReactNode } from "react";
import { useStore } from "../hooks/store.js";
import { useConversations } from "../hooks/stores.js";
import { Boundary } from "../shared/boundary.js";
import { useUi } from "../shared/context.js";
import { ConnectionNotice, Placeholder, SignedOut } from "../shared/notice.js";
import { replaceable } from "../shared/parts.js";
import { useHandlers } from "../shared/stable.js";
import { ChatSurface, type CommonProps } from "../shared/surface.js";
import { ConversationItem } from "./item.js";

export interface ConversationListProps extends CommonProps {
  selected?: string | null | undefined;
  onSelect?: ((thread: string) => void) | undefined;
  /** Makes each row a link. */
  hrefOf?: ((thread: string) => string) | undefined;
  /** The threads to list. Default: all conversations and message requests, with the archived ones behind a button. */
  threads?: readonly Thread[] | undefined;
  /** Content above the first row. */
  children?: ReactNode;
}

/** Rows that are rendered beyond each edge. The range moves in steps of half as many. */
const BEYOND = 8;
const Item = /* @__PURE__ */ memo(ConversationItem);

const EmptyList = /* @__PURE__ */ replaceable("EmptyList", function EmptyList() {
  const { t } = useUi();
  return <Placeholder text={t.noChats} />;
});

function Rows({ threads = [], selected, onSelect, hrefOf, children }: ConversationListProps): ReactElement {
  const { t } = useUi();
  const scroller = useRef<HTMLDivElement>(null);
  const list = useRef<HTMLUListElement>(null);
  const [height, setHeight] = useState(72);
  const [from, setFrom] = useState(0);
  const [count, setCount] = useState(30);
  const handlers = useHandlers({ onSelect });
  const measure = (): void => {
    const row = list.current?.querySelector("li")?.offsetHeight;
    if (!row || !scroller.current || !list.current) return;
    const step = BEYOND / 2;
    if (scroller.current.scrollTop < row) setHeight(row);
    setFrom(Math.max(0, Math.round((scroller.current.scrollTop - list.current.offsetTop) / height / step) * step - BEYOND));
    setCount(Math.ceil(scroller.current.clientHeight / height) + 2 * BEYOND);
  };
  useEffect(() => {
    const observer = new ResizeObserver(measure);
    if (scroller.current) observer.observe(scroller.current);
    return () => observer.disconnect();
  }, [height]);
  const end = Math.min(from + count, threads.length);
  const start = Math.max(0, end - count);
  return (
    <div ref={scroller} className="scroller threads" onScroll={measure}>
      {children}
      <ul ref={list} aria-label={t.chats} style={{ paddingTop: start * height, paddingBottom: (threads.length - end) * height }}>
        {threads.slice(start, end).map((thread, index) => (
          <li key={thread.id} aria-posinset={start + index + 1} aria-setsize={threads.length}>
            <Item thread={thread} selected={thread.id === selected} href={hrefOf?.(thread.id)} {...handlers} />
          </li>
        ))}
      </ul>
    </div>
  );
}

function Content(props: ConversationListProps): ReactElement {
  const { chat, t } = useUi();
  const all = useConversations();
  const isReady = useStore(chat.ready);
  const failure = useStore(chat.failure);
  const signedOut = useStore(chat.signedOut);
  const [wantsArchive, setWantsArchive] = useState(false);
  if (signedOut !== null) return <SignedOut reason={signedOut} />;
  const hasArchive = !props.threads && all.some(({ archived }) => archived);
  const threads =
    props.threads ?? all.filter(({ archived, channel, left }) => archived === (hasArchive && wantsArchive) && !(channel && left));
  return (
    <>
      <ConnectionNotice />
      {hasArchive && (
        <button type="button" className="chip archive" aria-pressed={wantsArchive} onClick={() => setWantsArchive(!wantsArchive)}>
          {t.archived}
        </button>
      )}
      {threads.length > 0 ? (
        <Rows {...props} threads={threads} />
      ) : (
        <>
          {props.children}
          {isReady ? <EmptyList /> : !failure && <Placeholder text={t.loading} />}
        </>
      )}
    </>
  );
}

export function ConversationList({ className = "", style, components, ...props }: ConversationListProps): ReactElement {
  return (
    <ChatSurface className={`messenger-list ${className}`} style={style} components={components}>
      <Boundary>
        <Content {...props} />
      </Boundary>
    </ChatSurface>
  );
}
