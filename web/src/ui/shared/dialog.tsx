// Dialogs, menus and the short notice at the bottom.

import { signal } from "@preact/signals";
import type { ComponentChildren, JSX, VNode } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { t } from "../../i18n";
import { closeOpenMenu, dialogs } from "../../state/route";
import { toast } from "../../state/store";
import { Icon, IconButton, type IconName } from "./icons";

export function openDialog(dialog: VNode): void {
  dialogs.value = [...dialogs.peek(), dialog];
}

export function closeDialog(): void {
  dialogs.value = dialogs.peek().slice(0, -1);
}

export function closeDialogs(): void {
  dialogs.value = [];
}

export function Dialogs(): JSX.Element {
  // Only the uppermost is seen; the others wait behind it.
  const top = dialogs.value.length - 1;
  return <>{dialogs.value.map((dialog, index) => <div key={index} class={index < top ? "under" : ""}>{dialog}</div>)}</>;
}

export function Dialog({ title, children, footer }: { title: string; children: ComponentChildren; footer?: ComponentChildren }): JSX.Element {
  const element = useRef<HTMLDialogElement>(null);
  const [isNested] = useState(() => dialogs.peek().length > 1);
  useLayoutEffect(() => {
    const opener = document.activeElement;
    const dialog = element.current;
    dialog?.showModal();
    return () => {
      if (menu.peek()?.dialog === dialog) closeMenu();
      if (opener instanceof HTMLElement) opener.focus();
    };
  }, []);
  return (
    <dialog
      ref={element}
      class={isNested ? "nested" : ""}
      aria-label={title}
      onCancel={(event) => {
        event.preventDefault();
        closeDialog();
      }}
      onClick={(event) => event.target === element.current && closeDialogs()}
    >
      <header>
        {isNested && <IconButton icon="back" label={t().back} onClick={closeDialog} />}
        <h2>{title}</h2>
        <IconButton icon="close" label={t().close} onClick={closeDialogs} />
      </header>
      <div class="body">{children}</div>
      {footer !== undefined && <footer>{footer}</footer>}
      <Menu within={element} />
    </dialog>
  );
}

/** Asks before something that can't be undone. */
export function ask(question: string, hint: string, action: string, run: () => void): void {
  openDialog(
    <Dialog
      title={question}
      footer={
        <>
          <button type="button" class="button" onClick={closeDialog}>{t().cancel}</button>
          <button
            type="button"
            class="button danger"
            onClick={() => {
              closeDialog();
              run();
            }}
          >
            {action}
          </button>
        </>
      }
    >
      <p class="quiet">{hint}</p>
    </Dialog>,
  );
}

export interface MenuItem {
  icon?: IconName;
  label: string;
  danger?: boolean;
  checked?: boolean;
  run(): void;
}

interface OpenMenu {
  items: (MenuItem | null)[];
  x: number;
  y: number;
  opener: Element | null;
  /** The dialog that it was opened in. */
  dialog: Element | null;
  top?: ComponentChildren;
  /** What a panel is called, which has no items but content of its own. */
  label?: string;
}

const menu = signal<OpenMenu | null>(null);

/** Opens a menu at a button, or where the pointer is. `null` draws a line. */
export function openMenu(event: MouseEvent | KeyboardEvent, items: (MenuItem | null)[], top?: ComponentChildren): void {
  event.preventDefault();
  event.stopPropagation();
  const target = event.currentTarget as Element;
  const box = target.getBoundingClientRect();
  const isPointed = event instanceof MouseEvent && event.type === "contextmenu" && event.clientX > 0;
  const [x, y] = isPointed ? [event.clientX, event.clientY] : [box.left, Math.min(box.bottom + 4, innerHeight - 8)];
  menu.value = { items, x, y, opener: document.activeElement, dialog: target.closest("dialog"), top };
  closeOpenMenu.value = closeMenu;
}

/** Opens a small panel at a button. */
export function openPanel(event: MouseEvent, label: string, content: ComponentChildren): void {
  openMenu(event, [], content);
  if (menu.peek() !== null) menu.value = { ...(menu.peek() as OpenMenu), label };
}

export function closeMenu(): void {
  const opener = menu.peek()?.opener;
  menu.value = null;
  closeOpenMenu.value = null;
  if (opener instanceof HTMLElement && opener.isConnected) opener.focus({ preventScroll: true });
}

/** Everything outside a modal dialog is inert, so each dialog renders its own menus. */
export function Menu({ within }: { within?: { current: Element | null } }): JSX.Element | null {
  const element = useRef<HTMLDivElement>(null);
  const isHere = menu.value?.dialog ? menu.value.dialog === within?.current : within === undefined;
  const open = isHere ? menu.value : null;
  useLayoutEffect(() => {
    const box = element.current;
    if (open === null || box === null) return;
    if (!box.matches(":popover-open")) box.showPopover();
    const { width, height } = box.getBoundingClientRect();
    const margin = 8;
    box.style.left = `${Math.max(margin, Math.min(open.x, innerWidth - width - margin))}px`;
    box.style.top = `${Math.max(margin, open.y + height + margin > innerHeight ? Math.min(open.y, innerHeight) - height - margin : open.y)}px`;
    box.querySelector<HTMLElement>("input, [role^=menuitem]")?.focus({ preventScroll: true });
  }, [open]);
  if (open === null) return null;
  const move = (event: KeyboardEvent): void => {
    if (open.label !== undefined) return;
    const items = [...(element.current?.querySelectorAll<HTMLElement>("[role^=menuitem]") ?? [])];
    const at = items.indexOf(document.activeElement as HTMLElement);
    const step = { ArrowDown: 1, ArrowRight: 1, ArrowUp: -1, ArrowLeft: -1 }[event.key];
    if (step !== undefined) items[(at + step + items.length) % items.length]?.focus();
    else if (event.key === "Home") items[0]?.focus();
    else if (event.key === "End") items.at(-1)?.focus();
    else if (event.key === "Escape" || event.key === "Tab") closeMenu();
    else return;
    event.preventDefault();
    event.stopPropagation();
  };
  return (
    <div ref={element} class="menu" {...(open.label === undefined ? { role: "menu" as const } : { role: "dialog" as const, "aria-label": open.label })} popover="auto" tabIndex={-1} onKeyDown={move} onToggle={(event) => event.newState === "closed" && menu.peek() === open && closeMenu()}>
      {open.top}
      {open.items.map((item, index) =>
        item === null ? (
          <hr key={index} />
        ) : (
          <button
            key={index}
            type="button"
            tabIndex={-1}
            class={item.danger === true ? "danger" : ""}
            {...(item.checked === undefined ? { role: "menuitem" as const } : { role: "menuitemradio" as const, "aria-checked": item.checked })}
            onClick={() => {
              closeMenu();
              item.run();
            }}
          >
            {item.icon !== undefined && <Icon name={item.icon} size={19} />}
            <span class="grow">{item.label}</span>
            {item.checked === true && <Icon name="check" size={18} />}
          </button>
        ),
      )}
    </div>
  );
}

export function Toast(): JSX.Element {
  const shown = toast.value;
  const element = useRef<HTMLDivElement>(null);
  // Above an open dialog, too.
  useEffect(() => {
    if (shown !== null) element.current?.showPopover?.();
  }, [shown]);
  return (
    <div role="status">
      {shown !== null && (
        <div ref={element} class="toast" popover="manual">
          {shown.text}
          {shown.action !== undefined && (
            <button
              type="button"
              class="link"
              onClick={() => {
                toast.value = null;
                shown.action?.run();
              }}
            >
              {shown.action.label}
            </button>
          )}
        </div>
      )}
    </div>
  );
}
