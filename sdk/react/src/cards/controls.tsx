// The buttons, menus and pickers of a card.
//
// Invariant: a bot chooses the label of a link, so the link's real host is always displayed.

import type { CardButton, CardElement, CardMenu, CardOption } from "messenger-sdk";
import { inputValues } from "messenger-sdk/chat";
import { printable } from "messenger-sdk/text";
import type * as React from "react";
import { useState, type ReactElement } from "react";
import { useUi } from "../shared/context.js";
import { Dialog } from "../shared/dialog.js";
import { Icon } from "../shared/icons.js";
import { listIcons } from "../shared/list-icons.js";
import { moreIcons } from "../shared/more-icons.js";
import cards from "../strings/generated/cards.js";
import { stringsOf } from "../strings/index.js";
import { Choices, isMultiple } from "./choices.js";
import { confirmed, type Clicks } from "./clicks.js";
import { useFocusReturn } from "./focus-return.js";
import { linkOf } from "./link.js";
import { formatTime } from "./native-input.js";
import { usePickedNames } from "./picker-options.js";
import { ValueDialog } from "./value-dialog.js";

interface ControlProps<E> {
  element: E;
  block: string;
  clicks: Clicks;
}

/** A control that waits is not `disabled`, because it would lose the focus. */
function stateOf({ element, block, clicks: { pending, isDisabled } }: ControlProps<CardElement>) {
  return {
    disabled: isDisabled,
    "aria-disabled": pending !== null,
    "aria-busy": pending?.block === block && pending.element === element.id,
  };
}

function Button(props: ControlProps<CardButton>): ReactElement | null {
  const ui = useUi();
  const { element, block, clicks } = props;
  const { id = "", style, url, confirm } = element;
  const className = `button ${style === "primary" ? "main" : (style ?? "")}`;
  const label = <bdi>{printable(element.label)}</bdi>;
  if (!url) {
    const click = (): void => void (clicks.pending ?? confirmed(ui, confirm, () => void clicks.send(block, id)));
    return (
      <button type="button" className={className} {...stateOf(props)} onClick={click}>
        {label}
      </button>
    );
  }
  const link = linkOf(url);
  if (link === undefined) return null;
  const follow = (event: React.MouseEvent): void => {
    if (confirm) event.preventDefault();
    confirmed(ui, confirm, () => clicks.follow(confirm ? link.href : null, block, id));
  };
  return (
    <a className={className} href={link.href} title={link.href} target="_blank" rel="noopener noreferrer" onClick={follow}>
      {label}{" "}
      <bdi className="host" dir="ltr">
        {link.host}
      </bdi>
    </a>
  );
}

function MultipleChoice({ menu, chosen, onApply }: { menu: CardMenu; chosen: string[]; onApply(chosen: string[]): void }): ReactElement {
  const { t, closeDialog } = useUi();
  const words = stringsOf(t, cards);
  const [draft, setDraft] = useState(chosen);
  const apply = (): void => {
    closeDialog();
    onApply(draft);
  };
  const footer = (
    <button type="button" className="button main" onClick={apply}>
      {words.apply}
    </button>
  );
  return (
    <Dialog title={printable(menu.placeholder ?? words.choose)} footer={footer}>
      {menu.max_selected != null && <p className="quiet small">{words.problems.tooMany(menu.max_selected)}</p>}
      <Choices menu={menu} chosen={draft} onChange={setDraft} />
    </Dialog>
  );
}

type Valued = Exclude<CardElement, { type: "button" | "number" }>;

/** The server does not store a choice. It is displayed until the bot sets another. */
function useChoice({ element, block, clicks }: ControlProps<Valued>): [string[], (values: string[]) => void] {
  const ui = useUi();
  const initial = JSON.stringify([element.type, element.initial]);
  const [own, setOwn] = useState<{ values: string[]; initial: string }>();
  if (own && own.initial !== initial) setOwn(undefined);
  const choose = (values: string[]): void => {
    if (clicks.pending) return;
    confirmed(ui, "confirm" in element ? element.confirm : undefined, () => {
      setOwn({ values, initial });
      void clicks.send(block, element.id ?? "", values).then((isAccepted) => isAccepted || setOwn(own));
    });
  };
  return [inputValues(element, own?.values), choose];
}

function Feedback(props: ControlProps<CardMenu>): ReactElement {
  const [chosen, choose] = useChoice(props);
  return (
    <div className="bot-feedback">
      {props.element.options.map(({ label, value }) => (
        <button
          key={value}
          type="button"
          className="chip"
          title={printable(label)}
          aria-pressed={chosen.includes(value)}
          {...stateOf(props)}
          onClick={() => choose([value])}
        >
          <Icon name={moreIcons.thumb} size={18} filled={chosen.includes(value)} label={printable(label)} />
        </button>
      ))}
    </div>
  );
}

/** A picker, a date or a time. It is set in a dialog, so that the bot receives only the final value. */
function ValueButton(props: ControlProps<Valued>): ReactElement {
  const { t, locale, openDialog } = useUi();
  const { element, clicks } = props;
  const [chosen, choose] = useChoice(props);
  const source = element.type === "picker" ? element.source : undefined;
  const names = usePickedNames(source ?? "channels", source ? chosen : []);
  const labels = (source ? names : chosen.map((value) => printable(formatTime(element, value, locale)))).join(", ");
  const name = printable(element.placeholder ?? stringsOf(t, cards).choose);
  const open = (): void =>
    void (clicks.pending ?? openDialog(<ValueDialog title={name} element={element} chosen={chosen} onApply={choose} />));
  return (
    <button type="button" className="button" aria-haspopup="dialog" {...stateOf(props)} onClick={open}>
      <Icon name={source === "users" ? listIcons.person : source ? "hash" : "clock"} size={16} />
      {labels && <span className="sr">{name}: </span>}
      <bdi>{labels || name}</bdi>
    </button>
  );
}

function Menu(props: ControlProps<CardMenu>): ReactElement {
  const ui = useUi();
  const words = stringsOf(ui.t, cards);
  const { element: menu, block, clicks } = props;
  const { id = "", options, style, confirm } = menu;
  const [chosen, choose] = useChoice(props);
  const name = printable(menu.placeholder ?? words.choose);
  const state = stateOf(props);
  if (style === "checkboxes" || style === "radio")
    return (
      <div role={style === "radio" ? "radiogroup" : "group"} aria-label={name} aria-busy={state["aria-busy"]}>
        <Choices menu={menu} chosen={chosen} isDisabled={clicks.isDisabled} onChange={choose} />
      </div>
    );

  const itemOf = ({ label, value, description, url }: CardOption) => {
    const link = linkOf(url ?? "");
    return {
      label: printable([label, description, link?.host].filter(Boolean).join(" · ")),
      ...(style !== "overflow" && { checked: chosen.includes(value) }),
      run: () => (link ? confirmed(ui, confirm, () => clicks.follow(link.href, block, id, [value])) : choose([value])),
    };
  };
  const open = (event: React.MouseEvent): void => {
    if (clicks.pending) return;
    if (isMultiple(menu)) ui.openDialog(<MultipleChoice menu={menu} chosen={chosen} onApply={choose} />);
    else ui.openMenu(event, options.map(itemOf));
  };
  const labels = options.flatMap(({ label, value }) => (chosen.includes(value) ? printable(label) : [])).join(", ");
  return (
    <button type="button" className="button" aria-haspopup={isMultiple(menu) ? "dialog" : "menu"} {...state} onClick={open}>
      {style === "overflow" ? (
        <Icon name="more" size={18} label={words.moreOptions} />
      ) : (
        <>
          {labels && <span className="sr">{name}: </span>}
          <bdi>{labels || name}</bdi>
          <Icon name="down" size={16} />
        </>
      )}
    </button>
  );
}

export function Control({ element, ...props }: ControlProps<CardElement>): ReactElement {
  return (
    <div ref={useFocusReturn<HTMLDivElement>()} className="bot-control">
      {element.type === "button" && <Button element={element} {...props} />}
      {element.type === "menu" &&
        (element.style === "feedback" ? <Feedback element={element} {...props} /> : <Menu element={element} {...props} />)}
      {(element.type === "picker" || element.type === "date" || element.type === "date_time" || element.type === "text") && (
        <ValueButton element={element} {...props} />
      )}
    </div>
  );
}
