// Files that have the type of a picture and are none: they are shown as what they are.

import { signal } from "@preact/signals";
import type { Attachment } from "messenger-sdk/chat";
import { kindOf, type Kind } from "../../text/files";

/** Ids of those that the browser could not open. */
const unopened = signal<ReadonlySet<string>>(new Set());

/** For the whole file alone: a good photo may have a broken thumbnail. */
export function notPicture({ id }: Attachment): void {
  unopened.value = new Set(unopened.peek()).add(id);
}

export function shownAs(file: Attachment): Kind {
  return unopened.value.has(file.id) ? "file" : kindOf(file);
}
