// Explains why a message has not been sent, and offers to send it again.

import type { ReactElement } from "react";
import { filesChunk } from "../chunks.js";
import { HeldForKeys } from "../security/key-warning.js";
import { useUi } from "../shared/context.js";
import { useLazy } from "../shared/lazy.js";
import type { ThreadMessageProps } from "../shared/parts.js";
import limits from "../strings/generated/limits.js";
import { stringsOf } from "../strings/index.js";
import { wordsOf } from "../strings/words.js";
import { Held } from "./held.js";

export function UnsentReason({ thread, message }: ThreadMessageProps): ReactElement | null {
  const ui = useUi();
  const { t, sentence, attempt } = ui;
  const { outgoing, error } = message;
  const files = useLazy(filesChunk, message.files.length > 0 || error === "behind_upload");
  if (outgoing === null || error === null) return null;
  if (outgoing === "waiting") {
    if (error === "slow_mode") return <p className="held">{stringsOf(t, limits).slowModeHeld}</p>;
    if (error === "behind_upload") return files ? <files.BehindUpload message={message} /> : null;
    if (error === "nobody") return <Held thread={thread} />;
    if (error === "keys_changed") return <HeldForKeys thread={thread} />;
    return <p className="held">{wordsOf(t).delayed(t.delays[error] ?? wordsOf(t).failedWith(error))}</p>;
  }
  const given = thread.readable && message.reason !== undefined ? `${t.failed}: ${message.reason}` : undefined;
  // The suspension that rejected the message has ended.
  const outdated = error === "suspended" && ui.isOnline ? t.failed : undefined;
  const reason =
    outdated ??
    given ??
    (message.files.length > 0 ? files?.fileSentence(ui, error) : undefined) ??
    sentence(error) ??
    wordsOf(t).failedWith(error);
  const isFinal = error === "user_deleted";
  return (
    <button
      type="button"
      className="again"
      onClick={() => void attempt(isFinal ? "discard" : "resend", { thread: message.thread, id: message.id })}
    >
      {reason} <span className="link">{isFinal ? wordsOf(t).discard : t.retry}</span>
    </button>
  );
}
