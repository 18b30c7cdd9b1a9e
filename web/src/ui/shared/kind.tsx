// Labels a conversation as end-to-end encrypted or readable by the server.

import type { JSX } from "preact";
import { t } from "../../i18n";
import type { Thread } from "messenger-sdk/chat";
import { Icon } from "./icons";

/** In a list, an encrypted conversation and a channel, which is always readable, have only an icon. `full` adds the text. */
export function KindMark({ thread, full = false }: { thread: Thread; full?: boolean }): JSX.Element {
  if (thread.readable && thread.channel && !full) return <Icon name="eye" size={14} label={t().kinds.server} />;
  if (thread.readable) return <span class="kind readable"><Icon name="eye" size={13} />{t().kinds.server}</span>;
  return full ? <span class="kind"><Icon name="lock" size={13} />{t().encrypted}</span> : <Icon name="lock" size={13} label={t().kinds.e2e} />;
}
