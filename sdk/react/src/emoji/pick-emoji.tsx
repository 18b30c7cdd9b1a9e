// Opens the emoji picker, which is loaded on demand.

import { extrasChunk } from "../chunks.js";
import type { Ui } from "../shared/context.js";
import { withLazy } from "../shared/lazy.js";
import type { MenuEvent } from "../shared/overlays.js";

export function pickEmoji(ui: Ui, event: MenuEvent, label: string, onPick: (emoji: string) => void): void {
  const { fail, openMenu, closeMenu } = ui;
  const { loaded } = extrasChunk;
  // The panel is positioned from a click event, so the click is repeated once the picker is loaded.
  const button = event.currentTarget as HTMLElement;
  if (!loaded) return withLazy(extrasChunk, () => button.click(), fail);
  const pick = (emoji: string): void => {
    closeMenu();
    onPick(emoji);
  };
  openMenu(event, [], <loaded.EmojiPicker onPick={pick} />, label);
}
