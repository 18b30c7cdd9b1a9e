// Dialogs.

import { useLayoutEffect, useRef, useState, type ReactElement, type ReactNode } from "react";
import { useUi, type Ui } from "./context.js";
import { focus, focused } from "./dom.js";
import { IconButton } from "./icons.js";
import { Menu } from "./layers.js";

/** Opens a dialog element while the component is mounted, and then restores the focus. */
export function useModal(element: { current: HTMLDialogElement | null }): void {
  const { menu, closeMenu } = useUi();
  useLayoutEffect(() => {
    const opener = focused();
    const dialog = element.current;
    dialog?.showModal();
    return () => {
      if (menu.peek()?.dialog === dialog) closeMenu();
      // The opener is inert until the dialog is closed.
      dialog?.close();
      focus(opener);
    };
  }, []);
}

export function Dialog({ title, children, footer }: { title: string; children: ReactNode; footer?: ReactNode }): ReactElement {
  const { t, dialogs, closeDialog, closeDialogs } = useUi();
  const element = useRef<HTMLDialogElement>(null);
  const [isNested] = useState(() => dialogs.peek().length > 1);
  useModal(element);
  return (
    <dialog
      ref={element}
      className={isNested ? "nested" : ""}
      aria-label={title}
      onCancel={(event) => {
        event.preventDefault();
        event.stopPropagation();
        closeDialog();
      }}
      onClick={(event) => event.target === element.current && closeDialogs()}
    >
      <header>
        {isNested && <IconButton icon="back" label={t.back} onClick={closeDialog} />}
        <h2>{title}</h2>
        <IconButton icon="close" label={t.close} onClick={closeDialogs} />
      </header>
      <div className="body">{children}</div>
      {footer !== undefined && <footer>{footer}</footer>}
      <Menu within={element} />
    </dialog>
  );
}

/** Asks before something that can't be undone. */
export function ask(ui: Ui, question: string, hint: string, action: string, run: () => void, details?: ReactNode): void {
  const { t, openDialog, closeDialog } = ui;
  openDialog(
    <Dialog
      title={question}
      footer={
        <>
          <button type="button" className="button" onClick={closeDialog}>
            {t.cancel}
          </button>
          <button
            type="button"
            className="button danger"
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
      <p className="quiet">{hint}</p>
      {details}
    </Dialog>,
  );
}
