// Parts of the pages in dialogs: what leads to the next one, choices and switches.

import type { ComponentChildren, JSX } from "preact";
import { Icon, type IconName } from "#react/shared/icons";
import "../../styles/switch.css";

export function Entry({ icon, label, value = "", open, danger = false }: { icon: IconName; label: string; value?: string; open(): void; danger?: boolean }): JSX.Element {
  return (
    <li>
      <button type="button" class={`entry ${danger ? "danger" : ""}`} onClick={open}>
        <Icon name={icon} />
        <span class="grow">{label}</span>
        {value !== "" && <bdi class="clip quiet small">{value}</bdi>}
        <Icon name="forward" size={18} />
      </button>
    </li>
  );
}

export function Choices<T extends string>({ label, value, options, onChange }: { label: string; value: T; options: readonly (readonly [T, string])[]; onChange(value: T): void }): JSX.Element {
  return (
    <fieldset class="choices">
      <legend>{label}</legend>
      {options.map(([option, text]) => (
        <label key={option}>
          <input type="radio" name={label} checked={option === value} onChange={() => onChange(option)} />
          <span>{text}</span>
        </label>
      ))}
    </fieldset>
  );
}

export function Switch({ checked, onChange, children, hint }: { checked: boolean; onChange(on: boolean): void; children: ComponentChildren; hint?: string }): JSX.Element {
  return (
    <label class="switch">
      <span class="grow">
        {children}
        {hint !== undefined && <span class="quiet small block">{hint}</span>}
      </span>
      <input type="checkbox" role="switch" checked={checked} onChange={(event) => onChange(event.currentTarget.checked)} />
    </label>
  );
}
