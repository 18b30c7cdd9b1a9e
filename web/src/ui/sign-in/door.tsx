// The page for who is not signed in: the ways in that the cluster offers.

import type { Provider } from "messenger-sdk";
import { CallError, failureOf } from "messenger-sdk/chat";
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { t } from "../../i18n";
import { openAccount } from "../../state/accounts";
import { invite } from "../../state/invite";
import { preference } from "../../state/preferences";
import { go, route } from "../../state/route";
import { askWays, credentialSteps, providerSteps, returned, ways, type Ways } from "../../state/sign-in";
import { explain, signedOut } from "../../state/store";
import { PasswordField, typed, useForm, Wrong, type Form } from "../shared/form";
import { useLoaded } from "../shared/loaded";
import { Logo } from "../shared/logo";

export type Page = "in" | "up" | "forgot" | "mailed" | "code" | "token";

/** For so long the page waits to hear which form fits; it is the server that sent the page, so mostly it knows sooner. */
const PATIENCE_MS = 1_000;

/** False if only emergency admins can use a password of this server. */
export const hasPasswords = (): boolean => ways.value?.password_sign_in !== false;

function firstPage({ registration, ldap_sign_in }: Ways): Page {
  // All accounts are elsewhere.
  if (registration === null) return "token";
  if (route.value.page === "code") return "code";
  if (route.value.page === "invite") return "up";
  // Whoever a provider sent back without an account makes one.
  if (returned.value?.error?.code === "invalid_invitation") return "up";
  const isKnown = preference.accounts.value.length > 0 || signedOut.value !== null || returned.value !== null;
  return isKnown || ldap_sign_in || !hasPasswords() || registration === "closed" || registration === "invitation" ? "in" : "up";
}

/** Why a provider's word did not let somebody in. */
function refusal(): string | null {
  const { attempt = null, error = null } = returned.value ?? {};
  if (error === null) return null;
  if (error.code === "registration_closed") return t().noAccountClosed;
  if (error.code === "invalid_invitation" && attempt?.invitation === "") return t().noAccountYet(attempt.name);
  // A SAML sign-in also fails with this code if it conflicts with an existing account, which only the server's text explains.
  const isManaged = ways.value?.providers.some(({ provider, is_managed }) => is_managed && provider === attempt?.provider);
  return isManaged && error.code === "invalid_sign_in" && error.message ? t().failure(error.message) : explain(error);
}

/** A SAML sign-in cannot use an invitation. */
export const providersFor = (invitation: string): Provider[] => ways.value?.providers.filter(({ is_managed }) => !is_managed || invitation === "") ?? [];

export function Providers({ form, invitation, isAlone }: { form: Form; invitation(): string; isAlone?: boolean }): JSX.Element | null {
  const providers = providersFor(invitation());
  if (providers.length === 0) return null;
  const areMany = providers.length > 3;
  const leave = (provider: Provider): void => form.run(async () => (await providerSteps()).leaveFor(provider, invitation()));
  return (
    <>
      <div class={`providers ${areMany ? "many" : ""}`}>
        {providers.map((provider) => (
          <button key={provider.provider} type="button" class="button" disabled={form.busy} aria-label={t().continueWith(provider.name)} onClick={() => leave(provider)}>
            <bdi class="clip">{areMany ? provider.name : t().continueWith(provider.name)}</bdi>
          </button>
        ))}
      </div>
      {!isAlone && <p class="or">{t().or}</p>}
    </>
  );
}

/** Passkeys work only on the domain that they are bound to. */
function hasPasskeys(): boolean {
  const domain = ways.value?.passkey_rp_id;
  return domain !== undefined && "PublicKeyCredential" in window && `.${location.hostname}`.endsWith(`.${domain}`);
}

function Passkey(): JSX.Element | null {
  const loaded = useLoaded(() => import("./passkey"));
  return loaded && <loaded.PasskeyButton />;
}

interface PageProps {
  login: string;
  onLogin(login: string): void;
  show(page: Page): void;
}

function SignIn({ login, onLogin, show }: PageProps): JSX.Element {
  const { registration, ldap_sign_in: hasLdap } = ways.value ?? {};
  const [isEmergency, setEmergency] = useState(false);
  // With a directory, a rejection has several possible causes, which only the server's text tells apart.
  const explained = (error: unknown): never => {
    const { code, message } = failureOf(error);
    throw hasLdap && code === "forbidden" ? new CallError("", message) : error;
  };
  const form = useForm(async (data) => (await credentialSteps()).signIn(typed(data, "username").trim(), typed(data, "password")).catch(explained), { forbidden: t().passwordsOff });
  if (!hasPasswords() && !hasLdap && !isEmergency) {
    return (
      <div class="form">
        <Providers form={form} invitation={() => ""} isAlone />
        <Wrong form={form} />
        <button type="button" class="link small" onClick={() => setEmergency(true)}>{t().emergencySignIn}</button>
      </div>
    );
  }
  return (
    <form onSubmit={form.submit} autocomplete="on">
      <Providers form={form} invitation={() => ""} />
      {(hasLdap || isEmergency) && <p class="quiet small">{hasLdap ? t().directorySignIn : t().passwordsOff}</p>}
      <label class="field">
        <span>{t().usernameOrEmail}</span>
        <input class="input" name="username" value={login} onInput={(event) => onLogin(event.currentTarget.value)} required maxLength={254} autocomplete="username" autocapitalize="none" spellcheck={false} ref={(input) => void (isEmergency && document.activeElement === document.body && input?.focus())} />
      </label>
      <PasswordField label={t().password} form={form} />
      <Wrong form={form} />
      <button class="button main" disabled={form.busy}>{t().signIn}</button>
      {hasPasswords() && (
        <>
          {hasPasskeys() && <Passkey />}
          <p class="choices-beside">
            <button type="button" class="link" onClick={() => show("forgot")}>{t().forgotPassword}</button>
            <button type="button" class="link" onClick={() => show("code")}>{t().haveCode}</button>
          </p>
          <hr class="rule" />
          {registration === "closed" ? (
            <p class="quiet small">{t().newHere} {t().registrationClosed}</p>
          ) : (
            <p class="quiet small">
              {registration === "invitation" ? t().haveInvitation : t().newHere}{" "}
              <button type="button" class="link" onClick={() => show("up")}>{t().signUp}</button>
            </p>
          )}
        </>
      )}
    </form>
  );
}

function Frame({ title, children }: { title: string; children: ComponentChildren }): JSX.Element {
  return (
    <main class="door">
      <div class="card">
        <Logo size={48} />
        <h1>{title}</h1>
        {children}
      </div>
    </main>
  );
}

export function Door(): JSX.Element {
  const at = route.value;
  const [chosen, setChosen] = useState<Page | null>(null);
  const [login, setLogin] = useState(at.page === "code" ? at.login : "");
  const [isPatient, setPatient] = useState(true);
  const more = useLoaded(() => import("./more"));
  const registration = useLoaded(() => import("./register"));
  useEffect(askWays, []);
  // A link that is pasted into this tab does not reload the page.
  useEffect(() => {
    if (at.page !== "code") return;
    setLogin(at.login);
    setChosen(null);
  }, [at.page === "code" && at.code]);
  useEffect(() => {
    const timer = setTimeout(() => setPatient(false), PATIENCE_MS);
    return () => clearTimeout(timer);
  }, []);

  if (returned.value !== null && returned.value.error === null) {
    return <Frame title={t().signingInWith(returned.value.attempt?.name ?? "")}><p class="quiet">{t().loading}</p></Frame>;
  }
  if (ways.value === null && isPatient) return <main class="door" aria-busy="true" />;

  const page = chosen ?? firstPage(ways.value ?? { providers: [] });
  const isClosed = ways.value?.registration === "closed" && !(at.page === "invite" && at.code.startsWith("join_"));
  const hasAccounts = ways.value?.registration !== null;
  const isDeleted = signedOut.value === "account_deleted";
  const back = preference.accounts.value.length > 0 || (signedOut.value !== null && !isDeleted) ? t().welcome : t().signIn;
  const titles: Record<Page, string> = { in: back, up: isClosed ? t().noRegistration : t().join, forgot: t().forgotPassword, mailed: t().setPassword, code: t().setPassword, token: back };
  const show = (next: Page): void => {
    returned.value = null;
    setChosen(next);
  };
  const reason = refusal();
  const other = preference.accounts.value[0];
  return (
    <Frame title={titles[page]}>
      {page === "up" && at.page === "invite" && !isClosed && hasPasswords() && <p class="quiet">{t().invited}</p>}
      {page === "in" && signedOut.value !== null && signedOut.value !== "" && <p class="quiet" role="status">{isDeleted ? t().accountDeleted : signedOut.value === "account_deactivated" ? t().errors.account_deactivated : t().signedOutOnce}</p>}
      {page === "in" && more !== null && <more.RetainedNote />}
      {invite.value !== null && <p class="quiet">{t().invitedToChat}</p>}
      {!isSecureContext && <p class="wrong" role="note">{t().durability.insecure}</p>}
      {reason !== null && <p class="wrong" role="alert">{reason}</p>}
      {page === "in" && <SignIn login={login} onLogin={setLogin} show={show} />}
      {page === "up" && registration !== null && <registration.Register invitation={at.page === "invite" ? at.code : ""} show={show} />}
      {page === "forgot" && more !== null && <more.ForgotPassword login={login} onLogin={setLogin} onSent={() => show("mailed")} onCode={() => show("code")} onBack={() => show("in")} />}
      {(page === "code" || page === "mailed") && more !== null && (
        <more.NewPassword login={login} onLogin={setLogin} code={at.page === "code" ? at.code : ""} isMailed={page === "mailed"} isClaim={chosen === null && "isClaim" in at} onAgain={() => show("forgot")} onBack={() => show("in")} />
      )}
      {page === "token" && more !== null && <more.Token />}
      {(page === "in" || page === "up") && <button type="button" class="link small" onClick={() => show("token")}>{t().useToken}</button>}
      {page === "token" && hasAccounts && <button type="button" class="link small" onClick={() => show("in")}>{t().usePassword}</button>}
      {other !== undefined && signedOut.value === null && (
        <button
          type="button"
          class="link small"
          onClick={() => {
            go({ page: "list" });
            void openAccount(other);
          }}
        >
          {t().back}
        </button>
      )}
    </Frame>
  );
}
