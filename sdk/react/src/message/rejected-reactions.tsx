// Reports the reactions that were rejected after they had waited to be sent. Loaded on demand.

import type { Message } from "messenger-sdk/chat";
import type { ReactElement } from "react";
import { Emoji } from "../emoji/emoji.js";
import { useUi } from "../shared/context.js";
import { wordsOf } from "../strings/words.js";

export function RejectedReactions({ message: { thread, id, unsentReactions = [] } }: { message: Message }): ReactElement {
  const { t, sentence, attempt } = useUi();
  return (
    <>
      {unsentReactions.map(
        ({ emoji, on, error }) =>
          error && (
            <p key={emoji} className="again" role="alert">
              <Emoji text={emoji} /> {sentence(error) ? `${t.failed}: ${sentence(error)}` : wordsOf(t).failedWith(error)}{" "}
              <button type="button" className="link" onClick={() => void attempt("react", { thread, id, emoji, on })}>
                {t.retry}
              </button>
              {" · "}
              <button type="button" className="link" onClick={() => void attempt("discard", { thread, id, emoji })}>
                {wordsOf(t).discard}
              </button>
            </p>
          ),
      )}
    </>
  );
}
