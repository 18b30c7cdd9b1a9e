// Chooses accounts or channels from everything on the server, including those that are hidden from ordinary searches.

import { Avatar, Face } from "#react/shared/avatar";
import { Icon } from "#react/shared/icons";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { t } from "../../../i18n";
import { tlabel } from "../../../i18n/labels";
import { ta } from "../../../i18n/admin";
import { td } from "../../../i18n/dialogs";
import { to } from "../../../i18n/organization";
import { closeDialog, Dialog, openDialog } from "../../shared/dialog";
import { ListEnd, usePaged, useSettled } from "../../team/loading";
import type { Page } from "../../team/requests";
import { accountName, admin, SearchField } from "../parts";

export interface Chosen {
  id: string;
  name: string;
}

interface Option extends Chosen {
  about: string;
  badges: (string | false)[];
}

interface Source {
  isChannel: boolean;
  load(q: string, cursor: string | null): Promise<Page<Option>>;
}

const ACCOUNTS: Source = {
  isChannel: false,
  async load(q, cursor) {
    const { items, next } = await admin.users({ q: q.replace(/^@/, "") }, cursor);
    const options = items.map((account) => ({
      id: account.user_id,
      name: accountName(account),
      about: [account.username && `@${account.username}`, account.email].filter(Boolean).join(" · "),
      badges: [account.is_guest === true && to().guest, typeof account.deactivated_at === "string" && to().deactivated],
    }));
    return { items: options, next };
  },
};

function channelSource(withArchived: boolean): Source {
  return {
    isChannel: true,
    async load(q, cursor) {
      const { items, next } = await admin.channels(q, cursor);
      const options = items
        .filter(({ archived }) => withArchived || !archived)
        .map(({ id, title, member_count, visibility, archived }) => ({
          id,
          name: title,
          about: ta().members(member_count),
          badges: [visibility === "private" && ta().private, archived && ta().archived],
        }));
      return { items: options, next };
    },
  };
}

interface ChooserProps {
  title: string;
  source: Source;
  most: number;
  /** The ids that are not offered, because they were added before. */
  without: readonly string[];
  onAdd(chosen: readonly Chosen[]): void;
}

function Chooser({ title, source, most, without, onAdd }: ChooserProps): JSX.Element {
  const [text, setText] = useState("");
  const [chosen, setChosen] = useState<readonly Chosen[]>([]);
  const q = useSettled(text.trim());
  const list = usePaged((cursor) => source.load(q, cursor), q);
  const { isChannel } = source;
  const add = (): void => {
    closeDialog();
    onAdd(chosen);
  };
  const footer = (
    <>
      <span class="grow quiet small" role="status">
        {chosen.length < most ? to().chosen(chosen.length) : to().chosenAll(most)}
      </span>
      <button type="button" class="button main" disabled={chosen.length === 0} onClick={add}>
        {tlabel().add}
      </button>
    </>
  );
  return (
    <Dialog title={title} footer={footer}>
      <div class="picker directory">
        <SearchField label={isChannel ? ta().findChannel : ta().findUser} value={text} onInput={setText} />
        <ul class="people">
          {list.items
            .filter(({ id }) => !without.includes(id))
            .map(({ id, name, about, badges }) => {
              const others = chosen.filter((other) => other.id !== id);
              const isChosen = others.length < chosen.length;
              return (
                <li key={id}>
                  <button
                    type="button"
                    class="person"
                    role="checkbox"
                    aria-checked={isChosen}
                    disabled={others.length >= most}
                    onClick={() => setChosen(isChosen ? others : [...others, { id, name }])}
                  >
                    {isChannel ? <Face id={id} letters="" size="m" isChannel /> : <Avatar id={id} name={name} size="m" />}
                    <span class="lines">
                      <bdi class="clip name">{name}</bdi>
                      <bdi class="clip quiet small">{about}</bdi>
                    </span>
                    <span class="badges">
                      {badges.map(
                        (badge) =>
                          badge && (
                            <span key={badge} class="badge">
                              {badge}
                            </span>
                          ),
                      )}
                    </span>
                    {isChosen && <Icon name="check" />}
                  </button>
                </li>
              );
            })}
        </ul>
        <ListEnd list={list} empty={isChannel ? ta().noChannels : ta().noUsers} />
      </div>
    </Dialog>
  );
}

type Choice = Pick<ChooserProps, "most" | "without" | "onAdd">;

export function chooseAccounts(choice: Choice): void {
  openDialog(<Chooser title={td().addPeople} source={ACCOUNTS} {...choice} />);
}

export function chooseChannels(choice: Choice, withArchived = false): void {
  openDialog(<Chooser title={to().addChannels} source={channelSource(withArchived)} {...choice} />);
}

interface FieldProps {
  chosen: readonly Chosen[];
  most: number;
  onChange(chosen: readonly Chosen[]): void;
}

export function ChosenField({
  label,
  action,
  choose,
  ...props
}: FieldProps & { label: string; action: string; choose(choice: Choice): void }): JSX.Element {
  const { chosen, most, onChange } = props;
  const open = (): void =>
    choose({ most: most - chosen.length, without: chosen.map(({ id }) => id), onAdd: (added) => onChange([...chosen, ...added]) });
  return (
    <div class="field" role="group" aria-label={label}>
      <span>{label}</span>
      <p class="chosen-people">
        {chosen.map((item) => (
          <button key={item.id} type="button" class="chip" onClick={() => onChange(chosen.filter((other) => other !== item))}>
            <bdi class="clip">{item.name}</bdi>
            <Icon name="close" size={14} label={tlabel().remove} />
          </button>
        ))}
        <button type="button" class="button" disabled={chosen.length >= most} onClick={open}>
          {action}
        </button>
      </p>
    </div>
  );
}

export function AccountsField(props: FieldProps): JSX.Element {
  return <ChosenField label={t().people} action={td().addPeople} choose={chooseAccounts} {...props} />;
}

export function ChannelsField({ withArchived = false, ...props }: FieldProps & { withArchived?: boolean }): JSX.Element {
  return (
    <ChosenField label={tlabel().channels} action={to().addChannels} choose={(choice) => chooseChannels(choice, withArchived)} {...props} />
  );
}
