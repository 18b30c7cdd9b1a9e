// The entries of an account's dialog that deactivate it and manage guest access.

import type { ManagedAccount } from "messenger-sdk/team";
import type { JSX } from "preact";
import { t } from "../../../i18n";
import { ta } from "../../../i18n/admin";
import { to } from "../../../i18n/organization";
import { say } from "../../../state/store";
import { ask, closeDialog, Dialog, openDialog } from "../../shared/dialog";
import { Entry } from "../../shared/entries";
import { useForm, Wrong } from "../../shared/form";
import { accountName, act, admin, dateOf } from "../parts";
import { expiryOf, LastDay } from "./parts";
import { listIcons } from "#react/shared/list-icons";

interface Props {
  account: ManagedAccount;
  onChange(): void;
}

/** The length of access that is proposed for an expired guest. An empty field would grant it permanently. */
const EXTENSION_MS = 30 * 86_400_000;

const hasExpired = ({ is_guest, guest_expires_at: at }: ManagedAccount): boolean =>
  is_guest === true && typeof at === "string" && Date.parse(at) <= Date.now();

export function Deactivation({ account, guarded, onChange }: Props & { guarded(proceed: () => void): () => void }): JSX.Element {
  const name = accountName(account);
  const isManaged = (account.directories ?? []).length > 0;
  const set = (on: boolean) => (): void => act(admin.setDeactivated(account.user_id, on), onChange);
  if (account.deactivated_at) {
    const hint = isManaged ? to().reactivateManagedHint : to().reactivateHint;
    if (hasExpired(account)) {
      return (
        <Entry
          icon="check"
          label={to().reactivate}
          open={() => openDialog(<GuestDialog account={account} reactivation={hint} onChange={onChange} />)}
        />
      );
    }
    return <Entry icon="check" label={to().reactivate} open={() => ask(to().reactivateAsk(name), hint, to().reactivate, set(false))} />;
  }
  const confirm = (): void => ask(to().deactivateAsk(name), to().deactivateHint, to().deactivate, set(true));
  return <Entry icon="leave" danger label={to().deactivate} open={guarded(confirm)} />;
}

/** With `reactivation`, which is its explanation, the dialog also reactivates an expired guest. The server requires a new expiry for that. */
function GuestDialog({ account, reactivation, onChange }: Props & { reactivation?: string }): JSX.Element {
  const form = useForm(async (data) => {
    await admin.makeGuest(account.user_id, expiryOf(data));
    // A new expiry does not undo a deactivation that has another cause.
    await (reactivation ? admin.setDeactivated(account.user_id, false) : Promise.resolve()).finally(onChange);
    closeDialog();
  }, ta().errors);
  const name = accountName(account);
  const [title, action] = reactivation
    ? [to().reactivateAsk(name), to().reactivate]
    : account.is_guest
      ? [to().changeExpiry, t().save]
      : [to().makeGuestAsk(name), to().makeGuest];
  const footer = (
    <>
      <button type="button" class="button" onClick={closeDialog}>
        {t().cancel}
      </button>
      <button class="button main" form="guest-access" disabled={form.busy}>
        {action}
      </button>
    </>
  );
  return (
    <Dialog title={title} footer={footer}>
      <form id="guest-access" class="stack" onSubmit={form.submit}>
        {!account.is_guest && (
          <p class="quiet">
            {to().guestHint} {to().keepsChats}
          </p>
        )}
        {reactivation && (
          <p class="quiet">
            {to().guestExpired(dateOf(account.guest_expires_at ?? ""))} {reactivation}
          </p>
        )}
        <LastDay expiry={hasExpired(account) ? new Date(Date.now() + EXTENSION_MS).toISOString() : account.guest_expires_at} />
        <Wrong form={form} />
      </form>
    </Dialog>
  );
}

export function GuestAccess({ account, onChange }: Props): JSX.Element {
  const open = (): void => openDialog(<GuestDialog account={account} onChange={onChange} />);
  if (!account.is_guest) return <Entry icon={listIcons.person} label={to().makeGuest} open={open} />;
  const promote = (): void =>
    act(
      admin.makeMember(account.user_id).then(() => say(ta().roleSaved)),
      onChange,
    );
  const confirm = (): void => ask(to().makeMemberAsk(accountName(account)), to().makeMemberHint, to().makeMember, promote);
  return (
    <>
      {!(account.deactivated_at && hasExpired(account)) && <Entry icon="clock" label={to().changeExpiry} open={open} />}
      <Entry icon="people" label={to().makeMember} open={confirm} />
    </>
  );
}
