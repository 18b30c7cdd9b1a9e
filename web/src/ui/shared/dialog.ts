// The components' dialogs and menus, bound to this page.

import { ask as askIn } from "#react/shared/dialog";
import type { JSX } from "preact";
import { overlays } from "../../state/overlays";
import { ui } from "../../state/store";

export { Dialog, type MenuItem } from "messenger-react";
export const { openDialog, closeDialog, closeDialogs, openMenu } = overlays;

/** Requests confirmation of an action that cannot be undone. */
export function ask(question: string, hint: string, action: string, run: () => void, details?: JSX.Element): void {
  askIn(ui.peek(), question, hint, action, run, details);
}
