// Confirms signing out another device, which cannot be undone.

import type { Sessions } from "messenger-sdk";
import type { JSX } from "preact";
import { t } from "../../i18n";
import { td } from "../../i18n/dialogs";
import { call } from "../../state/store";
import { closeDialog, Dialog } from "../shared/dialog";
import { useForm, Wrong } from "../shared/form";
import { useValue } from "../team/loading";
import { OwnIntegrations } from "./own-integrations";

export function EndSession({
  session,
  name,
  onEnded,
}: {
  session: Sessions["sessions"][number];
  name: string;
  onEnded(): void;
}): JSX.Element {
  const isProgram = session.kind === "app" || session.kind === "api_key";
  // The backup's state is unknown if this device cannot open its key store.
  const backup = useValue(() => call("backup", {})).value;
  const form = useForm(async () => {
    await call("removeDevice", { device: session.device_id });
    closeDialog();
    onEnded();
  });
  const footer = (
    <>
      <button type="button" class="button" onClick={closeDialog}>
        {t().cancel}
      </button>
      <button class="button danger" form="end-session" disabled={form.busy}>
        {td().signOut}
      </button>
    </>
  );
  return (
    <Dialog title={td().endSessionAsk(name)} footer={footer}>
      <form id="end-session" class="stack" onSubmit={form.submit}>
        <p>{isProgram ? td().endProgramHint : td().endSessionHint}</p>
        {!isProgram && backup?.exists === false && <p class="wrong">{td().endSessionNoBackup}</p>}
        {!isProgram && backup?.exists && (backup.key === null || backup.isKeyUnsaved) && (
          <p class={backup.key === null ? "wrong" : "quiet"}>{backup.key === null ? td().endSessionLocked : td().keyUnsaved}</p>
        )}
        <OwnIntegrations device={session.device_id} />
        <Wrong form={form} />
      </form>
    </Dialog>
  );
}
