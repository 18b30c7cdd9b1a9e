// Accepts or declines a message request, in place of the composer.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { t } from "../../i18n";
import { td } from "../../i18n/dialogs";
import type { Thread } from "messenger-sdk/chat";
import { go } from "../../state/route";
import { attempt, nameOf, partner } from "../../state/store";

export function Request({ thread }: { thread: Thread }): JSX.Element {
  const other = partner(thread);
  const adder = other ?? thread.members.find((member) => member.admin)?.id ?? "";
  const [busy, setBusy] = useState(false);
  const answer = async (state: "accepted" | "declined", blocks = false): Promise<void> => {
    setBusy(true);
    const isDone = !blocks || other === null || (await attempt("block", { user: other, on: true })) !== undefined;
    if (isDone && (await attempt("settings", { thread: thread.id, change: { state } })) !== undefined && state === "declined") go({ page: "list" });
    setBusy(false);
  };
  return (
    <div class="request">
      <p><strong>{thread.group ? td().requestGroup(nameOf(adder)) : td().requestOf(nameOf(adder))}</strong></p>
      <p class="quiet small">{td().requestHint}</p>
      <div class="row">
        {other !== null && <button type="button" class="button danger" disabled={busy} onClick={() => void answer("declined", true)}>{t().block}</button>}
        <button type="button" class="button" disabled={busy} onClick={() => void answer("declined")}>{td().decline}</button>
        <button type="button" class="button main" disabled={busy} onClick={() => void answer("accepted")}>{td().accept}</button>
      </div>
    </div>
  );
}
