// Files that have the type of a picture and are none: they are shown as what they are.

import { signal } from "@preact/signals-core";
import type { Attachment, Chat } from "messenger-sdk/chat";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { perUser } from "../shared/local.js";
import { kindOf } from "../text/files.js";

/** Ids of those that the browser could not open. */
const unopenedOf = /* @__PURE__ */ perUser(() => signal<ReadonlySet<string>>(new Set()));

/** Call this only for the whole file, because a valid photo may have a broken thumbnail. */
export function notPicture(chat: Chat, { id }: Attachment): void {
  const unopened = unopenedOf(chat);
  unopened.value = new Set(unopened.peek()).add(id);
}

export function useShownAs(): (file: Attachment) => ReturnType<typeof kindOf> {
  const { chat } = useUi();
  const unopened = useStore(unopenedOf(chat));
  return (file) => (unopened.has(file.id) ? "file" : kindOf(file));
}
