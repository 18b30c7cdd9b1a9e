// Notices that lead to the backup, restore and link dialogs. They never block the conversation.

import { signal } from "@preact/signals-core";
import type { ReactElement, ReactNode } from "react";
import { useStore } from "../hooks/store.js";
import { deviceName } from "../security/device-warning.js";
import { useUi } from "../shared/context.js";
import { IconButton } from "../shared/icons.js";
import { moreIcons } from "../shared/more-icons.js";
import { perUser } from "../shared/local.js";
import { replaceable } from "../shared/parts.js";
import { wordsOf } from "../strings/words.js";
import { BackupDialog } from "./backup.js";
import { LinkDialog } from "./link.js";
import { RestoreDialog } from "./restore.js";
import { wordsIn } from "./shared.js";

function Notice({ text, children, onDismiss }: { text: string; children: ReactNode; onDismiss(): void }): ReactElement {
  return (
    <div className="row backup-notice" role="status">
      <span className="grow small">
        {text} {children}
      </span>
      <IconButton icon="close" label={wordsIn(useUi()).dismiss} onClick={onDismiss} />
    </div>
  );
}

export const BackupNotice = /* @__PURE__ */ replaceable("BackupNotice", function BackupNotice({ offer }) {
  const ui = useUi();
  const words = wordsIn(ui);
  const isSetup = offer === "suggested" || offer === "ended";
  return (
    <Notice text={words.offers[offer]} onDismiss={() => void ui.attempt("decline", {})}>
      <button type="button" className="link" onClick={() => ui.openDialog(isSetup ? <BackupDialog isSetup /> : <RestoreDialog />)}>
        {isSetup ? words.protect : words.getThem}
      </button>
    </Notice>
  );
});

const dismissedOf = /* @__PURE__ */ perUser(() => signal<readonly string[]>([]));

/** Displays a link request. That of an unverified device is part of its warning instead. */
export const LinkNotice = /* @__PURE__ */ replaceable("LinkNotice", function LinkNotice() {
  const ui = useUi();
  const words = wordsIn(ui);
  const dismissed = dismissedOf(ui.chat);
  const skipped = [...useStore(dismissed), ...useStore(ui.chat.unverified).map(({ device }) => device)];
  const requester = useStore(ui.chat.asking).find(({ device }) => !skipped.includes(device));
  if (requester === undefined) return null;
  const name = deviceName(ui, requester);
  return (
    <Notice text={words.asksForMessages(name)} onDismiss={() => (dismissed.value = [...dismissed.value, requester.device])}>
      <button type="button" className="link" onClick={() => ui.openDialog(<LinkDialog device={requester.device} name={name} />)}>
        {wordsOf(ui.t).unverified.approve}
      </button>
    </Notice>
  );
});

export function OpenBackup(): ReactElement {
  const ui = useUi();
  return <IconButton icon={moreIcons.key} label={wordsIn(ui).backup} onClick={() => ui.openDialog(<BackupDialog />)} />;
}
