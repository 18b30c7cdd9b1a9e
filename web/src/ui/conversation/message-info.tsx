// Who received, read and reacted to a message, and when.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { Message, ReactionInfo, RecipientInfo } from "messenger-sdk/chat";
import { t, when } from "../../i18n";
import { td } from "../../i18n/dialogs";
import { authorOf, call, explain, nameOf } from "../../state/store";
import { Avatar } from "#react/shared/avatar";
import { Dialog } from "../shared/dialog";
import { Emoji } from "#react/emoji/emoji";

function Reactions({ message }: { message: Message }): JSX.Element {
  // The device knows who reacted, and the server adds the times.
  const [reactions, setReactions] = useState<readonly ReactionInfo[]>(() => message.reactions.flatMap(({ emoji, by }) => by.map((user) => ({ emoji, user, at: null }))));
  useEffect(() => void call("reactions", { id: message.id }).then(setReactions, () => undefined), [message.id]);
  return (
    <section>
      <h3 class="part">{td().reactions} <span class="quiet">{reactions.length}</span></h3>
      <ul class="people" aria-label={td().reactions}>
        {reactions.map(({ emoji, user, at }) => (
          <li key={`${user} ${emoji}`} class="person">
            <Avatar id={user} name={nameOf(user)} size="s" />
            <bdi class="grow clip">{nameOf(user)}</bdi>
            <span><Emoji text={emoji} /></span>
            {at !== null && <time class="quiet small" dateTime={new Date(at).toISOString()}>{when(at)}</time>}
          </li>
        ))}
      </ul>
    </section>
  );
}

export function MessageInfo({ message }: { message: Message }): JSX.Element {
  const [recipients, setRecipients] = useState<readonly RecipientInfo[] | null>(null);
  const [wrong, setWrong] = useState("");
  useEffect(() => {
    call("recipients", { thread: message.thread, id: message.id }).then(setRecipients, (error: unknown) => setWrong(explain(error)));
  }, [message.id]);
  const groups: [RecipientInfo["state"], string][] = [["read", td().readBy], ["delivered", td().deliveredTo], ["sent", td().sentTo], ["failed", td().failedFor]];
  return (
    <Dialog title={td().messageInfo}>
      <p class="quiet small">{authorOf(message)}{(message.system ?? message.webhook) && ` · ${nameOf(message.sender)}`} · {when(message.at)}{message.edited !== null && ` · ${t().edited} ${when(message.edited)}`}</p>
      {wrong !== "" && <p class="wrong" role="alert">{wrong}</p>}
      {recipients === null && wrong === "" && <p class="quiet">{t().loading}</p>}
      {message.reactions.length > 0 && <Reactions message={message} />}
      {groups.map(([state, title]) => {
        const list = recipients?.filter((recipient) => recipient.state === state) ?? [];
        if (list.length === 0) return null;
        return (
          <section key={state}>
            <h3 class="part">{title} <span class="quiet">{list.length}</span></h3>
            <ul class="people">
              {list.map((recipient) => (
                <li key={recipient.user} class="person">
                  <Avatar id={recipient.user} name={nameOf(recipient.user)} size="s" />
                  <bdi class="grow clip">{nameOf(recipient.user)}</bdi>
                  {recipient.at !== null && <time class="quiet small">{when(recipient.at)}</time>}
                </li>
              ))}
            </ul>
          </section>
        );
      })}
    </Dialog>
  );
}
