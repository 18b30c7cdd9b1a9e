// The name and icon that a bot chose for a message, and the link from a broadcast reply to its thread.
//
// Invariant: a chosen name always has the bot label, so that it cannot pass for a person's.

import type { Message } from "messenger-sdk/chat";
import { printable } from "messenger-sdk/text";
import type { ReactElement } from "react";
import { Emoji } from "../emoji/emoji.js";
import { ProfileTrigger } from "../people/name.js";
import { Face, initials } from "../shared/avatar.js";
import { useUi } from "../shared/context.js";
import { Icon } from "../shared/icons.js";
import type { ThreadMessageProps } from "../shared/parts.js";
import cards from "../strings/generated/cards.js";
import people from "../strings/generated/people.js";
import { stringsOf } from "../strings/index.js";

export function PersonaName({ message: { sender, persona } }: { message: Message }): ReactElement {
  const { t, nameOf } = useUi();
  return (
    <>
      <ProfileTrigger user={sender}>
        <bdi className="clip" title={nameOf(sender)}>
          {printable(persona?.name ?? nameOf(sender))}
        </bdi>
      </ProfileTrigger>
      <span className="bot">{stringsOf(t, people).bot}</span>
    </>
  );
}

export function PersonaAvatar({ thread, message: { sender, persona, cardPictures } }: ThreadMessageProps): ReactElement {
  const { chat, nameOf } = useUi();
  if (persona?.icon_emoji)
    return (
      <span className="avatar s bot-icon" aria-hidden="true">
        <Emoji text={persona.icon_emoji} />
      </span>
    );
  // As with attachments, a stranger's pictures are not displayed until the request is accepted.
  const copy = thread.state !== "requested" && cardPictures?.find(({ url }) => url === persona?.icon_url);
  const picture = copy ? `/v1/assets/${copy.id}` : chat.people.peek().get(sender)?.picture;
  return <Face id={sender} letters={initials(persona?.name ?? nameOf(sender))} size="s" picture={picture} />;
}

export function BroadcastLink({ onOpen }: { onOpen: () => void }): ReactElement {
  return (
    <button type="button" className="reply-count link" onClick={onOpen}>
      <Icon name="thread" size={16} />
      {stringsOf(useUi().t, cards).repliedInThread}
    </button>
  );
}
