// The pieces that the inbox, the unread view and the Later view share.

import { isSaid, type ListStore, type Message, type Millis } from "messenger-sdk/chat";
import { useState, type ReactElement, type ReactNode } from "react";
import { useStore } from "../hooks/store.js";
import { MessageText } from "../message/rich-text.js";
import { Avatar } from "../shared/avatar.js";
import { useUi } from "../shared/context.js";
import { Icon, IconButton, type IconName } from "../shared/icons.js";
import { Placeholder } from "../shared/notice.js";
import { named } from "../text/brief.js";
import { preview } from "../text/preview.js";
import type { Destination } from "./public.js";
import { wordsIn } from "./words.js";

export function destinationOf({ thread, id }: Message): Destination {
  return { thread, message: id };
}

/** Returns a function that names a conversation by its id. */
export function useChatNames(): (thread: string) => string {
  const { chat, t, titleOf } = useUi();
  const threads = useStore(chat.threads);
  return (id) => {
    const thread = threads.get(id);
    return thread === undefined ? t.unavailable : `${thread.channel ? "#" : ""}${titleOf(thread)}`;
  };
}

interface FrameProps {
  title: string;
  onBack: (() => void) | undefined;
  actions?: ReactNode;
  filters?: ReactNode;
  children: ReactNode;
}

export function Frame({ title, onBack, actions, filters, children }: FrameProps): ReactElement {
  const { t } = useUi();
  return (
    <section className="view" aria-label={title}>
      <header className="bar">
        {onBack && <IconButton icon="back" label={t.back} className="to-list" onClick={() => onBack()} />}
        <h2 className="grow clip">{title}</h2>
        {actions}
      </header>
      {filters}
      <div className="scroller">{children}</div>
    </section>
  );
}

interface FiltersProps<T> {
  labels: Record<T & string, string>;
  value: T;
  onChange: (value: T) => void;
}

export function Filters<T extends string>({ labels, value, onChange }: FiltersProps<T>): ReactElement {
  return (
    <div className="view-filters" role="group" aria-label={wordsIn(useUi()).show}>
      {(Object.keys(labels) as T[]).map((name) => (
        <button key={name} type="button" className="chip" aria-pressed={name === value} onClick={() => onChange(name)}>
          {labels[name]}
        </button>
      ))}
    </div>
  );
}

interface ItemsProps<T> {
  store: ListStore<T>;
  empty: [icon: IconName, title: string, hint: string];
  /** Returns a list item with a key. */
  children: (item: T) => ReactElement;
}

/** A store's items, or the reason why there are none. */
export function Items<T>({ store, empty: [icon, title, hint], children }: ItemsProps<T>): ReactElement {
  const ui = useUi();
  const { t, explain, fail } = ui;
  const words = wordsIn(ui);
  const { data, error, unsupported } = useStore(store);
  const [isLoading, setLoading] = useState(false);
  if (unsupported) return <Placeholder text={words.unsupported} />;
  if (!data && !error) return <Placeholder text={t.loading} />;
  const loadMore = (): void => {
    if (isLoading) return;
    setLoading(true);
    void store
      .loadMore()
      .catch(fail)
      .finally(() => setLoading(false));
  };
  return (
    <>
      {(error ?? data?.partial) && (
        <p className="wrong row" role="alert">
          <span className="grow">{error ? explain(error) : words.partial}</span>
          <button type="button" className="button" onClick={() => void store.reload()}>
            {t.retry}
          </button>
        </p>
      )}
      {data && data.items.length > 0 && <ul className="cards">{data.items.map((item) => children(item))}</ul>}
      {data?.items.length === 0 && data.cursor === null && !data.partial && (
        <div className="empty">
          <Icon name={icon} size={36} />
          <h3>{title}</h3>
          <p className="quiet">{hint}</p>
        </div>
      )}
      {data?.cursor && (
        <button type="button" className="button more-items" onClick={loadMore}>
          {isLoading ? t.loading : words.loadMore}
        </button>
      )}
    </>
  );
}

export function Content({ message }: { message: Message }): ReactElement {
  const ui = useUi();
  const isReadable = useStore(ui.chat.threads, (threads) => threads.get(message.thread)?.readable === true);
  if (!isSaid(message)) return <span className="quiet">{preview(ui, message)}</span>;
  return (
    <>
      {message.text !== "" && <MessageText text={message.text} message={message} isReadable={isReadable} />}
      {message.files.length > 0 && (
        <span className="row quiet small">
          <Icon name="clip" size={16} />
          {named(message.files, ui.t)}
        </span>
      )}
    </>
  );
}

interface ExcerptProps {
  /** The message whose author it names, or the user who reacted. */
  by: Pick<Message, "sender" | "system" | "webhook">;
  /** Where or why it appears. */
  context?: ReactNode;
  at?: Millis;
  onOpen: () => void;
  children: ReactNode;
}

/** A message outside its conversation. The heading is a button whose click area covers the excerpt, except for the links in it. */
export function Excerpt({ by, context, at, onOpen, children }: ExcerptProps): ReactElement {
  const { authorOf, when } = useUi();
  return (
    <div className="card-message">
      <Avatar id={by.webhook?.id ?? by.sender} name={authorOf(by)} size="s" />
      <div className="lines">
        <button type="button" className="card-open" onClick={onOpen}>
          <bdi className="name">{authorOf(by)}</bdi> {context && <span className="quiet small">{context}</span>}{" "}
          {at !== undefined && <time className="quiet small">{when(at)}</time>}
        </button>
        <div className="card-text content">{children}</div>
      </div>
    </div>
  );
}

export function ActionButton({ label, onClick }: { label: string; onClick: () => void }): ReactElement {
  return (
    <button type="button" className="button compact-button" onClick={onClick}>
      {label}
    </button>
  );
}
