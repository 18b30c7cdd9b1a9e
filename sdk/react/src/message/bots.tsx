// The parts of a conversation that only bots cause. Their code is loaded on demand.

import type { PrivateMessage } from "messenger-sdk/chat";
import { useMemo, type ReactElement, type ReactNode } from "react";
import type { PrivateMessageProps } from "../cards/private.js";
import { cardsChunk } from "../chunks.js";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { useLazy } from "../shared/lazy.js";
import type { ThreadMessageProps } from "../shared/parts.js";

/** The card and the stream state of a message. `fallback` is displayed if their code cannot be loaded. */
export function BotParts({ thread, message, fallback }: ThreadMessageProps & { fallback: ReactNode }): ReactElement | null {
  const cards = useLazy(cardsChunk);
  const { card, stream, id } = message;
  if (!cards) return cards === null ? <>{fallback}</> : null;
  return (
    <>
      {card && <cards.Card thread={thread} card={card} message={message} source={{ thread: thread.id, id }} />}
      {stream && <cards.StreamState thread={thread} message={message} />}
    </>
  );
}

export function PrivateRow(props: PrivateMessageProps): ReactElement | null {
  const cards = useLazy(cardsChunk);
  return cards ? <cards.PrivateMessage {...props} /> : null;
}

/** Returns the private messages of a conversation, or of the reply thread under `root`. */
export function usePrivateMessages(thread: string, root?: string): readonly PrivateMessage[] {
  const all = useStore(useUi().chat.privateMessages);
  return useMemo(() => all.filter((message) => message.thread === thread && message.rootId === root), [all, thread, root]);
}
