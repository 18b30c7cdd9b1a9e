// Accepts or declines a message request, in place of the composer.

import { useState, type ReactElement } from "react";
import { useUi } from "../shared/context.js";
import { replaceable } from "../shared/parts.js";
import { wordsOf } from "../strings/words.js";

export const MessageRequest = /* @__PURE__ */ replaceable("MessageRequest", function MessageRequest({ thread, onDeclined }): ReactElement {
  const { t, partner, nameOf, attempt } = useUi();
  const words = wordsOf(t);
  const other = partner(thread);
  const adder = other ?? thread.members.find((member) => member.admin)?.id ?? "";
  const [busy, setBusy] = useState(false);
  const answer = async (state: "accepted" | "declined", blocks = false): Promise<void> => {
    setBusy(true);
    const isDone = !blocks || other === null || (await attempt("block", { user: other, on: true })) !== undefined;
    if (isDone && (await attempt("settings", { thread: thread.id, change: { state } })) !== undefined && state === "declined")
      onDeclined?.();
    setBusy(false);
  };
  return (
    <div className="request">
      <p>
        <strong>{thread.group ? words.requestGroup(nameOf(adder)) : words.requestOf(nameOf(adder))}</strong>
      </p>
      <p className="quiet small">{words.requestHint}</p>
      <div className="row">
        {other !== null && (
          <button type="button" className="button danger" disabled={busy} onClick={() => void answer("declined", true)}>
            {t.block}
          </button>
        )}
        <button type="button" className="button" disabled={busy} onClick={() => void answer("declined")}>
          {words.decline}
        </button>
        <button type="button" className="button main" disabled={busy} onClick={() => void answer("accepted")}>
          {words.accept}
        </button>
      </div>
    </div>
  );
});
