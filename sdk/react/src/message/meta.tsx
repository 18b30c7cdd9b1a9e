// The time of a message, and the marks that follow its text.

import { isSaid, isWrittenBy, type Message } from "messenger-sdk/chat";
import type { ReactElement } from "react";
import { useUi } from "../shared/context.js";
import { Icon } from "../shared/icons.js";
import type { ThreadMessageProps } from "../shared/parts.js";
import type { MessageActions } from "./actions.js";
import { Receipt } from "./receipt.js";

export function Time({ message }: { message: Message }): ReactElement {
  const { time, when } = useUi();
  return (
    <time dateTime={new Date(message.at).toISOString()} title={when(message.at)}>
      {time(message.at)}
    </time>
  );
}

/** A compact row displays the time elsewhere. */
export function Meta({
  thread,
  message,
  actions,
  isCompact,
}: ThreadMessageProps & { actions: MessageActions; isCompact: boolean }): ReactElement {
  const { t, me, when } = useUi();
  const said = isSaid(message);
  const receipt = said && !message.lost && isWrittenBy(message, me) && (
    <Receipt thread={message.rootId === undefined ? thread : { ...thread, marks: {} }} message={message} />
  );
  // A channel has no read receipts, so every sent message would have the same tick.
  const isRoutine = isCompact && thread.channel && message.outgoing === null;
  return (
    <span className="meta">
      {message.content === "plain" && !thread.readable && <span>{t.notEncrypted}</span>}
      {thread.pins.includes(message.id) && <Icon name="pin" size={13} label={t.pinned} />}
      {message.expires !== null && said && (
        <span title={t.disappearsAt(when(message.expires))}>
          <Icon name="timer" size={13} label={t.disappearsAt(when(message.expires))} />
        </span>
      )}
      {message.edited !== null &&
        said &&
        (actions.onShowEdits && !message.lost ? (
          <button type="button" className="edited" tabIndex={-1} title={t.editHistory} onClick={() => actions.onShowEdits?.(message)}>
            {t.edited}
          </button>
        ) : (
          <span>{t.edited}</span>
        ))}
      {!isCompact && <Time message={message} />}
      {receipt && isRoutine ? <span className="routine">{receipt}</span> : receipt}
    </span>
  );
}
