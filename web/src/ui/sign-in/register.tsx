// The registration form. A user needs it only once, so it is loaded while the page waits for the server's sign-in methods.

import { failureOf } from "messenger-sdk/chat";
import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import { t } from "../../i18n";
import { tlabel } from "../../i18n/labels";
import { credentialSteps, returned, sendsMail, ways } from "../../state/sign-in";
import { PasswordField, typed, useForm, Wrong } from "../shared/form";
import { useLoaded } from "../shared/loaded";
import { hasPasswords, Providers, providersFor, type Page } from "./door";

export function Register({ invitation, show }: { invitation: string; show(page: Page): void }): JSX.Element {
  const registration = ways.value?.registration;
  const [code, setCode] = useState(invitation || (returned.value?.attempt?.invitation ?? ""));
  const more = useLoaded(() => import("./more"));
  const [isImported, setImported] = useState(false);
  const noteImported = (error: unknown): void => {
    const failure = failureOf(error);
    if (!failure.code.endsWith("_taken") || failure.field !== "invitation") throw error;
    setImported(true);
  };
  const form = useForm(async (data) => {
    setImported(false);
    const text = (name: string): string => typed(data, name).trim();
    await (
      await credentialSteps()
    )
      .register({
        username: text("username"),
        password: typed(data, "password"),
        name: text("name"),
        email: text("email"),
        invitation: code.trim(),
      })
      .catch(noteImported);
  });
  // A cluster that does not say what it allows says so by its refusal.
  const isAsked = useRef(
    invitation === "" && (registration === "invitation" || code !== "" || returned.value?.error?.code === "invalid_invitation"),
  );
  isAsked.current ||= form.wrong?.field === "invitation";
  const signInInstead = (
    <p class="quiet small">
      {tlabel().haveAccount}{" "}
      <button type="button" class="link" onClick={() => show("in")}>
        {t().signIn}
      </button>
    </p>
  );
  // An admin's invite is valid even if registration is closed.
  if ((registration === "closed" && !invitation.startsWith("join_")) || (!hasPasswords() && providersFor(invitation).length === 0)) {
    return (
      <div class="form">
        <p>{t().registrationClosed}</p>
        <button type="button" class="button" onClick={() => show("code")}>
          {t().haveCode}
        </button>
        {signInInstead}
      </div>
    );
  }
  return (
    <form onSubmit={form.submit} autocomplete="on">
      {more !== null && <more.PreviousWorkspaceNote />}
      {isAsked.current && (
        <label class="field">
          <span>{tlabel().invitation}</span>
          <input
            class="input"
            value={code}
            onInput={(event) => setCode(event.currentTarget.value)}
            required={registration === "invitation"}
            autocomplete="off"
            autocapitalize="none"
            spellcheck={false}
            {...form.mark("invitation")}
          />
          <span class="hint">{tlabel().invitationHint}</span>
        </label>
      )}
      <Providers form={form} invitation={() => code.trim()} isAlone={!hasPasswords()} />
      {hasPasswords() && (
        <>
          <label class="field">
            <span>{tlabel().displayName}</span>
            <input class="input" name="name" autocomplete="name" maxLength={100} {...form.mark("display_name")} />
            <span class="hint">{tlabel().displayNameHint}</span>
          </label>
          <label class="field">
            <span>{t().username}</span>
            <input
              class="input"
              name="username"
              required
              minLength={2}
              maxLength={32}
              autocomplete="username"
              autocapitalize="none"
              spellcheck={false}
              {...form.mark("username")}
            />
          </label>
          <PasswordField label={t().password} isNew hint={tlabel().passwordHint} form={form} />
          <label class="field">
            <span>{tlabel().emailOptional}</span>
            <input class="input" type="email" name="email" autocomplete="email" maxLength={254} {...form.mark("email")} />
            {sendsMail() && <span class="hint">{tlabel().emailHint}</span>}
          </label>
        </>
      )}
      <Wrong form={form} />
      {isImported && more !== null && <more.ImportedNote onForgot={() => show("forgot")} />}
      {hasPasswords() && (
        <button class="button main" disabled={form.busy}>
          {t().signUp}
        </button>
      )}
      {signInInstead}
    </form>
  );
}
