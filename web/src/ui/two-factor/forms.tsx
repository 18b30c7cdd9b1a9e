// The forms that sign-in and settings share: using a second factor, setting one up, and saving recovery codes.

import { answerWithPasskey, canUsePasskeys, type FactorAnswer, type TwoFactorChallenge } from "messenger-sdk/team";
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { CallError, failureOf } from "messenger-sdk/chat";
import { t } from "../../i18n";
import { tlabel } from "../../i18n/labels";
import { t2 } from "../../i18n/two-factor";
import { device } from "../../state/credentials";
import { explain, say } from "../../state/store";
import { typed, useForm, Wrong, type Form } from "../shared/form";
import { Icon } from "#react/shared/icons";
import { moreIcons } from "#react/shared/more-icons";
import { Code } from "../shared/qr";
import { saveFile } from "#react/shared/save-file";
import "./two-factor.css";

export interface AnswerProps {
  challenge: TwoFactorChallenge;
  /** `name` is that of a new passkey. */
  onAnswer(answer: FactorAnswer, name?: string): Promise<void>;
}

/** The domain of the passkeys that a challenge accepts, if it accepts any. */
function domainOf({ passkey_options }: TwoFactorChallenge): string | undefined {
  const { rpId, rp } = (passkey_options ?? {}) as { rpId?: string; rp?: { id: string } };
  return rpId ?? rp?.id;
}

/** The API reports a rejected passkey as an incorrect code, which needs another sentence. */
export function asPasskeyError(error: unknown): never {
  throw failureOf(error).code === "invalid_code" ? new CallError("passkey_rejected", "") : error;
}

function CodeField({ label, isRecovery = false, isFocused, form }: { label: string; isRecovery?: boolean; isFocused: boolean; form: Form }): JSX.Element {
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => void (isFocused && input.current?.focus()), []);
  return (
    <label class="field">
      <span>{label}</span>
      <input ref={input} class="input code-input" name="code" required maxLength={40} inputMode={isRecovery ? "text" : "numeric"} autocomplete="one-time-code" autocapitalize="characters" spellcheck={false} {...form.mark("code")} />
    </label>
  );
}

export function Prove({ challenge, onAnswer }: AnswerProps): JSX.Element {
  const domain = domainOf(challenge);
  const [hasApp, hasPasskey] = [challenge.methods.includes("totp"), canUsePasskeys(domain)];
  const [field, setField] = useState<"app" | "recovery" | null>(hasApp ? "app" : hasPasskey ? null : "recovery");
  const form = useForm((data) => onAnswer({ code: typed(data, "code").trim() }), { ...t2().errors, forbidden: t2().appKeyMissing });
  const withPasskey = (): void => form.run(async () => onAnswer(await answerWithPasskey(challenge)).catch(asPasskeyError));
  return (
    <form class="stack" onSubmit={form.submit}>
      {hasPasskey && <button type="button" class={`button ${field === null ? "main" : ""}`} disabled={form.busy} onClick={withPasskey}><Icon name={moreIcons.key} size={18} />{t2().usePasskey}</button>}
      {hasPasskey && field !== null && <p class="or">{t().or}</p>}
      {!hasPasskey && domain !== undefined && <p class="quiet small">{t2().passkeysElsewhere(domain)}</p>}
      {field !== null && <CodeField key={field} label={field === "app" ? t2().appCode : t2().recoveryCode} isRecovery={field === "recovery"} isFocused form={form} />}
      <Wrong form={form} />
      {field !== null && <button class="button main" disabled={form.busy}>{t2().verify}</button>}
      {field === "recovery" && <p class="quiet small">{t2().lostAll}</p>}
      {field !== "recovery" && <button type="button" class="link small" onClick={() => setField("recovery")}>{t2().useRecoveryCode}</button>}
      {field === "recovery" && hasApp && <button type="button" class="link small" onClick={() => setField("app")}>{t2().useApp}</button>}
    </form>
  );
}

export function SetUpApp({ challenge, onAnswer }: AnswerProps): JSX.Element {
  const form = useForm((data) => onAnswer({ code: typed(data, "code").trim() }), t2().errors);
  const { secret = "", uri = "" } = challenge.totp ?? {};
  return (
    <form class="stack" onSubmit={form.submit}>
      <p>{t2().scanHint}</p>
      <div class="totp-setup">
        <Code text={uri} label={t2().qr} />
        <p class="quiet small">{t2().setupKey}</p>
        <code dir="ltr">{secret.replace(/.{4}(?=.)/g, "$& ")}</code>
        {uri.startsWith("otpauth://") && matchMedia("(pointer: coarse)").matches && <a class="link small" href={uri}>{t2().openApp}</a>}
      </div>
      <CodeField label={t2().appCode} isFocused={false} form={form} />
      <Wrong form={form} />
      <button class="button main" disabled={form.busy}>{t2().verify}</button>
    </form>
  );
}

export function SetUpPasskey({ challenge, onAnswer }: AnswerProps): JSX.Element {
  const form = useForm(async (data) => onAnswer(await answerWithPasskey(challenge), typed(data, "name")).catch(asPasskeyError), t2().errors);
  const { device_type, platform } = device();
  return (
    <form class="stack" onSubmit={form.submit}>
      <p>{t2().passkeyHint}</p>
      <label class="field">
        <span>{t2().passkeyName}</span>
        <input class="input" name="name" defaultValue={platform === "" ? device_type : `${device_type} (${platform})`} maxLength={40} autocomplete="off" />
      </label>
      <Wrong form={form} />
      <button class="button main" disabled={form.busy}>{t2().createPasskey}</button>
    </form>
  );
}

/** Lets the user choose the first factor. */
export function Enroll(props: AnswerProps): JSX.Element {
  const hasPasskey = canUsePasskeys(domainOf(props.challenge));
  const [isPasskey, setPasskey] = useState(hasPasskey);
  return (
    <div class="stack">
      <p class="quiet">{t2().mustEnroll}</p>
      {isPasskey ? <SetUpPasskey {...props} /> : <SetUpApp {...props} />}
      {hasPasskey && <button type="button" class="link small" onClick={() => setPasskey(!isPasskey)}>{isPasskey ? t2().addApp : t2().addPasskey}</button>}
    </div>
  );
}

export function RecoveryCodes({ codes, onDone }: { codes: readonly string[]; onDone(): void }): JSX.Element {
  const [isSaved, setSaved] = useState(false);
  const hint = useRef<HTMLParagraphElement>(null);
  // This replaces the form that had the focus.
  useEffect(() => hint.current?.focus(), []);
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(codes.join("\n"));
      say(t().copied);
    } catch (error) {
      say(explain(error));
    }
  };
  const download = (): void => saveFile(new Blob([`${t2().codesFile}\n\n${codes.join("\n")}\n`], { type: "text/plain" }), "messenger-recovery-codes.txt");
  return (
    <div class="stack">
      <p ref={hint} tabIndex={-1}>{t2().codesHint}</p>
      <ul class="recovery-codes" dir="ltr" aria-label={t2().recoveryCodes}>{codes.map((code) => <li key={code}>{code}</li>)}</ul>
      <div class="row">
        <button type="button" class="button grow" onClick={() => void copy()}><Icon name="copy" size={18} />{t2().copy}</button>
        <button type="button" class="button grow" onClick={download}><Icon name={moreIcons.install} size={18} />{t().download}</button>
      </div>
      <label class="box">
        <input type="checkbox" checked={isSaved} onChange={(event) => setSaved(event.currentTarget.checked)} />
        <span>{t2().savedCodes}</span>
      </label>
      <button type="button" class="button main" disabled={!isSaved} onClick={onDone}>{tlabel().done}</button>
    </div>
  );
}
