// Says that the engine could not start, and tries again.

import type { JSX } from "preact";
import { startFailure } from "#sdk/chat/tabs/link";
import { t } from "../../i18n";
import { Icon } from "./icons";

export function StartFailure(): JSX.Element | null {
  const failure = startFailure.value;
  if (failure === null) return null;
  return (
    <p class="notice" role="alert">
      <Icon name="alert" size={16} />
      <span class="grow">{t().errors.not_started} {failure.error.message}</span>
      <button type="button" class="link" onClick={() => failure.retry()}>{t().retry}</button>
    </p>
  );
}
