// Opens dialogs that are loaded with the first of them.

import type { VNode } from "preact";
import { explain, say } from "../state/store";
import { openDialog } from "./shared/dialog";

export function openPage(draw: (pages: typeof import("./pages")) => VNode): void {
  import("./pages").then((pages) => openDialog(draw(pages)), (error: unknown) => say(explain(error)));
}
