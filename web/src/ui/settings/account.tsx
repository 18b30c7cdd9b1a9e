// The account's own page: password, address, apps, a copy of all data, and leaving.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { MessengerError, type App } from "messenger-sdk";
import { api } from "../../state/api";
import { t, when } from "../../i18n";
import { tlabel } from "../../i18n/labels";
import { td } from "../../i18n/dialogs";
import { t2 } from "../../i18n/two-factor";
import { call, explain, say } from "../../state/store";
import { words } from "../access/change";
import { OwnLinks } from "../access/links";
import { unconfirmedEmail } from "../chat-list/email-reminder";
import { ask, closeDialog, closeDialogs, Dialog, openDialog } from "../shared/dialog";
import { Choices, Entry } from "../shared/entries";
import { ExportForm } from "../shared/export";
import { PasswordField, typed, useForm, Wrong } from "../shared/form";
import { Icon, IconButton } from "#react/shared/icons";
import { moreIcons } from "#react/shared/more-icons";
import { isServerAdmin } from "../team/requests";
import { openTwoFactor } from "../two-factor/settings";
import { OwnIntegrations } from "./own-integrations";

interface AccountInfo {
  /** Whether the user signs in at this cluster, and not with tokens of another issuer. */
  isOwn: boolean;
  providers: string[];
  email: string | null;
  /** The current or the next address, if its code has not been entered yet. */
  unconfirmed: string | null;
  /** Whether a directory manages the account's names and address, and whether it exists. */
  isProvisioned?: boolean;
  isPasswordManaged?: boolean;
  /** The server sends no email, so an address cannot be confirmed. */
  lacksMail?: boolean;
  isConfirmed?: boolean;
}

async function loadAccount(): Promise<AccountInfo> {
  try {
    const asked = [api.get("/v1/users/me/identities"), api.get("/v1/auth/providers"), api.get("/v1/auth/email"), api.get("/v1/users/me")] as const;
    const [{ identities }, { providers, password_sign_in }, { email, verified, next_email, can_verify }, { managed_fields: managed = [] }] = await Promise.all(asked);
    const nameOf = (id: string | null): string | undefined => providers.find(({ provider }) => provider === id)?.name;
    const names = identities.map(({ provider, issuer }) => nameOf(provider) ?? issuer);
    // An emergency admin keeps a password.
    const isPasswordManaged = managed.includes("password") || (password_sign_in === false && !(await isServerAdmin()));
    const unconfirmed = can_verify ? (next_email ?? (verified ? null : email)) : null;
    return { isOwn: true, providers: names, email, unconfirmed, lacksMail: !can_verify, isConfirmed: verified, isProvisioned: managed.length > 0, isPasswordManaged };
  } catch (error) {
    if (error instanceof MessengerError && error.code === "not_found") return { isOwn: false, providers: [], email: null, unconfirmed: null };
    throw error;
  }
}

export function AccountPage(): JSX.Element {
  const [info, setInfo] = useState<AccountInfo | null>(null);
  const [wrong, setWrong] = useState("");
  useEffect(() => void loadAccount().then(setInfo, (error: unknown) => setWrong(explain(error))), []);
  const isSure = info?.providers.length === 0;
  const page = (content: JSX.Element) => (): void => openDialog(content);
  return (
    <Dialog title={td().account}>
      {wrong !== "" && <p class="wrong" role="alert">{wrong}</p>}
      {info !== null && (
        <>
          {!info.isOwn && <p class="quiet small">{td().signsInElsewhere}</p>}
          {info.providers.length > 0 && <p class="quiet small">{td().signsInBy(info.providers.join(", "))}</p>}
          {info.isProvisioned && <p class="quiet small">{tlabel().email}: <bdi>{info.email}</bdi> · {td().managedField}</p>}
          <ul class="entries">
            {info.isOwn && (
              <>
                {!info.isPasswordManaged && <Entry icon="lock" label={td().changePassword} open={page(<Password isSure={isSure} />)} />}
                <Entry icon={moreIcons.key} label={t2().title} open={openTwoFactor} />
                {(!info.isProvisioned || info.unconfirmed !== null) && <Entry icon={moreIcons.mail} label={tlabel().email} value={info.unconfirmed === null ? (info.email ?? "") : td().unconfirmed} open={page(<Email info={info} isSure={isSure} />)} />}
                <Entry icon={moreIcons.link} label={words().title} open={page(<OwnLinks />)} />
                <Entry icon={moreIcons.apps} label={td().apps} open={page(<Apps />)} />
              </>
            )}
            <Entry icon={moreIcons.install} label={td().export} open={page(<Export />)} />
            {!info.isProvisioned && <Entry icon={moreIcons.trash} label={td().deleteAccount} danger open={page(<Deletion hasPassword={info.isOwn} isSure={isSure} />)} />}
          </ul>
        </>
      )}
    </Dialog>
  );
}

/** `isSure` where the account has a password for certain, as there is no other way in. */
function Password({ isSure }: { isSure: boolean }): JSX.Element {
  const form = useForm(async (data) => {
    await call("changePassword", { current: typed(data, "current_password"), next: typed(data, "new_password") });
    closeDialog();
    say(td().passwordChanged);
  }, { wrong_credentials: td().wrongPassword, forbidden: td().managedField });
  return (
    <Dialog title={td().changePassword}>
      <form class="stack" onSubmit={form.submit}>
        <PasswordField name="current_password" label={td().currentPassword} {...(isSure ? {} : { hint: td().noPasswordYet })} form={form} />
        <PasswordField name="new_password" label={td().newPassword} isNew hint={tlabel().passwordHint} form={form} />
        <OwnIntegrations />
        <Wrong form={form} />
        <button class="button main" disabled={form.busy}>{t().save}</button>
      </form>
    </Dialog>
  );
}

export function Email({ info, isSure }: { info: AccountInfo; isSure: boolean }): JSX.Element {
  /** Where a code was mailed that is to be entered now. */
  const [sentTo, setSentTo] = useState(info.unconfirmed);
  const form = useForm(async (data) => {
    if (sentTo === null) {
      const email = typed(data, "email").trim();
      await call("changeEmail", { email, password: typed(data, "password") });
      if (info.lacksMail) closeDialogs();
      else setSentTo(email);
      return;
    }
    await call("verifyEmail", { code: typed(data, "code").trim() });
    unconfirmedEmail.value = null;
    // The page behind has the address as it was.
    closeDialogs();
    say(td().emailConfirmed);
  }, { wrong_credentials: td().wrongPassword });
  if (info.lacksMail && info.isConfirmed) {
    return (
      <Dialog title={tlabel().email}>
        <p><bdi>{info.email}</bdi></p>
        <p class="quiet small">{td().emailFixed}</p>
      </Dialog>
    );
  }
  return (
    <Dialog title={tlabel().email}>
      <form class="stack" onSubmit={form.submit}>
        {info.email !== null && info.email !== sentTo && <p><bdi>{info.email}</bdi></p>}
        {sentTo !== null ? (
          <label key="code" class="field">
            <span>{t().code}</span>
            <input class="input code-input" name="code" required maxLength={100} autocomplete="one-time-code" autocapitalize="characters" spellcheck={false} {...form.mark("code")} />
            <span class="hint">{td().confirmEmailHint(sentTo)}</span>
          </label>
        ) : (
          <>
            <label key="email" class="field">
              <span>{td().newEmail}</span>
              <input class="input" type="email" name="email" required maxLength={254} autocomplete="email" {...form.mark("email")} />
              {!info.lacksMail && <span class="hint">{td().changeEmailHint}</span>}
            </label>
            <PasswordField label={t().password} required={isSure} {...(isSure ? {} : { hint: td().passwordIfAny })} form={form} />
          </>
        )}
        <Wrong form={form} />
        <button class="button main" disabled={form.busy}>{info.lacksMail ? t().save : sentTo === null ? td().sendCode : td().confirm}</button>
        {sentTo !== null && <button type="button" class="link small" onClick={() => setSentTo(null)}>{td().otherEmail}</button>}
      </form>
    </Dialog>
  );
}

function Apps(): JSX.Element {
  const [apps, setApps] = useState<readonly App[] | null>(null);
  const [wrong, setWrong] = useState("");
  const load = (): void => void api.get("/v1/users/me/apps").then((page) => setApps(page.apps), (error: unknown) => setWrong(explain(error)));
  useEffect(load, []);
  const remove = ({ client_id }: App): void => void api.delete("/v1/users/me/apps/{client_id}", { path: { client_id } }).then(load, (error: unknown) => say(explain(error)));
  const end = (app: App): void => ask(`${td().endApp(app.name ?? app.client_id)}?`, td().endAppHint, td().disconnect, () => remove(app));
  return (
    <Dialog title={td().apps}>
      {wrong !== "" && <p class="wrong" role="alert">{wrong}</p>}
      {apps?.length === 0 && <p class="quiet">{td().noApps}</p>}
      <ul class="entries">
        {apps?.map((app) => (
          <li key={app.client_id} class="entry">
            <Icon name={moreIcons.apps} />
            <span class="lines">
              <bdi class="clip">{app.name ?? app.client_id}</bdi>
              <span class="quiet small">{app.scopes.includes("chat.write") ? td().appWrites : td().appReads} · {td().lastUsed(when(Date.parse(app.last_used_at)))}</span>
            </span>
            <IconButton icon="close" label={td().endApp(app.name ?? app.client_id)} onClick={() => end(app)} />
          </li>
        ))}
      </ul>
    </Dialog>
  );
}

function Export(): JSX.Element {
  return (
    <Dialog title={td().export}>
      <ExportForm subject="account" formats={["ndjson"]} create={() => api.post("/v1/exports")} fileName={({ id }, format) => `messenger-${id}.${format}`}>
        {() => <p class="quiet">{td().exportHint}</p>}
      </ExportForm>
    </Dialog>
  );
}

function Deletion({ hasPassword, isSure }: { hasPassword: boolean; isSure: boolean }): JSX.Element {
  const [messages, setMessages] = useState<"keep" | "erase">("keep");
  const form = useForm(async (data) => {
    await call("deleteAccount", { password: typed(data, "password"), eraseMessages: messages === "erase" });
  }, { wrong_credentials: td().wrongPassword });
  return (
    <Dialog title={td().deleteAccount}>
      <form class="stack" onSubmit={form.submit}>
        <p>{td().deleteAccountHint}</p>
        <OwnIntegrations />
        <Choices label={td().whatOfMessages} value={messages} options={[["keep", td().keepMessages], ["erase", td().eraseMessages]]} onChange={(choice) => setMessages(choice)} />
        {hasPassword && <PasswordField label={t().password} required={isSure} {...(isSure ? {} : { hint: td().passwordIfAny })} form={form} />}
        <Wrong form={form} />
        <button class="button danger" disabled={form.busy}>{td().deleteAccount}</button>
      </form>
    </Dialog>
  );
}
