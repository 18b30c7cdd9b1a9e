// Displays the open menu, and moves the focus in it.

import type * as React from "react";
import { useLayoutEffect, useRef, type ReactElement } from "react";
import { useUi } from "./context.js";
import { focus, focused } from "./dom.js";
import { Icon } from "./icons.js";
import type { OpenMenu } from "./overlays.js";
import { replaceable } from "./parts.js";

const MenuEntry = /* @__PURE__ */ replaceable("MenuEntry", function MenuEntry({ item, onSelect }) {
  return (
    <button
      type="button"
      tabIndex={-1}
      className={item.danger === true ? "danger" : ""}
      {...(item.checked === undefined ? { role: "menuitem" as const } : { role: "menuitemradio" as const, "aria-checked": item.checked })}
      onClick={onSelect}
    >
      {item.icon !== undefined && <Icon name={item.icon} size={19} />}
      <span className="grow">{item.label}</span>
      {item.checked === true && <Icon name="check" size={18} />}
    </button>
  );
});

export function MenuPopover({ open }: { open: OpenMenu }): ReactElement {
  const { menu, closeMenu } = useUi();
  const element = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const box = element.current;
    if (box === null) return;
    if (!box.matches(":popover-open")) box.showPopover();
    const { width, height } = box.getBoundingClientRect();
    const margin = 8;
    box.style.left = `${Math.max(margin, Math.min(open.x - (getComputedStyle(box).direction === "rtl" ? width : 0), innerWidth - width - margin))}px`;
    box.style.top = `${Math.max(margin, open.y + height + margin > innerHeight ? Math.min(open.y, innerHeight) - height - margin : open.y)}px`;
    focus(box.querySelector<HTMLElement>("input, [role^=menuitem]"));
    // React 18 has no `onToggle` for popovers.
    box.ontoggle = (event) => {
      if (event.newState !== "closed" || menu.peek() !== open) return;
      // A click on another control keeps the focus there.
      if (focused() === document.body || box.contains(focused())) closeMenu();
      else menu.value = null;
    };
  }, [open]);
  const move = (event: React.KeyboardEvent): void => {
    if (open.label !== undefined) return;
    const items = [...(element.current?.querySelectorAll<HTMLElement>("[role^=menuitem]") ?? [])];
    const at = items.indexOf(focused() as HTMLElement);
    const right = getComputedStyle(event.currentTarget).direction === "rtl" ? -1 : 1;
    const step = { ArrowDown: 1, ArrowRight: right, ArrowUp: -1, ArrowLeft: -right }[event.key];
    if (step !== undefined) items[(at + step + items.length) % items.length]?.focus();
    else if (event.key === "Home") items[0]?.focus();
    else if (event.key === "End") items.at(-1)?.focus();
    else if (event.key === "Escape" || event.key === "Tab") closeMenu();
    else return;
    event.preventDefault();
    event.stopPropagation();
  };
  return (
    <div
      ref={element}
      className="menu"
      {...(open.label === undefined ? { role: "menu" as const } : { role: "dialog" as const, "aria-label": open.label })}
      popover="auto"
      tabIndex={-1}
      onKeyDown={move}
    >
      {open.top}
      {open.items.map((item, index) =>
        item === null ? (
          <hr key={index} />
        ) : (
          <MenuEntry
            key={index}
            item={item}
            onSelect={() => {
              closeMenu();
              item.run();
            }}
          />
        ),
      )}
    </div>
  );
}
