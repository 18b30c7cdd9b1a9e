// The state of a streamed reply, below its text.

import { useState, type ReactElement } from "react";
import { useUi } from "../shared/context.js";
import { Icon } from "../shared/icons.js";
import { replaceable, type ThreadMessageProps } from "../shared/parts.js";
import bots from "../strings/generated/bots.js";
import cards from "../strings/generated/cards.js";
import { stringsOf } from "../strings/index.js";
import { useFocusReturn } from "./focus-return.js";

function Writing({ thread, message }: ThreadMessageProps): ReactElement {
  const { t, attempt } = useUi();
  const words = stringsOf(t, cards);
  const [isStopping, setStopping] = useState(false);
  const stop = (): void => {
    if (isStopping) return;
    setStopping(true);
    void attempt("stopStream", { thread: message.thread, id: message.id }).then(() => setStopping(false));
  };
  return (
    <div ref={useFocusReturn<HTMLDivElement>()} className="stream-state open">
      {words.writing}
      {!thread.left && (
        <button type="button" className="button" aria-disabled={isStopping} onClick={stop}>
          {words.stop}
        </button>
      )}
    </div>
  );
}

export const StreamState = /* @__PURE__ */ replaceable("StreamState", function StreamState({ thread, message }) {
  const words = stringsOf(useUi().t, bots);
  const { stream } = message;
  if (stream === "open") return <Writing thread={thread} message={message} />;
  if (stream !== "stopped" && stream !== "timed_out") return null;
  return (
    <div className="stream-state">
      <Icon name={stream === "stopped" ? "block" : "alert"} size={14} />
      {words.ends[stream]}
    </div>
  );
});
