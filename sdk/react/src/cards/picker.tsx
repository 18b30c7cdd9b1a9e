// A search field that chooses users or conversations.

import type { CardPicker } from "messenger-sdk";
import { printable } from "messenger-sdk/text";
import { useEffect, useId, useRef, useState, type InputHTMLAttributes, type ReactElement } from "react";
import { useListbox } from "../composer/listbox.js";
import { Avatar } from "../shared/avatar.js";
import { useUi } from "../shared/context.js";
import { focus } from "../shared/dom.js";
import { reveal } from "../shared/viewport.js";
import { Icon } from "../shared/icons.js";
import cards from "../strings/generated/cards.js";
import { stringsOf } from "../strings/index.js";
import { usePickedNames, usePickerOptions } from "./picker-options.js";

interface PickerProps {
  picker: CardPicker;
  chosen: readonly string[];
  /** Attributes of the search field. */
  attributes: Pick<InputHTMLAttributes<HTMLInputElement>, "id" | "aria-label" | "aria-required" | "aria-invalid" | "aria-describedby">;
  /** The options are always displayed, below the field instead of over the next one. */
  isExpanded?: boolean;
  onChange(chosen: string[]): void;
}

export function Picker({ picker, chosen, attributes, isExpanded = false, onChange }: PickerProps): ReactElement {
  const { t } = useUi();
  const words = stringsOf(t, cards);
  const { source, multiple, placeholder } = picker;
  const id = useId();
  const field = useRef<HTMLInputElement>(null);
  const popup = useRef<HTMLDivElement>(null);
  /** It is null while the options are closed. */
  const [typed, setTyped] = useState<string | null>(null);
  const isOpen = isExpanded || typed !== null;
  const query = (typed ?? "").trim().replace(/^[@#]/, "");
  const found = usePickerOptions(source, query, isOpen);
  const names = usePickedNames(source, chosen);
  const limit = picker.max_selected ?? 100;
  const isFull = multiple && chosen.length >= limit;
  const options = isFull ? [] : found.options.filter((option) => !chosen.includes(option.id));
  const pick = (at: number): void => {
    setTyped(null);
    onChange([...(multiple ? chosen : []), options[at]?.id ?? ""]);
  };
  const index = useListbox({ id, field, query, count: options.length, pick });
  useEffect(() => void (isExpanded || reveal(popup.current, popup.current?.closest(".body, .app-home"))), [isOpen, options.length]);
  const remove = (value: string): void => {
    focus(field.current);
    onChange(chosen.filter((other) => other !== value));
  };
  return (
    <div className={`bot-picker ${isExpanded ? "expanded" : ""}`}>
      {chosen.map((value, at) => (
        <button key={value} type="button" className="chip" aria-label={words.remove(names[at] ?? "")} onClick={() => remove(value)}>
          <bdi className="clip">{names[at]}</bdi>
          <Icon name="close" size={14} />
        </button>
      ))}
      <input
        {...attributes}
        ref={field}
        className="input"
        type="text"
        role="combobox"
        aria-expanded={options.length > 0}
        autoComplete="off"
        maxLength={64}
        placeholder={printable((!isExpanded && placeholder) || (source === "users" ? words.findUser : words.findChannel))}
        value={typed ?? ""}
        onInput={(event) => setTyped(event.currentTarget.value)}
        onClick={() => setTyped(typed ?? "")}
        onBlur={() => isExpanded || setTyped(null)}
        onKeyDown={(event) => {
          if (event.key === "ArrowDown") setTyped(typed ?? "");
          // During a search, these keys must not submit or close the form.
          if (typed === null || !["Enter", "Escape"].includes(event.key)) return;
          event.preventDefault();
          if (event.key === "Escape") setTyped(null);
        }}
      />
      {isOpen && (
        <div ref={popup} className="bot-options" onMouseDown={(event) => event.preventDefault()}>
          {options.length === 0 ? (
            <p className="quiet small" role="status">
              {isFull ? words.problems.tooMany(limit) : found.isLoading ? t.loading : words.noMatches}
            </p>
          ) : (
            <ul id={id} role="listbox" aria-label={words.choose} tabIndex={-1}>
              {options.map((option, at) => (
                <li key={option.id} id={`${id}-${at}`} role="option" aria-selected={at === index} onClick={() => pick(at)}>
                  {source === "users" ? <Avatar id={option.id} name={option.name} size="s" /> : <Icon name="hash" size={18} />}
                  <bdi className="clip">{printable(option.name)}</bdi>
                  {option.username && <bdi className="clip quiet small">@{option.username}</bdi>}
                </li>
              ))}
            </ul>
          )}
        </div>
      )}
    </div>
  );
}
