// A bot's message that only this user can see.

import type { PrivateMessage as Private } from "messenger-sdk/chat";
import { focusWriting, paneOf } from "../conversation/pane.js";
import { useIsCompact } from "../message/layout.js";
import { MessageText } from "../message/rich-text.js";
import { AuthorName } from "../people/name.js";
import { Avatar, hueOf } from "../shared/avatar.js";
import { useUi } from "../shared/context.js";
import { hasMouse } from "../shared/viewport.js";
import { Icon } from "../shared/icons.js";
import { replaceable, type ThreadProps } from "../shared/parts.js";
import bots from "../strings/generated/bots.js";
import cards from "../strings/generated/cards.js";
import { stringsOf } from "../strings/index.js";
import { Card } from "./card.js";

export interface PrivateMessageProps extends ThreadProps {
  message: Private;
}

export const PrivateMessage = /* @__PURE__ */ replaceable("PrivateMessage", function PrivateMessage({ thread, message }) {
  const { chat, t, nameOf, when, attempt } = useUi();
  const { onlyYou } = stringsOf(t, bots);
  const isCompact = useIsCompact(thread);
  const { id, sender, text, card, state } = message;
  const dismiss = (): void => {
    void attempt("dismissPrivate", { id });
    if (hasMouse()) focusWriting(paneOf(chat, thread.id, message.rootId));
  };
  return (
    <div
      className={`message private first last ${isCompact ? "compact" : ""}`}
      tabIndex={-1}
      role="group"
      aria-label={`${onlyYou}. ${nameOf(sender)}, ${when(message.at)}`}
    >
      {(isCompact || thread.group) && (
        <span className="who">
          <Avatar id={sender} name={nameOf(sender)} size="s" />
        </span>
      )}
      <div className="column">
        <div className="bubble">
          <span className={`sender ${hueOf(sender)}`}>
            <AuthorName user={sender} />
          </span>
          <div className="content">
            {card ? (
              <Card thread={thread} card={card} source={state === undefined ? undefined : { state }} />
            ) : (
              <MessageText text={text} isReadable />
            )}
          </div>
          <p className="only-you">
            <Icon name="eye" size={14} />
            {onlyYou}
            <button type="button" className="link" onClick={dismiss}>
              {stringsOf(t, cards).dismiss}
            </button>
          </p>
        </div>
      </div>
    </div>
  );
});
