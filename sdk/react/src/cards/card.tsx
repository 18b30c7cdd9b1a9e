// The card of a stored or a private message.

import type { Card as CardContent, CardBlock } from "messenger-sdk";
import type { ClickSource, Message } from "messenger-sdk/chat";
import { Attachments } from "../message/attachments.js";
import { replaceable, type ThreadProps } from "../shared/parts.js";
import { Blocks } from "./blocks.js";
import { ClickStatus, useClicks } from "./clicks.js";

export interface CardProps extends ThreadProps {
  card: CardContent;
  /** The `on` of a `click` call. Without it, the controls are disabled. */
  source: ClickSource | undefined;
  /** The stored message. A private message has none. */
  message?: Message | undefined;
}

function attachmentsIn(block: CardBlock): (string | null | undefined)[] {
  if (block.type === "group") return block.blocks.flatMap(attachmentsIn);
  if (block.type === "context") return block.items.map(({ picture }) => picture?.attachment_id);
  return "picture" in block ? [block.picture?.attachment_id] : [];
}

export const Card = /* @__PURE__ */ replaceable("Card", function Card({ thread, card, source, message }) {
  const clicks = useClicks(thread.left || thread.channel?.archived || message?.lost ? undefined : source);
  const used = card.blocks.flatMap(attachmentsIn);
  const files = message?.files.filter(({ id }) => !used.includes(id)) ?? [];
  // The viewer finds a file by its message's key and its index, so a part of the files needs another key.
  const rest = message && (files.length === message.files.length ? message : { ...message, key: `${message.key}.rest`, files });
  return (
    <>
      <div className="bot-blocks bot-card">
        <Blocks blocks={card.blocks} message={message} clicks={clicks} />
        <ClickStatus clicks={clicks} />
      </div>
      {rest && files.length > 0 && <Attachments message={rest} />}
    </>
  );
});
