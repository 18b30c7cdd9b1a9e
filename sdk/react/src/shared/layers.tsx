// Displays what is open above the chat: dialogs, a menu and the short notice at the bottom.

import { useEffect, useRef, type ReactElement } from "react";
import { menusChunk } from "../chunks.js";
import { useStore } from "../hooks/store.js";
import { useUi } from "./context.js";
import { useLazy } from "./lazy.js";
import type { OpenMenu } from "./overlays.js";
import { replaceable } from "./parts.js";

export function Dialogs(): ReactElement {
  const { dialogs } = useUi();
  const open = useStore(dialogs);
  // Only the uppermost is seen; the others wait behind it.
  const top = open.length - 1;
  return (
    <>
      {open.map((dialog, index) => (
        <div key={index} className={index < top ? "under" : ""}>
          {dialog}
        </div>
      ))}
    </>
  );
}

/** Everything outside a modal dialog is inert, so each dialog renders its own menus. */
export function Menu({ within }: { within?: { current: Element | null } }): ReactElement | null {
  const current = useStore(useUi().menu);
  const isHere = current?.dialog ? current.dialog === within?.current : within === undefined;
  return current && isHere ? <LoadedMenu open={current} /> : null;
}

function LoadedMenu({ open }: { open: OpenMenu }): ReactElement | null {
  const { closeMenu } = useUi();
  const menus = useLazy(menusChunk);
  // The failure has been reported, and the next menu requests the module again.
  useEffect(() => void (menus === null && closeMenu()), [menus]);
  return menus ? <menus.MenuPopover open={open} /> : null;
}

const ToastBox = /* @__PURE__ */ replaceable("Toast", function ToastBox({ text, action }) {
  const { toast } = useUi();
  const element = useRef<HTMLDivElement>(null);
  // A popover is displayed above an open dialog.
  useEffect(() => void element.current?.showPopover?.(), []);
  const run = (): void => {
    toast.value = null;
    action?.run();
  };
  return (
    <div ref={element} className="toast" popover="manual">
      {text}
      {action && (
        <button type="button" className="link" onClick={run}>
          {action.label}
        </button>
      )}
    </div>
  );
});

export function Toast(): ReactElement {
  const { toast } = useUi();
  const shown = useStore(toast);
  return <div role="status">{shown && <ToastBox {...shown} />}</div>;
}
