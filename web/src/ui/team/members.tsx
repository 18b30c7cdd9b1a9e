// The members of a group or channel, and what admins can do with them.
//
// Owns: the member list, its menus, and adding people.
// Must not know: how a thread's state is stored.
// Invariant: a channel's members are requested a page at a time, because `thread.members` holds only a few of them.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { t } from "../../i18n";
import { tlabel } from "../../i18n/labels";
import { td } from "../../i18n/dialogs";
import { tt } from "../../i18n/team";
import { may, statusOf, type Member, type Thread } from "messenger-sdk/chat";
import { call, chat, connection, isGuest, me, nameOf, people } from "../../state/store";
import { fit } from "messenger-sdk/text";
import { writeTo } from "../chat-list/write-to";
import { Verify } from "../details/verify";
import { AuthorName } from "#react/people/name";
import { mustContinue, useOpenContinuation } from "#react/security/continuation";
import { CannotSign, MembershipStatus, UnverifiedLabel, useMembership } from "#react/security/membership";
import membershipStrings from "#react/strings/generated/membership";
import { stringsOf } from "#react/strings/index";
import { Avatar } from "#react/shared/avatar";
import { ask, closeDialog, Dialog, openDialog, openMenu, type MenuItem } from "../shared/dialog";
import { Switch } from "../shared/entries";
import { useForm, Wrong } from "../shared/form";
import { Icon, IconButton } from "#react/shared/icons";
import { moreIcons } from "#react/shared/more-icons";
import { PeoplePicker } from "../shared/people-picker";
import { InviteLinks } from "./invite-links";
import { ListEnd, perform, usePaged, useSettled, useThreadChanges } from "./loading";
import { bans, members, type Page } from "./requests";
import { listIcons } from "#react/shared/list-icons";

/** A longer list has a search field. */
const MANY = 15;
const collator = new Intl.Collator();

/** A guest cannot manage a thread, even with the admin role from when they were a member. */
export function isAdminOf(thread: Thread): boolean {
  return thread.group && !thread.left && !isGuest.value && thread.members.some(({ id, admin }) => admin && id === me.value?.id);
}

function menuOf(thread: Thread, { id: user, admin }: Member, onChange: () => void): (MenuItem | null)[] {
  const name = nameOf(user);
  const setAdmin = (isAdmin: boolean) => (): void => perform(members.setAdmin(thread.id, user, isAdmin), onChange);
  if (user === me.value?.id) return [{ icon: moreIcons.minus, label: tt().stepDown, run: () => ask(tt().stepDownAsk, tt().stepDownHint, tt().stepDown, setAdmin(false)) }];
  const items: (MenuItem | null)[] = [{ icon: listIcons.compose, label: t().writeTo(name), run: () => void writeTo(user) }];
  if (!thread.readable) items.push({ icon: moreIcons.shield, label: td().verify, run: () => openDialog(<Verify user={user} />) });
  if (!isAdminOf(thread)) return items;
  const remove = (): void => perform(call("removeMember", { thread: thread.id, user }), onChange);
  const question = thread.channel ? tt().removeAsk(name) : td().removeAsk(name);
  return [
    ...items,
    { icon: admin ? moreIcons.minus : "star", label: admin ? tt().dismissAdmin : tt().makeAdmin, run: setAdmin(!admin) },
    null,
    { icon: "leave", label: tlabel().remove, danger: true, run: () => ask(question, thread.channel?.public ? tt().removePublicHint : "", tlabel().remove, remove) },
    { icon: "block", label: tt().ban, danger: true, run: () => ask(tt().banAsk(name), tt().banHint, tt().ban, () => perform(bans.add(thread.id, user), onChange)) },
  ];
}

function MemberRow({ thread, member, isUnverified, onChange }: { thread: Thread; member: Member; isUnverified?: boolean; onChange(): void }): JSX.Element {
  const isOwn = member.id === me.value?.id;
  const name = nameOf(member.id);
  const about = statusOf(people.value.get(member.id))?.text;
  return (
    <li class="person">
      <Avatar id={member.id} name={name} size="m" here={!isOwn && !thread.channel} />
      <span class="lines">
        <span class="named"><span class="named name"><AuthorName user={member.id} /></span>{isOwn && <span class="quiet"> · {t().you}</span>}</span>
        {about && <bdi class="clip quiet small">{about}</bdi>}
      </span>
      {isUnverified && <UnverifiedLabel />}
      {member.admin && <span class="badge">{td().admin}</span>}
      {(!isOwn || isAdminOf(thread)) && <IconButton icon="more" label={`${tlabel().more}: ${name}`} onClick={(event) => openMenu(event, menuOf(thread, member, onChange))} />}
    </li>
  );
}

function GroupMembers({ thread, query }: { thread: Thread; query: string }): JSX.Element {
  const rank = ({ id, admin }: Member): number => (id === me.value?.id ? 2 : Number(admin));
  const found = thread.members.map((member) => ({ member, name: nameOf(member.id), fit: fit(nameOf(member.id), query) })).filter(({ fit }) => fit > 0);
  found.sort((a, b) => b.fit - a.fit || rank(b.member) - rank(a.member) || collator.compare(a.name, b.name));
  const membership = useMembership(thread, true);
  const unverified = membership?.unverified ?? [];
  return (
    <>
      <ul class="people">{found.map(({ member }) => <MemberRow key={member.id} thread={thread} member={member} isUnverified={unverified.includes(member.id)} onChange={() => undefined} />)}</ul>
      {membership && <MembershipStatus thread={thread} membership={membership} />}
    </>
  );
}

/** The server cannot search a channel's members by name, so this searches all users and keeps the members among them. */
async function findMembers(thread: string, query: string): Promise<Page<Member>> {
  const found = (await call("findPeople", { query })).map(({ id }) => id);
  const own = me.peek();
  return members.list(thread, null, own !== null && fit(own.name, query) > 0 ? [own.id, ...found] : found);
}

function ChannelMembers({ thread, query }: { thread: Thread; query: string }): JSX.Element {
  const text = useSettled(query.trim());
  const list = usePaged((cursor) => (text === "" ? members.list(thread.id, cursor) : findMembers(thread.id, text)), text);
  useThreadChanges(thread.id, list.reload);
  // A member whose role changes between two pages is in both.
  const unique = [...new Map(list.items.map((member) => [member.id, member])).values()];
  return (
    <>
      <ul class="people">{unique.map((member) => <MemberRow key={member.id} thread={thread} member={member} onChange={list.reload} />)}</ul>
      <ListEnd list={list} empty={tlabel().nothingFound(text)} />
    </>
  );
}

function AddPeople({ thread }: { thread: Thread }): JSX.Element {
  const membership = useMembership(thread);
  const open = useOpenContinuation(thread.id);
  const continues = thread.continuedIn !== undefined || mustContinue(thread, membership, me.value?.id);
  // Until the check has finished, it is unknown whether the new members would be unverified.
  const isChecking = !thread.readable && connection.value === "online" && membership === undefined && chat.value.keyStoreError.value === null;
  const [chosen, setChosen] = useState<readonly string[]>([]);
  const [history, setHistory] = useState(false);
  const form = useForm(() => Promise.resolve(), { ...tt().errors, banned: tt().cannotAddBanned });
  const add = async (): Promise<void> => {
    const target = continues ? await call("continueGroup", { thread: thread.id }) : { thread: thread.id };
    await call("addMembers", { ...target, users: [...chosen], history });
    if (continues) await open(target.thread);
    else closeDialog();
  };
  return (
    <Dialog title={td().addPeople} footer={<button type="button" class="button main" disabled={form.busy || isChecking || chosen.length === 0} onClick={() => form.run(add)}>{continues ? stringsOf(t(), membershipStrings).continueAndAdd : tlabel().add}</button>}>
      <div class="stack">
        {membership && <CannotSign thread={thread} membership={membership} hasAction={!continues} />}
        <Wrong form={form} />
        {thread.readable && !thread.channel && <Switch checked={history} onChange={setHistory}>{tt().shareHistory}</Switch>}
        <PeoplePicker chosen={chosen} without={thread.members.map(({ id }) => id)} onPick={({ id }) => setChosen(chosen.includes(id) ? chosen.filter((other) => other !== id) : [...chosen, id])} />
      </div>
    </Dialog>
  );
}

export function Members({ thread }: { thread: Thread }): JSX.Element {
  const [query, setQuery] = useState("");
  const count = thread.channel?.count ?? thread.members.length;
  return (
    <section class="members">
      <h3 class="part">{t().members(count)}</h3>
      {(count > MANY || query !== "") && (
        <label class="search">
          <Icon name={listIcons.search} size={18} />
          <input type="search" placeholder={td().findMember} aria-label={td().findMember} value={query} onInput={(event) => setQuery(event.currentTarget.value)} />
        </label>
      )}
      {!thread.left && !isGuest.value && may(thread, me.value?.id, "add_members") && query.trim() === "" && (
        <ul class="people">
          <li>
            <button type="button" class="person" onClick={() => openDialog(<AddPeople thread={thread} />)}>
              <span class="avatar m h0"><Icon name={moreIcons.plus} /></span>
              <span class="grow name">{td().addPeople}</span>
            </button>
          </li>
          <li>
            <button type="button" class="person" onClick={() => openDialog(<InviteLinks thread={thread} />)}>
              <span class="avatar m h0"><Icon name={moreIcons.link} /></span>
              <span class="grow name">{tt().inviteLinks}</span>
            </button>
          </li>
        </ul>
      )}
      {thread.channel ? <ChannelMembers thread={thread} query={query} /> : <GroupMembers thread={thread} query={query} />}
    </section>
  );
}
