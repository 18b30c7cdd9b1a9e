// Searches accounts, and manages one account in a dialog.

import type { AccountSearch, AdminOverview, ManagedAccount, ServerRole } from "messenger-sdk/team";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { t } from "../../i18n";
import { ta } from "../../i18n/admin";
import { to } from "../../i18n/organization";
import { me, nameOf, say } from "../../state/store";
import { Avatar } from "#react/shared/avatar";
import { words } from "../access/change";
import { UserLinks } from "../access/links";
import { refreshReviews } from "../access/review";
import { ask, closeDialog, closeDialogs, Dialog, openDialog } from "../shared/dialog";
import { Entry } from "../shared/entries";
import { useForm, Wrong } from "../shared/form";
import { moreIcons } from "#react/shared/more-icons";
import { ListEnd, Progress, usePaged, useSettled, useValue } from "../team/loading";
import { beforeStopping, refreshIntegrations } from "./integrations";
import { Deactivation, GuestAccess } from "./organization/account";
import { accountName, act, admin, Chips, dateOf, Facts, roleOptions, SearchField, Secret, Select, size } from "./parts";

const RANK: Record<ServerRole, number> = { user: 0, moderator: 1, admin: 2 };
const FILTERS = {
  all: {}, admin: { role: "admin" }, moderator: { role: "moderator" }, suspended: { suspended: true },
  guest: { guest: true }, deactivated: { deactivated: true }, scim: { directory: "scim" }, ldap: { directory: "ldap" }, saml: { directory: "saml" },
} satisfies Record<string, AccountSearch>;
type Filter = keyof typeof FILTERS;

function Badges({ account }: { account: ManagedAccount }): JSX.Element {
  return (
    <span class="badges">
      {account.user_id === me.value?.id && <span class="badge">{ta().you}</span>}
      {account.is_service && <span class="badge">{ta().service}</span>}
      {account.is_bot && <span class="badge">{ta().bot}</span>}
      {account.role !== "user" && <span class="badge">{ta().roles[account.role]}</span>}
      {account.is_guest && <span class="badge">{to().guest}</span>}
      {account.directories?.map((source) => <span key={source} class="badge">{source.toUpperCase()}</span>)}
      {account.suspended && <span class="badge bad">{ta().suspended}</span>}
      {account.deactivated_at && <span class="badge bad">{to().deactivated}</span>}
    </span>
  );
}

function Deletion({ account, onDeleted }: { account: ManagedAccount; onDeleted(): void }): JSX.Element {
  const form = useForm(async (data) => {
    await admin.deleteUser(account.user_id, { eraseMessages: data.has("erase") });
    closeDialogs();
    say(ta().deleted);
    onDeleted();
  }, ta().errors);
  const footer = (
    <>
      <button type="button" class="button" onClick={closeDialog}>{t().cancel}</button>
      <button class="button danger" form="delete-account" disabled={form.busy}>{ta().deleteAccount}</button>
    </>
  );
  return (
    <Dialog title={ta().deleteAsk(accountName(account))} footer={footer}>
      <form id="delete-account" class="stack" onSubmit={form.submit}>
        <p class="quiet">{ta().deleteHint}</p>
        <label class="box"><input type="checkbox" name="erase" />{ta().eraseMessages}</label>
        <Wrong form={form} />
      </form>
    </Dialog>
  );
}

function AccountFacts({ account }: { account: ManagedAccount }): JSX.Element {
  const { directories = [], deactivated_at: deactivated, guest_expires_at: expires } = account;
  const facts: ([string, string] | false)[] = [
    [ta().email, account.email === null ? ta().none : account.email_verified ? account.email : `${account.email} (${ta().unverified})`],
    [ta().signIn, account.sign_in_methods.map((method) => ta().methods[method]).join(", ") || ta().none],
    directories.length > 0 && [to().managedBy, directories.join(", ").toUpperCase()],
    account.is_guest === true && [to().accessEnds, expires ? dateOf(expires) : ta().never],
    typeof deactivated === "string" && [to().deactivated, dateOf(deactivated)],
    [ta().files, size(account.files_bytes ?? 0)],
    [ta().created, dateOf(account.created_at)],
    [ta().userId, account.user_id],
  ];
  return <Facts of={facts} />;
}

interface ActionsProps {
  account: ManagedAccount;
  role: ServerRole;
  onChange(): void;
  onDeleted(): void;
}

function Actions({ account, role, onChange, onDeleted }: ActionsProps): JSX.Element {
  const [resetLink, setResetLink] = useState<string | null>(null);
  const { user_id: id } = account;
  const name = accountName(account);
  const isAdmin = role === "admin";
  const outranks = RANK[role] > RANK[account.role];
  const login = account.username ?? account.email;
  const saveRole = (next: ServerRole): void => act(admin.setRole(id, next).then(() => say(ta().roleSaved)), onChange, RANK[next] < RANK[account.role] ? { conflict: to().roleFromGroup } : {});
  const guarded = (proceed: () => void) => (): void => (account.role === "admin" ? void beforeStopping({ user: id }, proceed) : proceed());
  const chooseRole = (next: ServerRole): void => {
    if (next !== "admin" && account.role !== "admin") return saveRole(next);
    if (next !== "admin") guarded(() => saveRole(next))();
    else ask(ta().makeAdminAsk(name), ta().makeAdminHint, ta().makeAdmin, () => saveRole(next));
    // Redraws the menu with the stored role, in case the question is cancelled.
    onChange();
  };
  const resetPassword = async (): Promise<void> => {
    const { code } = await admin.resetPassword(id);
    setResetLink(`${location.origin}/#${new URLSearchParams({ code, for: login ?? "" }).toString()}`);
  };
  const suspend = (on: boolean) => (): void => act(admin.setSuspended(id, on), onChange);
  const setService = (on: boolean) => (): void => act(admin.setServiceAccount(id, on), onChange);
  return (
    <>
      {isAdmin && !account.is_guest && <Select label={ta().role} value={account.role} options={roleOptions()} onChange={chooseRole} />}
      {resetLink !== null && <Secret label={ta().resetLink} value={resetLink} hint={ta().resetHint} />}
      <ul class="entries">
        {isAdmin && login !== null && !account.deactivated_at && !account.directories?.includes("ldap") && <Entry icon={moreIcons.key} label={ta().resetPassword} open={guarded(() => act(resetPassword()))} />}
        {isAdmin && account.sign_in_methods.includes("two_factor") && (
          <Entry icon={moreIcons.shield} label={ta().resetTwoFactor} open={guarded(() => ask(ta().twoFactorAsk(name), ta().twoFactorHint, ta().reset, () => act(admin.resetTwoFactor(id), onChange)))} />
        )}
        {isAdmin && <Entry icon={moreIcons.link} label={words().title} open={() => openDialog(<UserLinks user={id} />)} />}
        {isAdmin && account.role === "user" && <GuestAccess account={account} onChange={onChange} />}
        {isAdmin && account.is_service === false && !account.is_guest && (
          <Entry icon={moreIcons.bell} label={ta().makeService} open={() => ask(ta().serviceAsk(name), ta().serviceHint, ta().makeService, setService(true))} />
        )}
        {isAdmin && account.is_service && <Entry icon={moreIcons.bell} label={ta().endService} open={setService(false)} />}
        {outranks && account.suspended && <Entry icon="check" label={ta().unsuspend} open={suspend(false)} />}
        {outranks && !account.suspended && <Entry icon="block" danger label={ta().suspend} open={() => ask(ta().suspendAsk(name), ta().suspendHint, ta().suspend, suspend(true))} />}
        {isAdmin && <Deactivation account={account} guarded={guarded} onChange={onChange} />}
        {isAdmin && outranks && <Entry icon={moreIcons.trash} danger label={ta().deleteAccount} open={() => openDialog(<Deletion account={account} onDeleted={onDeleted} />)} />}
      </ul>
      {isAdmin && !outranks && <p class="quiet small">{ta().demoteFirst}</p>}
    </>
  );
}

function AccountDialog({ id, role, onChange }: { id: string; role: ServerRole; onChange(): void }): JSX.Element {
  const loaded = useValue(() => admin.user(id));
  const account = loaded.value;
  const changed = (): void => {
    loaded.reload();
    if (account?.role === "admin") {
      refreshReviews();
      refreshIntegrations();
    }
    onChange();
  };
  return (
    <Dialog title={account === undefined ? nameOf(id) : accountName(account)}>
      <div class="stack">
        <Progress of={loaded} />
        {account !== undefined && (
          <>
            <p class="row">{account.username !== null && <bdi class="clip quiet">@{account.username}</bdi>}<Badges account={account} /></p>
            <AccountFacts account={account} />
            {id === me.value?.id ? <p class="quiet small">{ta().ownAccount}</p> : <Actions account={account} role={role} onChange={changed} onDeleted={onChange} />}
          </>
        )}
      </div>
    </Dialog>
  );
}

/** Opens an account, with the actions that `role` allows. */
export function openAccount(id: string, role: ServerRole, onChange: () => void): void {
  openDialog(<AccountDialog id={id} role={role} onChange={onChange} />);
}

export function Users({ overview }: { overview: AdminOverview }): JSX.Element {
  const [text, setText] = useState("");
  const [filter, setFilter] = useState<Filter>("all");
  const q = useSettled(text.trim().replace(/^@/, ""));
  const filters = { ...ta().filters, ...to().filters, scim: "SCIM", ldap: "LDAP", saml: "SAML" };
  const list = usePaged((cursor) => admin.users({ q, ...FILTERS[filter] }, cursor), `${filter} ${q}`);
  const sorted = list.items.toSorted((a, b) => accountName(a).localeCompare(accountName(b)));
  return (
    <>
      <SearchField label={ta().findUser} value={text} onInput={setText} />
      <Chips label={ta().show} value={filter} options={filters} onChange={setFilter} />
      <ul class="people" aria-label={ta().sections.users}>
        {sorted.map((account) => (
          <li key={account.user_id}>
            <button type="button" class="person" onClick={() => openAccount(account.user_id, overview.role, list.reload)}>
              <Avatar id={account.user_id} name={accountName(account)} size="m" />
              <span class="lines">
                <bdi class="clip name">{accountName(account)}</bdi>
                <bdi class="clip quiet small">{[account.username && `@${account.username}`, account.email].filter(Boolean).join(" · ")}</bdi>
              </span>
              <Badges account={account} />
            </button>
          </li>
        ))}
      </ul>
      <ListEnd list={list} empty={ta().noUsers} />
    </>
  );
}
