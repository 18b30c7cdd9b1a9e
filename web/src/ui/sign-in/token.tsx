// Sign-in with a token of another issuer.

import type { JSX } from "preact";
import { t } from "../../i18n";
import { td } from "../../i18n/dialogs";
import { typed, useForm, Wrong } from "../shared/form";

async function signInByToken(token: string): Promise<void> {
  await (await import("../../state/enter")).enterByToken(token);
}

export function Token(): JSX.Element {
  const form = useForm((data) => signInByToken(typed(data, "token").trim()));
  return (
    <form onSubmit={form.submit}>
      <label class="field">
        <span>{td().token}</span>
        <textarea class="input token" name="token" rows={5} required spellcheck={false} autocomplete="off" />
        <span class="hint">{td().tokenHint} {td().tokenEnds}</span>
      </label>
      <Wrong form={form} />
      <button class="button main" disabled={form.busy}>{t().signIn}</button>
    </form>
  );
}
