// The composer, or the reason why the user cannot write.

import type { ReactElement } from "react";
import { extrasChunk, membershipChunk } from "../chunks.js";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { useLazy } from "../shared/lazy.js";
import type { PartProps } from "../shared/parts.js";
import { whyClosed } from "./closed.js";
import { ComposerForm } from "./composer.js";

export function Footer(props: PartProps["Composer"]): ReactElement | null {
  const ui = useUi();
  const { chat, t, partner, isBlocked, attempt } = ui;
  const { thread, root, hidden, onDeclined } = props;
  const isRequest = thread.state === "requested" && root === undefined;
  const extras = useLazy(extrasChunk, isRequest);
  const membership = useLazy(membershipChunk, Boolean(thread.continuedIn));
  const lacksEncryption = useStore(chat.timeline(thread.id), ({ error }) => error?.code === "encryption_unavailable");
  const lacksKeys = useStore(chat.keyStoreError) && !thread.readable;
  const closed = whyClosed(ui, thread);
  if (closed === null) return lacksEncryption || lacksKeys ? null : <ComposerForm {...props} />;
  const user = partner(thread) ?? "";
  const canUnblock = root === undefined && isBlocked(thread) && !chat.people.peek().get(user)?.deleted;
  return (
    <>
      {closed && !hidden && (
        <p className="over quiet">
          {closed} {membership && thread.continuedIn && !thread.left && <membership.OpenContinuation thread={thread} />}
          {canUnblock && (
            <button type="button" className="link" onClick={() => void attempt("block", { user, on: false })}>
              {t.unblock}
            </button>
          )}
        </p>
      )}
      {isRequest && extras === null && <p className="over quiet">{t.partFailed}</p>}
      {isRequest && extras && <extras.MessageRequest thread={thread} onDeclined={onDeclined} />}
    </>
  );
}
