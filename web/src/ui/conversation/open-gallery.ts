// Loads and opens the gallery of a conversation.

import { explain, say } from "../../state/store";

export function openGallery(thread: string): void {
  import("./gallery").then(
    (gallery) => gallery.openGallery(thread),
    (error: unknown) => say(explain(error)),
  );
}
