// The assistant threads of a Slack app: starting one, its context and its status; and the prompts that an app suggests.
//
// Invariant: an app receives a conversation as its context only after the user has chosen it.

import { signal } from "@preact/signals-core";
import type { InstalledApp, NewAppEvent, SuggestedPrompt } from "messenger-sdk";
import type { AssistantThread, Message } from "messenger-sdk/chat";
import { printable } from "messenger-sdk/text";
import { useEffect, useState, type ReactElement } from "react";
import { focusWriting, paneOf } from "../conversation/pane.js";
import { useStore } from "../hooks/store.js";
import { useUi, type Ui } from "../shared/context.js";
import { hasMouse } from "../shared/viewport.js";
import { Icon } from "../shared/icons.js";
import { moreIcons } from "../shared/more-icons.js";
import { perUser } from "../shared/local.js";
import type { ThreadProps } from "../shared/parts.js";
import { useHandlers } from "../shared/stable.js";
import cards from "../strings/generated/cards.js";
import { stringsOf } from "../strings/index.js";
import { notifyFailure } from "./clicks.js";
import { usePickedNames } from "./picker-options.js";
import { ValueDialog } from "./value-dialog.js";

const STATUS_MS = 120_000;
const ROTATE_MS = 3000;

/** The context that each app has acknowledged, by root. */
const contextsOf = /* @__PURE__ */ perUser(() => signal<Record<string, string | null>>({}));

/** Returns the root of the assistant thread, unless the request fails. */
async function report(ui: Ui, thread: string, event: NewAppEvent): Promise<string | undefined> {
  const result = await ui.chat.call("reportAppEvent", { thread, event }).catch((error: unknown) => notifyFailure(ui, error));
  if (!result?.root_id) return undefined;
  const contexts = contextsOf(ui.chat);
  if (result.acknowledged) contexts.value = { ...contexts.peek(), [result.root_id]: event.context_thread_id ?? null };
  else ui.notify(stringsOf(ui.t, cards).appOffline);
  return result.root_id;
}

function ContextButton({ context, onChange }: { context: string | null; onChange(context: string | null): void }): ReactElement {
  const { t, openDialog } = useUi();
  const words = stringsOf(t, cards);
  const chosen = context ? [context] : [];
  const [name] = usePickedNames("conversations", chosen);
  const element = { type: "picker", source: "conversations" } as const;
  const open = (): void =>
    openDialog(<ValueDialog title={words.askAbout} element={element} chosen={chosen} onApply={([id]) => onChange(id ?? null)} />);
  return (
    <button type="button" className="chip" aria-haspopup="dialog" onClick={open}>
      <Icon name="hash" size={16} />
      <span className="clip">{name === undefined ? words.askAbout : words.about(name)}</span>
    </button>
  );
}

interface PromptsProps extends ThreadProps {
  title: string | null;
  items: readonly SuggestedPrompt[];
  /** The reply thread in which a prompt is sent. */
  root?: string;
}

function Prompts({ thread, title, items, root }: PromptsProps): ReactElement {
  const { chat, t, fail } = useUi();
  const heading = printable(title ?? stringsOf(t, cards).prompts);
  const send = (text: string): void => {
    const pane = paneOf(chat, thread.id, root);
    chat.send(thread.id, text, root ? { rootId: root } : {}).then(() => pane.list?.toEnd(), fail);
    if (hasMouse()) focusWriting(pane);
  };
  return (
    <div className="bot-blocks" role="group" aria-label={heading}>
      <bdi className="name small">{heading}</bdi>
      {items.map(({ title, message }, index) => (
        <button key={index} type="button" className="button" title={printable(message)} onClick={() => send(message)}>
          <bdi>{printable(title)}</bdi>
        </button>
      ))}
    </div>
  );
}

/** The prompts of a direct conversation itself. They are offered until the user writes. */
export function AppPrompts({ thread, app }: ThreadProps & { app: InstalledApp }): ReactElement | null {
  const { chat } = useUi();
  const [offer, setOffer] = useState<Pick<PromptsProps, "title" | "items">>({ title: null, items: app.is_agent ? app.prompts : [] });
  useEffect(
    () =>
      chat.onChanges((changes) => {
        for (const change of changes) {
          if (change.t === "app_prompts" && change.thread === thread.id) setOffer({ title: change.title, items: change.items });
          else if (change.t === "message" && change.message.thread === thread.id && change.message.outgoing !== null)
            setOffer({ title: null, items: [] });
        }
      }),
    [thread.id],
  );
  if (offer.items.length === 0) return null;
  return (
    <div className="assistant">
      {app.description && <bdi className="quiet small">{printable(app.description)}</bdi>}
      <Prompts thread={thread} {...offer} />
    </div>
  );
}

export function NewAssistantThread({ thread, app, onRoot }: ThreadProps & { app: InstalledApp; onRoot(root: string): void }): ReactElement {
  const ui = useUi();
  const { chat, t } = ui;
  const [isBusy, setBusy] = useState(false);
  const [started, setStarted] = useState<string>();
  const handlers = useHandlers({ onRoot });
  // An effect does not run if the user has left the conversation meanwhile.
  useEffect(() => void (started && handlers.onRoot(started)), [started]);
  // An assistant responds to a direct message in its reply thread. An agent may not, so its first status or reply opens that.
  const [sent, setSent] = useState<string>();
  const [answered, setAnswered] = useState<string>();
  const isAnswered = useStore(chat.assistants).some(({ root }) => root === sent) || answered === sent || !app.is_agent;
  useEffect(() => void (sent && isAnswered && setStarted(sent)), [sent, isAnswered]);
  useEffect(() => {
    const sending = new Set<string>();
    return chat.onMessages((messages) => {
      for (const { key, id, outgoing, rootId } of messages.filter((message) => message.thread === thread.id)) {
        if (rootId) setAnswered(rootId);
        else if (outgoing !== null) sending.add(key);
        else if (sending.delete(key)) setSent(id);
      }
    });
  }, []);
  const start = (context: string | null): void => {
    if (isBusy) return;
    setBusy(true);
    void report(ui, thread.id, { type: "assistant_started", context_thread_id: context }).then((root) => {
      setBusy(false);
      setStarted(root);
    });
  };
  return (
    <div className="app-start">
      <ContextButton context={null} onChange={start} />
      <button type="button" className="chip" aria-disabled={isBusy} onClick={() => start(null)}>
        <Icon name={moreIcons.plus} size={16} />
        {stringsOf(t, cards).newThread}
      </button>
    </div>
  );
}

function Status({ bot, status: { text, loading, at } }: Required<Pick<AssistantThread, "bot" | "status">>): ReactElement | null {
  const { nameOf } = useUi();
  const [turn, setTurn] = useState(0);
  const isExpired = Date.now() > at + STATUS_MS;
  useEffect(() => {
    const timer = isExpired ? undefined : setInterval(() => setTurn((before) => before + 1), ROTATE_MS);
    return () => clearInterval(timer);
  }, [isExpired]);
  if (isExpired) return null;
  const sentence = printable(`${nameOf(bot)} ${text}`);
  // A screen reader announces the status once, and not each loading text.
  return (
    <p className="stream-state open">
      <span className="sr">{sentence}</span>
      <bdi className="clip" aria-hidden>
        {printable(loading[turn % loading.length] ?? sentence)}
      </bdi>
    </p>
  );
}

interface AssistantControlsProps extends ThreadProps {
  /** The app of a direct conversation. */
  app: InstalledApp | undefined;
  state: AssistantThread | undefined;
  root: Message;
  replies: readonly Message[];
}

export function AssistantControls({ thread, app, state, root, replies }: AssistantControlsProps): ReactElement {
  const ui = useUi();
  const { chat, me } = ui;
  const context = useStore(contextsOf(chat))[root.id] ?? null;
  const hasWritten = (user: string | undefined, since: number): boolean =>
    [root, ...replies].some(({ sender, at, outgoing }) => sender === user && (at > since || outgoing !== null));
  const { title, items, at } = state?.prompts ?? { title: null, items: app?.prompts ?? [], at: 0 };
  const setContext = (id: string | null): void =>
    void report(ui, thread.id, { type: "context_changed", root_id: root.id, context_thread_id: id });
  return (
    <div className="assistant">
      {app?.description && !hasWritten(me, 0) && <bdi className="quiet small">{printable(app.description)}</bdi>}
      {app && items.length > 0 && !hasWritten(me, at) && <Prompts thread={thread} title={title} items={items} root={root.id} />}
      <div role="status">
        {state?.status?.text && !hasWritten(state.bot, state.status.at) && <Status bot={state.bot} status={state.status} />}
      </div>
      {app?.is_assistant && <ContextButton context={context} onChange={setContext} />}
    </div>
  );
}
