// The way to all that shows, records and prepares files, which is loaded when it is first needed (`../files/`).

import { signal } from "@preact/signals";
import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import type { Message } from "messenger-sdk/chat";
import { explain, say } from "../../state/store";

type Parts = typeof import("../files");

export const parts = signal<Parts | null>(null);
let loading = false;

/** Loads it, and says so if it can't be. */
export function withParts(use?: (parts: Parts) => void): void {
  if (parts.peek() !== null) return use?.(parts.peek() as Parts);
  if (loading && use === undefined) return;
  loading = true;
  import("../files").then(
    (loaded) => {
      parts.value = loaded;
      use?.(loaded);
    },
    (error: unknown) => {
      loading = false;
      say(explain(error));
    },
  );
}

/** A message's files; `small` is one picture beside a quote. */
export function Attachments({ message, small = false }: { message: Message; small?: boolean }): JSX.Element | null {
  const loaded = parts.value;
  const isNeeded = message.files.length > 0;
  useEffect(() => {
    if (isNeeded) withParts();
  }, [isNeeded]);
  if (!isNeeded || loaded === null) return null;
  return small ? <loaded.Small message={message} /> : <loaded.Files message={message} />;
}
