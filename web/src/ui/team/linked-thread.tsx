// The page for a link to a conversation that the user is not in.
//
// Owns: looking the conversation up, and the offer to join a public channel.
// Invariants: opening a link never joins; the address is unchanged, so the linked message opens after the user has joined.

import { Face } from "#react/shared/avatar";
import { Icon } from "#react/shared/icons";
import { failureOf } from "messenger-sdk/chat";
import type { JSX } from "preact";
import { t, translated } from "../../i18n";
import links from "../../i18n/generated/links";
import { tt } from "../../i18n/team";
import { back, route } from "../../state/route";
import { call, connection, isGuest } from "../../state/store";
import { useForm, Wrong } from "../shared/form";
import { PreviewedMessage } from "./channels";
import { Progress, useValue } from "./loading";
import { channels, type ChannelEntry } from "./requests";

const tl = translated(links);

/** The server does not reveal whether a private conversation exists. */
function unlessInaccessible(error: unknown): null {
  if (["not_found", "not_a_member", "forbidden", "invalid_request"].includes(failureOf(error).code)) return null;
  throw error;
}

/** Returns the public channel, or null if the user has no access. If the user is a member, the conversation replaces this page. */
async function lookUp(id: string): Promise<ChannelEntry | null> {
  await call("syncThread", { thread: id }).catch(unlessInaccessible);
  return isGuest.peek() ? null : channels.get(id).catch(unlessInaccessible);
}

function Offer({ channel }: { channel: ChannelEntry }): JSX.Element {
  const { id, title, description, archived } = channel;
  const linked = "message" in route.value ? route.value.message : undefined;
  const context = useValue(async () => (linked ? channels.leadingTo(id, linked) : null), linked);
  const latest = useValue(() => channels.preview(id)).value;
  const messages = context.value ?? latest ?? [];
  const form = useForm(async () => void (await channels.join(id)), tt().errors);
  const isMissing = linked !== undefined && !context.isLoading && !messages.some((message) => message.id === linked);
  return (
    <form class="stack" onSubmit={form.submit}>
      <div class="portrait">
        <Face id={id} letters="" size="l" picture={channel.picture} isChannel />
        <h2>
          <bdi>{title}</bdi>
        </h2>
        <span class="quiet small">{t().members(channel.member_count)}</span>
        {description !== null && <p dir="auto">{description}</p>}
      </div>
      {messages.length > 0 && (
        <div class="channel-preview" role="region" aria-label={context.value ? (title ?? "") : tt().latestMessages} tabIndex={0}>
          <ol>
            {messages.map((message) => (
              <PreviewedMessage key={message.id} message={message} isCurrent={message.id === linked} />
            ))}
          </ol>
        </div>
      )}
      {isMissing ? <p>{archived ? tl().archivedChannel : tl().joinToSee}</p> : archived && <p>{tt().archivedHint}</p>}
      <Wrong form={form} />
      {!archived && (
        <button class="button main" disabled={form.busy}>
          {tt().joinChannel}
        </button>
      )}
    </form>
  );
}

export function LinkedThread({ id }: { id: string }): JSX.Element {
  const channel = useValue(() => lookUp(id), String(connection.value === "online"));
  return (
    <section class="invitation" aria-label={tl().linkedConversation}>
      <div class="card stack">
        {channel.value && <Offer key={channel.value.id} channel={channel.value} />}
        {channel.value === null && (
          <p class="offer inside caution" role="alert">
            <Icon name="alert" />
            <span class="grow">{t().threadUnavailable}</span>
          </p>
        )}
        <Progress of={channel} />
        <button type="button" class="button" onClick={back}>
          {t().close}
        </button>
      </div>
    </section>
  );
}
