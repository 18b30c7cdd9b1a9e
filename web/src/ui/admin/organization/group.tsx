// Manages one user group in a dialog: its names, role, channels and members.
//
// Invariant: what a directory manages is displayed but cannot be edited.

import { NameMarks } from "#react/people/name";
import { Avatar, Face } from "#react/shared/avatar";
import { Icon, IconButton } from "#react/shared/icons";
import { moreIcons } from "#react/shared/more-icons";
import type { UserGroup } from "messenger-sdk";
import type { ServerRole } from "messenger-sdk/team";
import type { JSX } from "preact";
import { t } from "../../../i18n";
import { tlabel } from "../../../i18n/labels";
import { ta } from "../../../i18n/admin";
import { td } from "../../../i18n/dialogs";
import { to } from "../../../i18n/organization";
import { tt } from "../../../i18n/team";
import { nameOf } from "../../../state/store";
import { ask, closeDialog, closeDialogs, Dialog, openDialog } from "../../shared/dialog";
import { Entry } from "../../shared/entries";
import { typed, useForm, Wrong, type Form } from "../../shared/form";
import { ListEnd, Progress, usePaged, useValue } from "../../team/loading";
import { act, loadNames, Select } from "../parts";
import { chooseAccounts, chooseChannels, type Chosen } from "./choosers";
import { groups } from "./parts";

/** The members that one request can add, and the channels that are attached in one step. */
const MEMBERS_AT_ONCE = 1000;
const CHANNELS_AT_ONCE = 20;

interface Props {
  group: UserGroup;
  onChange(): void;
}

export const handleOf = (data: FormData): string => typed(data, "handle").trim().replace(/^@/, "");
const isManaged = (group: UserGroup | undefined): boolean => group !== undefined && group.source !== "manual";

export function GroupBadges({ group }: { group: UserGroup }): JSX.Element {
  return (
    <span class="badges">
      {group.role && <span class="badge">{ta().roles[group.role]}</span>}
      {isManaged(group) && <span class="badge">{group.source.toUpperCase()}</span>}
    </span>
  );
}

/** Without `group`, the fields are those of a new group, whose handle is optional. */
export function NameFields({ form, group }: { form: Form; group?: UserGroup }): JSX.Element {
  const name = { defaultValue: group?.name ?? "", readOnly: isManaged(group), ...form.mark("name") };
  const handle = { defaultValue: group?.handle ?? "", required: group !== undefined, ...form.mark("handle") };
  return (
    <>
      <label class="field">
        <span>{td().groupName}</span>
        <input class="input" name="name" dir="auto" required pattern=".*\S.*" maxLength={256} autocomplete="off" {...name} />
      </label>
      <label class="field">
        <span>{to().handle}</span>
        <input class="input" name="handle" maxLength={33} autocomplete="off" autocapitalize="none" spellcheck={false} {...handle} />
        <span class="hint">
          {to().handleHint} {group === undefined && to().handleDerived}
        </span>
      </label>
    </>
  );
}

function Rename({ group, onChange }: Props): JSX.Element {
  const form = useForm(async (data) => {
    const own = { name: typed(data, "name").trim(), description: typed(data, "description").trim() || null };
    await groups.update(group.id, { handle: handleOf(data), ...(!isManaged(group) && own) });
    closeDialog();
    onChange();
  }, ta().errors);
  const footer = (
    <button class="button main" form="user-group" disabled={form.busy}>
      {t().save}
    </button>
  );
  const description = { defaultValue: group.description ?? "", readOnly: isManaged(group), ...form.mark("description") };
  return (
    <Dialog title={t().edit} footer={footer}>
      <form id="user-group" class="stack" onSubmit={form.submit}>
        <NameFields form={form} group={group} />
        <label class="field">
          <span>{tt().optionalDescription}</span>
          <textarea class="input" name="description" dir="auto" rows={2} maxLength={1024} {...description} />
        </label>
        <Wrong form={form} />
      </form>
    </Dialog>
  );
}

function Role({ group, onChange }: Props): JSX.Element {
  const save = (role: ServerRole): void => act(groups.update(group.id, { role: role === "user" ? null : role }), onChange);
  const choose = (role: ServerRole): void => {
    if (role !== "admin") return save(role);
    ask(to().groupAdminAsk(group.name), `${ta().makeAdminHint} ${to().groupAdminHint}`, ta().makeAdmin, () => save(role));
    // Redraws the menu with the stored role, in case the question is cancelled.
    onChange();
  };
  const options = [
    ["user", ta().none],
    ["moderator", ta().roles.moderator],
    ["admin", ta().roles.admin],
  ] as const;
  return <Select<ServerRole> label={to().groupRole} value={group.role ?? "user"} options={options} onChange={choose} />;
}

function AddRow({ label, onClick }: { label: string; onClick(): void }): JSX.Element {
  return (
    <li>
      <button type="button" class="person" onClick={onClick}>
        <span class="avatar m h0">
          <Icon name={moreIcons.plus} />
        </span>
        <span class="grow name">{label}</span>
      </button>
    </li>
  );
}

function Channels({ group, onChange }: Props): JSX.Element {
  const { id, channels = [] } = group;
  const attach = async (chosen: readonly Chosen[]): Promise<void> => {
    for (const channel of chosen) await groups.setChannel(id, channel.id, true);
  };
  const without = channels.map(({ thread_id }) => thread_id);
  const choose = (): void => chooseChannels({ most: CHANNELS_AT_ONCE, without, onAdd: (chosen) => act(attach(chosen), onChange) });
  return (
    <section>
      <h3 class="part">{tlabel().channels}</h3>
      <p class="quiet small">{to().groupChannelsHint}</p>
      <ul class="people" aria-label={tlabel().channels}>
        <AddRow label={to().addChannels} onClick={choose} />
        {channels.map(({ thread_id: channel, title, skipped_full: skipped }) => {
          const name = title ?? channel;
          const set = (isAttached: boolean) => (): void => act(groups.setChannel(id, channel, isAttached), onChange);
          return (
            <li key={channel} class="person">
              <Face id={channel} letters="" size="m" isChannel />
              <span class="lines">
                <bdi class="clip name">{name}</bdi>
                {skipped > 0 && (
                  <span class="danger small">
                    {to().notJoined(skipped)}{" "}
                    <button type="button" class="link" onClick={set(true)}>
                      {t().retry}
                    </button>
                  </span>
                )}
              </span>
              <IconButton
                icon="close"
                label={`${tlabel().remove}: ${name}`}
                onClick={() => ask(to().removeAsk(name), to().detachHint, tlabel().remove, set(false))}
              />
            </li>
          );
        })}
      </ul>
    </section>
  );
}

function Members({ group, onChange }: Props): JSX.Element {
  const list = usePaged(async (cursor) => {
    const page = await groups.members(group.id, cursor);
    loadNames(page.items);
    return page;
  });
  const change = (users: { add?: string[]; remove?: string[] }): void =>
    act(groups.changeMembers(group.id, users), () => {
      list.reload();
      onChange();
    });
  const choose = (): void =>
    chooseAccounts({ most: MEMBERS_AT_ONCE, without: list.items, onAdd: (chosen) => change({ add: chosen.map(({ id }) => id) }) });
  const remove = (user: string): void =>
    ask(to().removeAsk(nameOf(user)), to().leaveHint, tlabel().remove, () => change({ remove: [user] }));
  return (
    <section>
      <h3 class="part">{ta().members(group.member_count)}</h3>
      <ul class="people" aria-label={to().members}>
        {!isManaged(group) && <AddRow label={td().addPeople} onClick={choose} />}
        {list.items.map((user) => (
          <li key={user} class="person">
            <Avatar id={user} name={nameOf(user)} size="m" />
            <span class="named grow">
              <bdi class="clip name">{nameOf(user)}</bdi>
              <NameMarks user={user} />
            </span>
            {!isManaged(group) && <IconButton icon="close" label={`${tlabel().remove}: ${nameOf(user)}`} onClick={() => remove(user)} />}
          </li>
        ))}
      </ul>
      <ListEnd list={list} empty={to().noMembers} />
    </section>
  );
}

/** `listed` is displayed until the current state has loaded. */
export function GroupDialog({ listed, onChange }: { listed: UserGroup; onChange(): void }): JSX.Element {
  const loaded = useValue(() => groups.get(listed.id));
  const group = loaded.value ?? listed;
  const changed = (): void => {
    loaded.reload();
    onChange();
  };
  const remove = (): void => act(groups.delete(group.id).then(closeDialogs), onChange);
  const deleteHint = isManaged(group) ? `${to().deleteGroupHint} ${to().deleteManagedHint}` : to().deleteGroupHint;
  return (
    <Dialog title={group.name}>
      <div class="stack admin-dialog">
        {loaded.error !== null && <Progress of={loaded} />}
        <p class="row">
          <bdi class="clip quiet">@{group.handle}</bdi>
          <GroupBadges group={group} />
        </p>
        {group.description && <p dir="auto">{group.description}</p>}
        {isManaged(group) && (
          <p class="offer inside small">
            <Icon name="lock" />
            <span class="grow">{to().managedGroup(group.source.toUpperCase())}</span>
          </p>
        )}
        <Role group={group} onChange={changed} />
        <ul class="entries">
          <Entry icon="edit" label={t().edit} open={() => openDialog(<Rename group={group} onChange={changed} />)} />
          <Entry
            icon={moreIcons.trash}
            danger
            label={to().deleteGroup}
            open={() => ask(ta().deleteAsk(group.name), deleteHint, to().deleteGroup, remove)}
          />
        </ul>
        <Channels group={group} onChange={changed} />
        <Members group={group} onChange={changed} />
      </div>
    </Dialog>
  );
}
