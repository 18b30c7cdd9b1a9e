// Sets a password with a code from an email, from an admin, or from the personal link of an imported account.

import type { JSX } from "preact";
import { t } from "../../i18n";
import { tlabel } from "../../i18n/labels";
import { td } from "../../i18n/dialogs";
import { credentialSteps, sendsMail } from "../../state/sign-in";
import { say } from "../../state/store";
import { PasswordField, typed, useForm, Wrong, type Form } from "../shared/form";

interface LoginProps {
  login: string;
  onLogin(login: string): void;
}

function LoginField({ login, onLogin, form }: LoginProps & { form: Form }): JSX.Element {
  return (
    <label class="field">
      <span>{t().usernameOrEmail}</span>
      <input class="input" name="username" value={login} onInput={(event) => onLogin(event.currentTarget.value)} required maxLength={254} autocomplete="username" autocapitalize="none" spellcheck={false} {...form.mark("username")} />
    </label>
  );
}

export function ForgotPassword({ onSent, onCode, onBack, ...props }: LoginProps & { onSent(): void; onCode(): void; onBack(): void }): JSX.Element {
  const form = useForm(async () => {
    await (await credentialSteps()).forgot(props.login.trim());
    onSent();
  });
  return (
    <form onSubmit={form.submit}>
      <p class="quiet">{sendsMail() ? td().forgotHint : td().askForReset}</p>
      {sendsMail() && (
        <>
          <LoginField {...props} form={form} />
          <Wrong form={form} />
          <button class="button main" disabled={form.busy}>{td().sendCode}</button>
        </>
      )}
      <p class="choices-beside">
        <button type="button" class="link" onClick={onBack}>{td().backToSignIn}</button>
        <button type="button" class="link" onClick={onCode}>{t().haveCode}</button>
      </p>
    </form>
  );
}

/** Explains a registration that failed because an imported account has the name. */
export function ImportedNote({ onForgot }: { onForgot(): void }): JSX.Element {
  return (
    <>
      <p class="wrong" role="alert">{td().importedAccount}</p>
      {sendsMail() && <button type="button" class="link" onClick={onForgot}>{td().claimByMail}</button>}
    </>
  );
}

/** `isMailed` means that a code was just requested, and `isClaim` that the code is from a personal link. */
export function NewPassword({ code, isMailed, isClaim, onAgain, onBack, ...props }: LoginProps & { code: string; isMailed: boolean; isClaim: boolean; onAgain(): void; onBack(): void }): JSX.Element {
  const form = useForm(async (data) => {
    const login = props.login.trim();
    const password = typed(data, "new_password");
    await (await credentialSteps()).setPassword(login, isClaim ? code : typed(data, "code").trim(), password);
    // The code is used up, whatever comes now.
    await (await credentialSteps()).signIn(login, password).catch(() => {
      say(td().passwordSet);
      onBack();
    });
  }, isClaim ? { invalid_code: td().claimEnded } : {});
  return (
    <form onSubmit={form.submit} autocomplete="on">
      {isClaim && <p class="quiet">{td().claimHint}</p>}
      {isMailed && <p class="quiet" role="status">{td().codeSent} {td().noCode}</p>}
      <LoginField {...props} form={form} />
      {!isClaim && (
        <label class="field">
          <span>{t().code}</span>
          <input class="input code-input" name="code" defaultValue={code} required maxLength={100} autocomplete="one-time-code" autocapitalize="characters" spellcheck={false} {...form.mark("code")} />
          {!isMailed && <span class="hint">{sendsMail() ? td().codeHint : td().adminCodeHint}</span>}
        </label>
      )}
      <PasswordField name="new_password" label={td().newPassword} isNew hint={tlabel().passwordHint} form={form} />
      <Wrong form={form} />
      <button class="button main" disabled={form.busy}>{td().saveAndSignIn}</button>
      <p class="choices-beside">
        <button type="button" class="link" onClick={onBack}>{td().backToSignIn}</button>
        <button type="button" class="link" onClick={onAgain}>{isMailed ? td().newCode : t().forgotPassword}</button>
      </p>
    </form>
  );
}

/** Renders nothing unless the invitation's link was created while imported accounts were unclaimed. */
export function PreviousWorkspaceNote(): JSX.Element | null {
  return new URLSearchParams(location.search).has("imported") ? <p role="note">{td().previousWorkspace}</p> : null;
}
