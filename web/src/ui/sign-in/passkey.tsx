// The button that signs in with a passkey alone.

import type { JSX } from "preact";
import { t2 } from "../../i18n/two-factor";
import { enter } from "../../state/enter";
import { useForm, Wrong } from "../shared/form";
import { Icon } from "#react/shared/icons";
import { moreIcons } from "#react/shared/more-icons";
import { beginWithPasskey } from "../two-factor/sign-in";

export function PasskeyButton(): JSX.Element {
  const signIn = (): Promise<void> => enter(beginWithPasskey);
  const form = useForm(signIn, t2().errors);
  return (
    <>
      <button type="button" class="button" disabled={form.busy} onClick={() => form.run(signIn)}><Icon name={moreIcons.key} size={18} />{t2().signInWithPasskey}</button>
      <Wrong form={form} />
    </>
  );
}
