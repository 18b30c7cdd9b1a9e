// A bot's message that only this user can see.

import type { PrivateMessage as Private } from "messenger-sdk/chat";
import { useMemo } from "react";
import { focusWriting, paneOf } from "../conversation/pane.js";
import { useStore } from "../hooks/store.js";
import { AuthorName } from "../people/name.js";
import { Avatar, hueOf } from "../shared/avatar.js";
import { useUi } from "../shared/context.js";
import { hasMouse } from "../shared/dom.js";
import { Icon } from "../shared/icons.js";
import { replaceable, type ThreadProps } from "../shared/parts.js";
import cards from "../strings/generated/cards.js";
import { stringsOf } from "../strings/index.js";
import { CardOrText } from "./card-or-text.js";
import { useIsCompact } from "./layout.js";
import { MessageText } from "./rich-text.js";

export interface PrivateMessageProps extends ThreadProps {
  message: Private;
}

/** Returns the private messages of a conversation, or of the reply thread under `root`. */
export function usePrivateMessages(thread: string, root?: string): readonly Private[] {
  const all = useStore(useUi().chat.privateMessages);
  return useMemo(() => all.filter((message) => message.thread === thread && message.rootId === root), [all, thread, root]);
}

export const PrivateMessage = /* @__PURE__ */ replaceable("PrivateMessage", function PrivateMessage({ thread, message }) {
  const { chat, t, nameOf, when, attempt } = useUi();
  const words = stringsOf(t, cards);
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
      aria-label={`${words.onlyYou}. ${nameOf(sender)}, ${when(message.at)}`}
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
            <CardOrText thread={thread} card={card} source={state === undefined ? undefined : { state }}>
              <MessageText text={text} isReadable />
            </CardOrText>
          </div>
          <p className="only-you">
            <Icon name="eye" size={14} />
            {words.onlyYou}
            <button type="button" className="link" onClick={dismiss}>
              {words.dismiss}
            </button>
          </p>
        </div>
      </div>
    </div>
  );
});
