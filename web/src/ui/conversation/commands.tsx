// Suggests the slash commands of a readable chat while the user types one. Loaded on demand.
//
// The focus stays in the message field, which points to the selected option with `aria-activedescendant`.

import "../../styles/commands.css";
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import type { Command } from "messenger-sdk/chat";
import { td } from "../../i18n/dialogs";
import { call, nameOf } from "../../state/store";
import { isComposing } from "../shared/keys";

const LIST = "commands";

export interface CommandsProps {
  thread: string;
  /** The draft, which starts with a slash. */
  text: string;
  field: { readonly current: HTMLTextAreaElement | null };
  onPick(text: string): void;
}

export function Commands({ thread, text, field, onPick }: CommandsProps): JSX.Element {
  const input = field.current;
  const [commands, setCommands] = useState<readonly Command[]>([]);
  // Both apply only to the draft for which they were set.
  const [selection, select] = useState({ text, index: 0 });
  const [dismissed, dismiss] = useState<string | null>(null);
  // Without suggestions, the user can still type a command.
  useEffect(() => void call("commands", { thread }).then(setCommands, () => undefined), [thread]);

  const typed = text.toLowerCase();
  const matches = dismissed === text ? [] : commands.filter(({ invocation }) => invocation.toLowerCase().startsWith(typed));
  const index = selection.text === text ? selection.index : 0;
  const selected = matches[index];
  const pick = ({ invocation }: Command): void => {
    onPick(`${invocation} `);
    input?.focus();
  };

  useLayoutEffect(() => {
    if (input === null || selected === undefined) return undefined;
    const attributes = Object.entries({ "aria-autocomplete": "list", "aria-controls": LIST, "aria-activedescendant": `${LIST}-${index}` });
    const keys = (event: KeyboardEvent): void => {
      if (isComposing(event) || event.shiftKey || event.altKey || event.ctrlKey || event.metaKey) return;
      const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
      if (step !== undefined) select({ text, index: (index + step + matches.length) % matches.length });
      else if (event.key === "Escape") dismiss(text);
      // Enter sends a command that is already complete.
      else if (event.key === "Tab" || (event.key === "Enter" && selected.invocation !== text)) pick(selected);
      else return;
      event.preventDefault();
      event.stopImmediatePropagation();
    };
    for (const [name, value] of attributes) input.setAttribute(name, value);
    // A capturing listener runs before the composer's own.
    input.addEventListener("keydown", keys, true);
    document.getElementById(`${LIST}-${index}`)?.scrollIntoView({ block: "nearest" });
    return () => {
      for (const [name] of attributes) input.removeAttribute(name);
      input.removeEventListener("keydown", keys, true);
    };
  });

  const invoked = commands.find(({ invocation }) => text.startsWith(`${invocation} `));
  return (
    <>
      <span class="sr" role="status">{matches.length > 0 && td().commandCount(matches.length)}</span>
      {matches.length > 0 && (
        <ul id={LIST} class="commands" role="listbox" aria-label={td().commands} tabIndex={-1} onMouseDown={(event) => event.preventDefault()}>
          {matches.map((command, at) => (
            <li key={`${command.invocation} ${command.bot}`} id={`${LIST}-${at}`} role="option" aria-selected={at === index} onClick={() => pick(command)}>
              <span class="lines">
                <span class="clip"><bdi class="name">{command.invocation}</bdi> <bdi class="quiet small">{command.usage}</bdi></span>
                <bdi class="clip quiet small">{command.description}</bdi>
              </span>
              <bdi class="clip quiet small bot">{nameOf(command.bot)}</bdi>
            </li>
          ))}
        </ul>
      )}
      {invoked?.usage != null && <p class="usage clip quiet small"><bdi>{invoked.invocation} {invoked.usage}</bdi></p>}
    </>
  );
}
