// Suggests the slash commands of a chat, and the global shortcuts of apps, while the user types one. Loaded on demand.
//
// The focus stays in the message field, which points to the selected option with `aria-activedescendant`.

import type { Command } from "messenger-sdk/chat";
import { useEffect, useId, useState, type ReactElement } from "react";
import { extensionsOf } from "../attention/extensions.js";
import { shortcutItems } from "../conversation/shortcuts.js";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { focus } from "../shared/dom.js";
import { replaceable } from "../shared/parts.js";
import actions from "../strings/generated/actions.js";
import { stringsOf } from "../strings/index.js";
import { wordsOf } from "../strings/words.js";
import { useListbox } from "./listbox.js";
import { hasName, loadCommands } from "./run-command.js";

export interface CommandsProps {
  thread: string;
  /** The draft, which starts with a slash. */
  text: string;
  field: { readonly current: HTMLTextAreaElement | null };
  onPick(text: string): void;
}

/** A shortcut has `run`, and is not inserted into the draft. */
type Suggestion = Command & { run?(): void };

export const Commands = /* @__PURE__ */ replaceable(
  "Commands",
  function Commands({ thread, text, field, onPick }: CommandsProps): ReactElement {
    const ui = useUi();
    const { chat, t, nameOf } = ui;
    const words = wordsOf(t);
    const id = useId();
    const [registered, setRegistered] = useState<readonly Command[]>([]);
    const [dismissed, dismiss] = useState<string | null>(null);
    // Without suggestions, the user can still type a command.
    useEffect(() => void loadCommands(chat, thread).then(setRegistered, () => undefined), [thread]);

    const { remindDescription: description, remindUsage: usage } = stringsOf(t, actions);
    const canRemind = useStore(extensionsOf(chat)).remind !== undefined && !hasName(registered, "remind");
    const commands = canRemind ? [...registered, { invocation: "/remind", description, usage, bot: "" }] : registered;

    const typed = text.toLowerCase();
    const current = chat.threads.peek().get(thread);
    const shortcuts = (current ? shortcutItems(ui, current) : [])
      .filter(
        ({ label }) =>
          `/${label}`.toLowerCase().startsWith(typed) && !commands.some(({ invocation }) => typed.startsWith(`${invocation} `)),
      )
      .map(({ label, run }) => ({ invocation: label, description: null, usage: null, bot: "", run }));
    const named = commands.filter(({ invocation }) => invocation.toLowerCase().startsWith(typed));
    const matches: Suggestion[] = dismissed === text ? [] : [...named, ...shortcuts];
    const pick = ({ invocation, run }: Suggestion): void => {
      onPick(run ? "" : `${invocation} `);
      run?.();
      focus(field.current);
    };

    const index = useListbox({
      id,
      field,
      query: text,
      count: matches.length,
      pick: (at) => pick(matches[at] as Command),
      dismiss: () => dismiss(text),
      isTyped: (at) => matches[at]?.invocation === text,
    });

    const invoked = commands.find(({ invocation }) => text.startsWith(`${invocation} `));
    return (
      <>
        <span className="sr" role="status">
          {matches.length > 0 && words.commandCount(matches.length)}
        </span>
        {matches.length > 0 && (
          <ul
            id={id}
            className="commands"
            role="listbox"
            aria-label={words.commands}
            tabIndex={-1}
            onMouseDown={(event) => event.preventDefault()}
          >
            {matches.map((command, at) => (
              <li
                key={`${command.invocation} ${command.bot}`}
                id={`${id}-${at}`}
                role="option"
                aria-selected={at === index}
                onClick={() => pick(command)}
              >
                <span className="lines">
                  <span className="clip">
                    <bdi className="name">{command.invocation}</bdi> <bdi className="quiet small">{command.usage}</bdi>
                  </span>
                  <bdi className="clip quiet small">{command.description}</bdi>
                </span>
                <bdi className="clip quiet small bot">{nameOf(command.bot)}</bdi>
              </li>
            ))}
          </ul>
        )}
        {invoked?.usage != null && (
          <p className="usage clip quiet small">
            <bdi>
              {invoked.invocation} {invoked.usage}
            </bdi>
          </p>
        )}
      </>
    );
  },
);
