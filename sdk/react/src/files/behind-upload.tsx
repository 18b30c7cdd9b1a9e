// Explains that a message waits for an earlier upload, and offers to send it first.

import type { Message } from "messenger-sdk/chat";
import { useEffect, useState, type ReactElement } from "react";
import { focusField } from "../conversation/pane.js";
import { useUi } from "../shared/context.js";
import { wordsOf } from "../strings/words.js";

/** A short upload ends before the note appears. */
const PATIENCE_MS = 2_000;

export function BehindUpload({ message: { thread, id, at } }: { message: Message }): ReactElement | null {
  const { chat, t, isOnline, attempt } = useUi();
  const words = wordsOf(t);
  const [isLong, setLong] = useState(Date.now() - at > PATIENCE_MS);
  useEffect(() => {
    const timer = setTimeout(() => setLong(true), PATIENCE_MS);
    return () => clearTimeout(timer);
  }, []);
  if (!isLong || !isOnline) return null;
  return (
    <p className="held">
      {words.behindUpload}{" "}
      <button
        type="button"
        className="link"
        onClick={(event) => {
          if (event.detail === 0) focusField(chat, event.currentTarget);
          void attempt("sendNow", { thread, id });
        }}
      >
        {words.sendNow}
      </button>
    </p>
  );
}
