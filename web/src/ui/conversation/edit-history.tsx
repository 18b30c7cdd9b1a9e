// The versions of an edited message.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { Message, Result } from "messenger-sdk/chat";
import { t, when } from "../../i18n";
import { td } from "../../i18n/dialogs";
import { preview } from "#react/text/preview";
import { call, chat, explain, threads, ui } from "../../state/store";
import { printable } from "messenger-sdk/text";
import { Dialog } from "../shared/dialog";
import { MessageText } from "#react/message/rich-text";

function Versions({ message }: { message: Message }): JSX.Element {
  const [history, setHistory] = useState<Result<"versions"> | null>(null);
  const [wrong, setWrong] = useState("");
  const load = (): void => {
    setWrong("");
    call("versions", { thread: message.thread, id: message.id }).then(setHistory, (error: unknown) => setWrong(explain(error)));
  };
  useEffect(load, []);
  if (wrong !== "") return <p class="wrong" role="alert">{wrong}</p>;
  if (history === null) return <p class="quiet">{t().loading}</p>;
  const isReadable = threads.value.get(message.thread)?.readable;
  return (
    <div class="stack">
      {!history.isComplete && <p class="wrong" role="alert">{td().versionsIncomplete} <button type="button" class="link" onClick={load}>{t().retry}</button></p>}
      <ol class="versions" reversed>
        {history.versions.toReversed().map(({ at, text, reason }, index) => (
          <li key={index}>
            <h3 class="quiet small">
              {index === 0 ? td().currentVersion : at === message.at ? td().originalVersion : td().earlierVersion} · <time dateTime={new Date(at).toISOString()}>{when(at)}</time>
            </h3>
            <div class="content">{text ? <MessageText text={text} isReadable={isReadable} /> : <span class="gone">{text === null ? td().versionMissing : td().noText}</span>}</div>
            {reason !== null && <p class="quiet small">{td().reasonLabel} <bdi>{printable(reason)}</bdi></p>}
          </li>
        ))}
      </ol>
      {!isReadable && <p class="quiet small">{td().versionsHint}</p>}
    </div>
  );
}

export function EditHistory({ message: opened }: { message: Message }): JSX.Element {
  // The message may be edited or deleted while the dialog is open.
  const message = chat.value.timeline(opened.thread).value.messages.find(({ id }) => id === opened.id) ?? opened;
  const isGone = message.content === "deleted" || message.content === "expired";
  return <Dialog title={t().editHistory}>{isGone ? <p class="quiet">{preview(ui.value, message)}</p> : <Versions key={message.edited} message={message} />}</Dialog>;
}
