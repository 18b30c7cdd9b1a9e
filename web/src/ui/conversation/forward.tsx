// Forwards messages, with their files, to one or more conversations.

import { freshKey } from "messenger-sdk";
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { t } from "../../i18n";
import { tm } from "../../i18n/messaging";
import type { Message } from "messenger-sdk/chat";
import { dialogs } from "../../state/route";
import { call, explain, say, sorted, threads, titleOf, ui } from "../../state/store";
import { fit } from "messenger-sdk/text";
import { ThreadAvatar } from "#react/shared/avatar";
import { closeDialog, Dialog, openDialog } from "../shared/dialog";
import { Icon } from "#react/shared/icons";
import { KindMark } from "#react/shared/kind";
import { whyClosed } from "#react/composer/closed";
import { guardUnload } from "#react/conversation/pane";
import { listIcons } from "#react/shared/list-icons";

const CHATS_MAX = 10;
const LISTED = 50;

function Forward({ messages, onDone }: { messages: readonly Message[]; onDone: (() => void) | undefined }): JSX.Element {
  const [query, setQuery] = useState("");
  const [chosen, setChosen] = useState<readonly string[]>([]);
  const [isBusy, setBusy] = useState(false);
  const [wrong, setWrong] = useState("");
  // A second attempt after a failure sends only what is missing.
  const [{ key, sent }] = useState(() => ({ key: freshKey(), sent: new Set<string>() }));
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => void (matchMedia("(hover: hover)").matches && input.current?.focus()), []);

  const isReadable = (thread: string): boolean => threads.value.get(thread)?.readable === true;
  const matches = sorted.value.filter((thread) => whyClosed(ui.value, thread) === null && fit(titleOf(thread), query) > 0).slice(0, LISTED);
  const toggle = (id: string): void => {
    const next = chosen.includes(id) ? chosen.filter((other) => other !== id) : [...chosen, id];
    setWrong(next.length > CHATS_MAX ? tm().chatLimit(CHATS_MAX) : "");
    setChosen(next.slice(0, CHATS_MAX));
  };
  const send = async (): Promise<void> => {
    const opened = dialogs.peek();
    setBusy(true);
    setWrong("");
    try {
      // The calls are made together, so that no later message gets between them while a file is copied.
      const forward = async (to: string, { thread: from, id }: Message): Promise<void> => {
        const copy = `${key}.${to}.${id}`;
        if (!sent.has(copy)) await call("forward", { from, id, to, key: copy });
        sent.add(copy);
      };
      await Promise.all(chosen.flatMap((to) => messages.map((message) => forward(to, message)))).finally(guardUnload());
      // The user may have closed the dialog while files were being copied.
      if (dialogs.peek() === opened) closeDialog();
      onDone?.();
      say(tm().forwarded(chosen.length));
    } catch (error) {
      if (dialogs.peek() === opened) setWrong(explain(error));
      else say(explain(error));
      setBusy(false);
    }
  };
  const footer = (
    <>
      <bdi class="grow clip quiet small">{chosen.flatMap((id) => threads.value.get(id) ?? []).map(titleOf).join(", ")}</bdi>
      <button type="button" class="button main" disabled={isBusy || chosen.length === 0} onClick={() => void send()}>{isBusy ? tm().forwarding : t().forward}</button>
    </>
  );
  return (
    <Dialog title={tm().forwardTitle(messages.length)} footer={footer}>
      <div class="picker">
        <label class="search">
          <Icon name={listIcons.search} size={18} />
          <input ref={input} type="search" placeholder={tm().findChat} aria-label={tm().findChat} value={query} onInput={(event) => setQuery(event.currentTarget.value)} />
        </label>
        {chosen.some(isReadable) && messages.some(({ thread }) => !isReadable(thread)) && <p class="wrong" role="alert">{tm().becomesReadable}</p>}
        {wrong !== "" && <p class="wrong" role="alert">{wrong}</p>}
        <ul class="people">
          {matches.map((thread) => (
            <li key={thread.id}>
              <label class="person box">
                <ThreadAvatar thread={thread} size="m" />
                <bdi class="clip name">{titleOf(thread)}</bdi>
                <KindMark thread={thread} />
                <input type="checkbox" checked={chosen.includes(thread.id)} disabled={isBusy} onChange={() => toggle(thread.id)} />
              </label>
            </li>
          ))}
        </ul>
        {matches.length === 0 && <p class="quiet none">{tm().noChats}</p>}
      </div>
    </Dialog>
  );
}

export function openForward(messages: readonly Message[], onDone?: () => void): void {
  openDialog(<Forward messages={messages} onDone={onDone} />);
}
