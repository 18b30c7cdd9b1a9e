// The buttons of the message that is under the pointer or has the focus.

import { isSaid, type Message, type Thread } from "messenger-sdk/chat";
import type { ReactElement } from "react";
import { whyClosed } from "../composer/closed.js";
import { pickEmoji } from "../emoji/pick-emoji.js";
import { useUi, type Ui } from "../shared/context.js";
import { IconButton } from "../shared/icons.js";
import type { MenuEvent } from "../shared/overlays.js";
import type { ThreadMessageProps } from "../shared/parts.js";
import { wordsOf } from "../strings/words.js";
import { openActions, toggleReaction, type MessageActions } from "./actions.js";

export const canReact = (thread: Thread, message: Message): boolean =>
  message.outgoing === null && !message.lost && isSaid(message) && !thread.left && !thread.channel?.archived;

export function pickReaction(ui: Ui, event: MenuEvent, message: Message): void {
  const { t } = ui;
  pickEmoji(ui, event, t.react, (emoji) => toggleReaction(ui, message, emoji));
}

export interface ToolsProps extends ThreadMessageProps {
  actions: MessageActions;
}

export function MessageTools({ thread, message, actions }: ToolsProps): ReactElement {
  const ui = useUi();
  const { t } = ui;
  return (
    <span className="tools">
      {canReact(thread, message) && (
        <>
          <IconButton icon="smile" label={t.react} onClick={(event) => pickReaction(ui, event, message)} />
          {actions.reply !== undefined && whyClosed(ui, thread) === null && (
            <>
              <IconButton icon="reply" label={t.reply} onClick={() => actions.reply?.(message)} />
              <IconButton icon="thread" label={t.replyInThread} onClick={() => actions.openReplies?.(message.rootId ?? message.id)} />
            </>
          )}
        </>
      )}
      <IconButton icon="more" label={wordsOf(t).messageActions} onClick={(event) => openActions(ui, event, thread, message, actions)} />
    </span>
  );
}
