// The open dialogs, menu and notice of one surface.

import { signal } from "@preact/signals-core";
import type { ReactElement, ReactNode } from "react";
import { focus, focused } from "./dom.js";
import type { IconName } from "./icons.js";

export interface MenuItem {
  icon?: IconName;
  label: string;
  danger?: boolean;
  checked?: boolean;
  run(): void;
}

export interface OpenMenu {
  items: (MenuItem | null)[];
  x: number;
  y: number;
  opener: HTMLElement | null;
  /** The dialog that it was opened in. */
  dialog: Element | null;
  top?: ReactNode;
  /** The accessible name of a panel. */
  label?: string | undefined;
}

export interface Notice {
  text: string;
  action: { label: string; run(): void } | undefined;
}

/** A browser or React event that opens a menu. */
export type MenuEvent = Pick<Event, "type" | "currentTarget" | "preventDefault" | "stopPropagation"> & {
  clientX?: number;
  clientY?: number;
};

/** How long a notice is displayed. A long one gets more time. */
const TOAST_MS = 5000;
const TOAST_MS_PER_CHARACTER = 60;

export type Overlays = ReturnType<typeof createOverlays>;

export function createOverlays() {
  const dialogs = signal<readonly ReactElement[]>([]);
  const menu = signal<OpenMenu | null>(null);
  const toast = signal<Notice | null>(null);
  let timer: ReturnType<typeof setTimeout> | undefined;
  return {
    /** The uppermost dialog is last. */
    dialogs,
    menu,
    toast,
    openDialog: (dialog: ReactElement): void => void (dialogs.value = [...dialogs.peek(), dialog]),
    closeDialog: (): void => void (dialogs.value = dialogs.peek().slice(0, -1)),
    closeDialogs: (): void => void (dialogs.value = []),
    /** Opens a menu at a button or the pointer. A `null` item is a separator. With a `label`, it is a panel that contains only `top`. */
    openMenu(event: MenuEvent, items: (MenuItem | null)[], top?: ReactNode, label?: string): void {
      event.preventDefault();
      event.stopPropagation();
      const { clientX = 0, clientY = 0 } = event;
      const target = event.currentTarget as Element;
      const box = target.getBoundingClientRect();
      const start = getComputedStyle(target).direction === "rtl" ? box.right : box.left;
      const [x, y] = event.type === "contextmenu" && clientX > 0 ? [clientX, clientY] : [start, Math.min(box.bottom + 4, innerHeight - 8)];
      menu.value = { items, x, y, opener: menu.peek()?.opener ?? focused(), dialog: target.closest(".messenger dialog"), top, label };
    },
    closeMenu(): void {
      const opener = menu.peek()?.opener;
      menu.value = null;
      focus(opener);
    },
    /** Displays a short notice. */
    notify(text: string, action?: Notice["action"]): void {
      if (text === "") return;
      toast.value = { text, action };
      clearTimeout(timer);
      timer = setTimeout(() => (toast.value = null), Math.max(TOAST_MS, text.length * TOAST_MS_PER_CHARACTER));
    },
  };
}
