// Invites people to create an account, by link or by email, and lists the invitations.
//
// Invariant: a code is displayed once and is not stored. It is in the fragment of the link, which browsers do not send to servers.

import { joinLink, type AccountInvite, type AdminOverview, type ServerRole } from "messenger-sdk/team";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { duration } from "../../i18n";
import { ta } from "../../i18n/admin";
import { to } from "../../i18n/organization";
import { nameOf, say } from "../../state/store";
import { ask } from "../shared/dialog";
import { typed, useForm, Wrong } from "../shared/form";
import { IconButton } from "#react/shared/icons";
import { moreIcons } from "#react/shared/more-icons";
import { ListEnd, usePaged } from "../team/loading";
import { MailProgress } from "./mail";
import { ChannelsField, type Chosen } from "./organization/choosers";
import { expiryOf, LastDay } from "./organization/parts";
import { act, admin, Chips, dateOf, DAY, loadNames, roleOptions, Secret, Select } from "./parts";
import { People } from "./start/people";

const LIFETIMES = [3600, DAY, 7 * DAY, 30 * DAY, 90 * DAY];
const USE_LIMITS = [1, 5, 10, 25, 100, 1000];
const GUEST_THREADS_MAX = 20;
/** The time between two reloads while an email is waiting. */
const RELOAD_MS = 5_000;

type Created = AccountInvite & { code: string };

function NewInvite({ canMail, onCreated }: { canMail: boolean; onCreated(invite: Created): void }): JSX.Element {
  const [method, setMethod] = useState<"link" | "mail">("link");
  const [seconds, setSeconds] = useState(7 * DAY);
  const [uses, setUses] = useState(10);
  const [role, setRole] = useState<ServerRole | "guest">("user");
  const [channels, setChannels] = useState<readonly Chosen[]>([]);
  const [email, setEmail] = useState("");
  const byMail = canMail && method === "mail";
  const isGuest = role === "guest";
  const isSingle = byMail || (role !== "user" && !isGuest);
  const roles = [["guest", to().guest] as const, ...roleOptions()];
  const form = useForm(async (data) => {
    const mail = byMail && { email: typed(data, "email").trim(), origin: location.origin };
    const access = isGuest ? { guest: { thread_ids: channels.map(({ id }) => id), expires_at: expiryOf(data) } } : { role };
    onCreated(await admin.createInvite({ expires_in_seconds: seconds, max_uses: isSingle ? 1 : uses, ...access, ...mail }));
    setEmail("");
  }, ta().errors);
  return (
    <form class="stack admin-card" onSubmit={form.submit}>
      {canMail && <Chips label={ta().method} value={method} options={{ link: ta().byLink, mail: ta().byMail }} onChange={setMethod} />}
      <p class="quiet small">{byMail ? ta().mailHint : ta().linkHint}</p>
      {byMail && (
        <label class="field">
          <span>{ta().email}</span>
          <input class="input" type="email" name="email" required maxLength={254} autocomplete="off" value={email} onInput={(event) => setEmail(event.currentTarget.value)} {...form.mark("email")} />
        </label>
      )}
      <div class="admin-fields">
        <Select label={ta().expiresAfter} value={seconds} options={LIFETIMES.map((value) => [value, duration(value)] as const)} onChange={setSeconds} />
        <Select<ServerRole | "guest"> label={ta().role} value={role} options={roles} onChange={setRole} />
        {!byMail && <Select label={ta().useLimit} value={isSingle ? 1 : uses} options={(isSingle ? [1] : USE_LIMITS).map((value) => [value, ta().people(value)] as const)} onChange={setUses} />}
      </div>
      {isGuest && (
        <>
          <p class="quiet small">{to().guestHint}</p>
          <ChannelsField chosen={channels} most={GUEST_THREADS_MAX} onChange={setChannels} />
          <LastDay />
        </>
      )}
      <Wrong form={form} />
      <button class="button main" disabled={form.busy || (isGuest && channels.length === 0)}>{byMail ? ta().sendMail : ta().createLink}</button>
    </form>
  );
}

export function Invites({ overview }: { overview: AdminOverview }): JSX.Element {
  const [created, setCreated] = useState<Created | null>(null);
  const [hasUnclaimed, setUnclaimed] = useState(false);
  // The sign-up form reads this parameter.
  const linkOf = ({ code }: Created): string => joinLink(location.origin, code).replace("#", hasUnclaimed ? "?imported#" : "#");
  const list = usePaged(async (cursor) => {
    const page = await admin.invites(cursor);
    loadNames(page.items.map(({ created_by }) => created_by));
    return page;
  });
  const isMailing = list.items.some(({ active, mail }) => active && (mail?.status === "queued" || mail?.status === "retrying"));
  useEffect(() => {
    if (!isMailing) return undefined;
    const timer = setInterval(list.reload, RELOAD_MS);
    return () => clearInterval(timer);
  }, [isMailing]);
  const show = (invite: Created): void => {
    if (invite.email === null) setCreated(invite);
    else say(ta().mailQueued(invite.email));
    list.reload();
  };
  const revoke = async (invite: AccountInvite): Promise<void> => {
    await admin.revokeInvite(invite);
    setCreated((shown) => (shown?.id === invite.id ? null : shown));
  };
  return (
    <>
      <People canMail={overview.sends_mail} onUnclaimed={setUnclaimed} />
      <NewInvite canMail={overview.sends_mail} onCreated={show} />
      {created !== null && <Secret label={ta().link} value={linkOf(created)} hint={ta().shownOnce} />}
      <h3 class="part">{ta().existingInvites}</h3>
      <ul class="people" aria-label={ta().existingInvites}>
        {list.items.toSorted((a, b) => b.created_at.localeCompare(a.created_at)).map((invite) => {
          const origin = ta().by(nameOf(invite.created_by), dateOf(invite.created_at));
          return (
            <li key={invite.id} class="person">
              <span class="lines">
                <bdi class="clip name">{invite.email ?? ta().aLink}</bdi>
                <span class="quiet small">{ta().used(invite.uses, invite.max_uses)} · {ta().expires(dateOf(invite.expires_at))}</span>
                {invite.guest && (
                  <span class="quiet small">
                    {to().channelCount(invite.guest.thread_ids.length)}{invite.guest.expires_at && ` · ${to().accessUntil(dateOf(invite.guest.expires_at))}`}
                  </span>
                )}
                <MailProgress of={invite.mail} />
                <bdi class="clip quiet small">{origin}</bdi>
              </span>
              <span class="badges">
                {invite.role !== "user" && <span class="badge">{ta().roles[invite.role]}</span>}
                {invite.guest && <span class="badge">{to().guest}</span>}
                {!invite.active && <span class="badge">{ta().inactive}</span>}
              </span>
              <IconButton icon={moreIcons.trash} label={`${ta().revoke}: ${invite.email ?? origin}`} onClick={() => ask(ta().revokeInviteAsk, ta().revokeInviteHint, ta().revoke, () => act(revoke(invite), list.reload))} />
            </li>
          );
        })}
      </ul>
      <ListEnd list={list} empty={ta().noInvites} />
    </>
  );
}
