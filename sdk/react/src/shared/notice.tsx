// States in which a component cannot display or send messages.

import type { ReactElement } from "react";
import { extrasChunk } from "../chunks.js";
import { useStore } from "../hooks/store.js";
import { useUi } from "./context.js";
import { Icon } from "./icons.js";
import { useLazy } from "./lazy.js";
import { replaceable } from "./parts.js";

/** Reports that the chat could not start, has no keys or is disconnected, and offers the remedy. */
export const ConnectionNotice = /* @__PURE__ */ replaceable("ConnectionNotice", function ConnectionNotice() {
  const { chat, t } = useUi();
  const failure = useStore(chat.failure);
  const connection = useStore(chat.connection);
  const keyStoreError = useStore(chat.keyStoreError);
  const extras = useLazy(extrasChunk, Boolean(keyStoreError));
  const isStopped = connection === "replaced" || connection === "refused";
  if (failure === null && !isStopped)
    return connection === "offline" || connection === "suspended" ? (
      <p className="notice" aria-live="polite">
        <Icon name="alert" size={16} />
        {connection === "offline" ? t.offline : t.errors.suspended}
      </p>
    ) : keyStoreError && extras ? (
      <extras.DamagedKeys error={keyStoreError} />
    ) : null;
  return (
    <p className="notice" role="alert">
      <Icon name="alert" size={16} />
      <span className="grow">{failure ? `${t.errors.not_started} ${failure.error.message}` : isStopped && t.disconnected[connection]}</span>
      <button type="button" className="link" onClick={() => (failure ? failure.retry() : chat.resume())}>
        {failure ? t.retry : t.reconnect}
      </button>
    </p>
  );
});

export const Placeholder = /* @__PURE__ */ replaceable("Placeholder", ({ text }) => (
  <p className="empty quiet" role="status">
    {text}
  </p>
));

/** Unless the user signed out, the application may be able to supply a token again. */
export function SignedOut({ reason }: { reason: string }): ReactElement {
  const { chat, t } = useUi();
  return (
    <>
      <Placeholder text={t.errors.signed_out} />
      {reason && (
        <p className="over">
          <button type="button" className="button" onClick={() => chat.open()}>
            {t.retry}
          </button>
        </p>
      )}
    </>
  );
}
