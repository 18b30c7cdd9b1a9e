// The public components that display a thread.

import { useEffect, useRef, useState, type ReactElement, type ReactNode } from "react";
import { cardsChunk, extrasChunk } from "../chunks.js";
import type { ComposerOptions } from "../composer/composer.js";
import { Footer } from "../composer/footer.js";
import { handlersIn } from "../message/actions.js";
import { useIsCompact } from "../message/layout.js";
import { ComposerWarnings, Warnings } from "../security/warnings.js";
import { useUi } from "../shared/context.js";
import { focus, focused } from "../shared/dom.js";
import { hasMouse } from "../shared/viewport.js";
import { useLazy } from "../shared/lazy.js";
import { ConnectionNotice, Placeholder } from "../shared/notice.js";
import type { PartProps, ThreadProps } from "../shared/parts.js";
import { useApp } from "./apps.js";
import { ThreadGate, type ThreadIdProps } from "./gate.js";
import { Header, Pins, UnreadReplies } from "./header.js";
import { useHistory } from "./history.js";
import { Messages, type MessageListOptions } from "./message-list.js";
import { paneOf } from "./pane.js";
import type { ReplyThreadOptions } from "./replies.js";

export interface MessageListProps extends ThreadIdProps, MessageListOptions {}

export interface ConversationProps extends MessageListProps, Pick<ComposerOptions, "autoFocus" | "onDeclined"> {
  /** Adds a back button to the header. */
  onBack?: (() => void) | undefined;
  onTitleClick?: (() => void) | undefined;
  /** Controls at the end of the header. */
  headerActions?: ReactNode;
  /** Content below the composer. */
  children?: ReactNode;
}

export interface ComposerProps extends ThreadIdProps, ComposerOptions {}
export interface ReplyThreadProps extends ThreadIdProps, ReplyThreadOptions {}

function Replies(props: PartProps["ReplyThread"]): ReactElement | null {
  const { t } = useUi();
  const extras = useLazy(extrasChunk);
  // The root may be in a group that this one continues.
  const { timeline, lineage } = useHistory(props.thread);
  const owner = timeline.messages.findLast(({ id, rootId }) => (rootId ?? id) === props.root)?.thread;
  const thread = lineage.find(({ id }) => id === owner) ?? props.thread;
  useEffect(() => void (extras === null && props.onClose?.()), [extras]);
  if (extras === null) return <Placeholder text={t.partFailed} />;
  return extras ? <extras.ReplyPanel key={`${thread.id} ${props.root}`} {...props} thread={thread} /> : null;
}

/** A message list and its reply panel. `isWhole` adds the header and the composer. */
function Panes({ isWhole, children, ...props }: Omit<ConversationProps, "thread"> & ThreadProps & { isWhole?: boolean }): ReactElement {
  const { chat, titleOf } = useUi();
  const [ownRoot, setOwnRoot] = useState<string | null>(null);
  const { thread, root = ownRoot, selection, autoFocus } = props;
  const isCompact = useIsCompact(thread);
  const app = useApp(thread);
  const cards = useLazy(cardsChunk, app !== undefined);
  const [wantsHome, setHome] = useState(!thread.last);
  useEffect(() => void ((props.jumpTo ?? selection) && setHome(false)), [props.jumpTo, selection]);
  const isHome = Boolean(isWhole && cards && app?.has_home && wantsHome);
  const setRoot = (next: string | null): void => {
    setOwnRoot(next);
    props.onRootChange?.(next);
  };
  const roots = Object.entries(thread.followed ?? {}).flatMap(([id, { unread }]) => (unread > 0 && id !== root ? id : []));

  // The focus returns to the conversation when the panel or the selection is removed.
  const isAside = Boolean(root ?? selection);
  const wasAside = useRef(isAside);
  useEffect(() => {
    if (wasAside.current && !isAside && focused() === document.body && hasMouse()) focus(paneOf(chat, thread.id).field);
    wasAside.current = isAside;
  }, [isAside]);

  return (
    <div className={`panes ${isCompact ? "compact-rows" : ""}`}>
      <section className="conversation" aria-label={titleOf(thread)}>
        {isWhole && (
          <>
            <Header thread={thread} onBack={props.onBack} onTitleClick={props.onTitleClick}>
              {props.headerActions}
            </Header>
            {app && cards && <cards.AppTabs thread={thread} app={app} isHome={isHome} onHome={setHome} onRoot={setRoot} />}
            {!isHome && <Pins thread={thread} />}
          </>
        )}
        {!isHome && roots.length > 0 && <UnreadReplies thread={thread} roots={roots} onOpen={() => setRoot(roots[0] ?? null)} />}
        <Warnings thread={thread} />
        {!isHome && <Messages {...props} root={root} onRootChange={setRoot} />}
        <ConnectionNotice />
        {isWhole && <Footer thread={thread} hidden={isHome || Boolean(selection)} autoFocus={autoFocus} onDeclined={props.onDeclined} />}
        {children}
      </section>
      {root !== null && (
        <Replies
          {...handlersIn(props)}
          thread={thread}
          root={root}
          autoFocus={root === ownRoot || autoFocus}
          onClose={() => setRoot(null)}
        />
      )}
    </div>
  );
}

/** A complete conversation: the header, the messages, the composer and the reply threads. */
export function Conversation(props: ConversationProps): ReactElement {
  return <ThreadGate {...props}>{(thread) => <Panes {...props} thread={thread} isWhole />}</ThreadGate>;
}

/** The messages of a conversation. Quoting and editing use a `Composer` for the same thread, anywhere in the provider. */
export function MessageList(props: MessageListProps): ReactElement {
  return <ThreadGate {...props}>{(thread) => <Panes {...props} thread={thread} />}</ThreadGate>;
}

export function Composer({ className = "", ...props }: ComposerProps): ReactElement {
  return (
    <ThreadGate {...props} className={`messenger-composer ${className}`} isSilent>
      {(thread) => (
        <>
          <ComposerWarnings thread={thread} />
          <Footer key={props.root} {...props} thread={thread} />
        </>
      )}
    </ThreadGate>
  );
}

/** A root message, its replies and a composer. */
export function ReplyThread(props: ReplyThreadProps): ReactElement {
  return <ThreadGate {...props}>{(thread) => <Replies {...props} thread={thread} />}</ThreadGate>;
}
