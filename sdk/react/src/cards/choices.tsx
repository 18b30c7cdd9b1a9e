// The options of a menu as checkboxes or radio buttons.

import type { CardMenu } from "messenger-sdk";
import { printable } from "messenger-sdk/text";
import { useId, type ReactElement } from "react";

export const isMultiple = ({ multiple, style }: CardMenu): boolean => multiple === true || style === "checkboxes";

interface ChoicesProps {
  menu: CardMenu;
  chosen: readonly string[];
  isDisabled?: boolean;
  onChange(chosen: string[]): void;
}

export function Choices({ menu, chosen, isDisabled = false, onChange }: ChoicesProps): ReactElement {
  const name = useId();
  const multiple = isMultiple(menu);
  const isFull = multiple && chosen.length >= (menu.max_selected ?? Infinity);
  const toggled = (value: string): string[] => (chosen.includes(value) ? chosen.filter((other) => other !== value) : [...chosen, value]);
  return (
    <div className="bot-choices">
      {menu.options.map(({ label, value, description }, index) => (
        <label key={index} className="box">
          <input
            type={multiple ? "checkbox" : "radio"}
            name={name}
            checked={chosen.includes(value)}
            disabled={isDisabled || (isFull && !chosen.includes(value))}
            onChange={() => onChange(multiple ? toggled(value) : [value])}
          />
          <span className="lines">
            <bdi>{printable(label)}</bdi>
            {description && <bdi className="quiet small">{printable(description)}</bdi>}
          </span>
        </label>
      ))}
    </div>
  );
}
