// What the admins of a group or channel manage: permissions, join requests, bans and channel settings.
//
// Owns: those pages and their entries in the details.
// Must not know: how the server enforces them.
// Invariant: a control displays the server's state, not the user's last choice, once its request has ended.

import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { when } from "../../i18n";
import { tt } from "../../i18n/team";
import { may, type Action, type Thread } from "messenger-sdk/chat";
import { dialogs } from "../../state/route";
import { nameOf, people, threads } from "../../state/store";
import { AdditionWarning } from "#react/security/membership";
import { Avatar } from "#react/shared/avatar";
import { ask, Dialog, openDialog } from "../shared/dialog";
import { Entry, Switch } from "../shared/entries";
import { Icon, IconButton } from "#react/shared/icons";
import { moreIcons } from "#react/shared/more-icons";
import { archiveChannel, askToArchive } from "./archive";
import { LimitsEntry } from "./limits";
import { ListEnd, perform, usePaged, useThreadChanges, type Paged } from "./loading";
import { bans, channels, joinRequests, members, type UserRecord } from "./requests";
import { listIcons } from "#react/shared/list-icons";

const ACTIONS: readonly Action[] = ["post", "add_members", "pin", "edit_details", "mention_all"];

function Rule({ thread, action }: { thread: Thread; action: Action }): JSX.Element {
  const [requested, setRequested] = useState<boolean | null>(null);
  const change = (isAllowed: boolean): void => {
    setRequested(isAllowed);
    perform(members.setRule(thread.id, action, isAllowed ? "everyone" : "admins"), () => setRequested(null));
  };
  return <Switch checked={requested ?? may(thread, undefined, action)} onChange={change}>{tt().actions[action]}</Switch>;
}

function Permissions({ id }: { id: string }): JSX.Element {
  const thread = threads.value.get(id);
  return (
    <Dialog title={tt().permissions}>
      <fieldset class="rules">
        <legend class="quiet">{tt().permissionsHint}</legend>
        {thread && ACTIONS.map((action) => <Rule key={action} thread={thread} action={action} />)}
      </fieldset>
    </Dialog>
  );
}

function UserList({ list, empty, controls }: { list: Paged<UserRecord>; empty: string; controls(user: string, name: string): ComponentChildren }): JSX.Element {
  return (
    <>
      <ul class="people">
        {list.items.map(({ user_id: user, created_at }) => {
          // Anyone can choose any display name, so the admin also needs the username.
          const username = people.value.get(user)?.username;
          return (
            <li key={user} class="person">
              <Avatar id={user} name={nameOf(user)} size="m" />
              <span class="lines">
                <bdi class="clip name">{nameOf(user)}</bdi>
                <span class="clip quiet small">{username != null && <><bdi>@{username}</bdi> · </>}{when(Date.parse(created_at))}</span>
              </span>
              {controls(user, nameOf(user))}
            </li>
          );
        })}
      </ul>
      <ListEnd list={list} empty={empty} />
    </>
  );
}

function useJoinRequests(id: string, key = ""): Paged<UserRecord> {
  const list = usePaged(() => joinRequests.list(id), key);
  useThreadChanges(id, list.reload);
  return list;
}

function JoinRequests({ id }: { id: string }): JSX.Element {
  const list = useJoinRequests(id);
  const thread = threads.value.get(id);
  const controls = (user: string, name: string): JSX.Element => (
    <>
      <IconButton icon="close" label={`${tt().decline}: ${name}`} onClick={() => perform(joinRequests.remove(id, user), list.reload)} />
      <button type="button" class="button main" aria-label={`${tt().approve}: ${name}`} onClick={() => perform(joinRequests.approve(id, user), list.reload)}>{tt().approve}</button>
    </>
  );
  return <Dialog title={tt().joinRequests}>{thread && <AdditionWarning thread={thread} />}<UserList list={list} empty={tt().noRequests} controls={controls} /></Dialog>;
}

/** Notifies an admin, above the conversation, that people are waiting to join. */
export function JoinRequestsBar({ id }: { id: string }): JSX.Element | null {
  // No frame reports the requests that end when a link is revoked in a dialog.
  const { length } = useJoinRequests(id, String(dialogs.value.length > 0)).items;
  if (length === 0) return null;
  return (
    <button type="button" class="pins waiting" onClick={() => openDialog(<JoinRequests id={id} />)}>
      <Icon name={listIcons.person} size={18} />
      <span class="grow small name">{tt().waiting(length)}</span>
      <Icon name="forward" size={16} />
    </button>
  );
}

function Bans({ id }: { id: string }): JSX.Element {
  const list = usePaged((cursor) => bans.list(id, cursor));
  useThreadChanges(id, list.reload);
  const controls = (user: string, name: string): JSX.Element => (
    <button type="button" class="button" aria-label={`${tt().unban}: ${name}`} onClick={() => perform(bans.remove(id, user), list.reload)}>{tt().unban}</button>
  );
  return (
    <Dialog title={tt().bans}>
      <p class="quiet lead">{tt().bansHint}</p>
      <UserList list={list} empty={tt().noBans} controls={controls} />
    </Dialog>
  );
}

export function Manage({ thread }: { thread: Thread }): JSX.Element {
  const { id, channel } = thread;
  const update = (change: Parameters<typeof channels.update>[1]) => (): void => perform(channels.update(id, change));
  const toPrivate = (): void => ask(tt().makePrivateAsk, tt().makePrivateHint, tt().makePrivate, update({ visibility: "private" }));
  const toPublic = (): void => ask(tt().makePublicAsk, tt().makePublicHint, tt().makePublic, update({ visibility: "public" }));
  const archive = (): void => askToArchive(channel?.default === true, () => perform(archiveChannel(id, channel?.default === true)));
  return (
    <section>
      <h3 class="part">{channel ? tt().manageChannel : tt().manageGroup}</h3>
      <ul class="entries">
        {!channel?.archived && <Entry icon={moreIcons.settings} label={tt().permissions} open={() => openDialog(<Permissions id={id} />)} />}
        {!channel?.archived && <LimitsEntry thread={thread} />}
        <Entry icon={listIcons.person} label={tt().joinRequests} open={() => openDialog(<JoinRequests id={id} />)} />
        <Entry icon="block" label={tt().bans} open={() => openDialog(<Bans id={id} />)} />
        {channel && <Entry icon="eye" label={channel.public ? tt().makePrivate : tt().makePublic} open={channel.public ? toPrivate : toPublic} />}
        {channel && <Entry icon={listIcons.person} label={channel.hidesMembers ? tt().showMembers : tt().hideMembers} open={update({ hide_members: !channel.hidesMembers })} />}
        {channel && <Entry icon={listIcons.archive} label={channel.archived ? tt().reopen : tt().archive} open={channel.archived ? update({ archived: false }) : archive} />}
      </ul>
    </section>
  );
}
