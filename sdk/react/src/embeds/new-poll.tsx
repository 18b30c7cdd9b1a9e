// The dialog in which the user writes a poll.

import { freshKey } from "messenger-sdk";
import { useEffect, useId, useRef, useState, type ReactElement } from "react";
import { paneOf } from "../conversation/pane.js";
import { useUi } from "../shared/context.js";
import { Dialog } from "../shared/dialog.js";
import { focus } from "../shared/dom.js";
import { Icon, IconButton } from "../shared/icons.js";
import { moreIcons } from "../shared/more-icons.js";
import embeds from "../strings/generated/embeds.js";
import { stringsOf } from "../strings/index.js";

const OPTIONS_MIN = 2;
const OPTIONS_MAX = 20;
const OPTION_BYTES_MAX = 256;
const QUESTION_MAX = 1000;

function problemOf(options: readonly string[]): "tooFew" | "repeated" | "tooLong" | undefined {
  if (options.length < OPTIONS_MIN) return "tooFew";
  if (new Set(options).size < options.length) return "repeated";
  return options.some((text) => new TextEncoder().encode(text).length > OPTION_BYTES_MAX) ? "tooLong" : undefined;
}

export function NewPoll({ thread, root }: { thread: string; root: string | undefined }): ReactElement {
  const { chat, t, explain, closeDialog } = useUi();
  const words = stringsOf(t, embeds);
  const id = useId();
  const form = useRef<HTMLFormElement>(null);
  // A second submission of the same form sends nothing.
  const [key] = useState(freshKey);
  const [question, setQuestion] = useState("");
  const [options, setOptions] = useState(["", ""]);
  const [settings, setSettings] = useState({ multiple: false, anonymous: false });
  const [problem, setProblem] = useState("");

  // The question has the focus at first, and the last option after one was added or removed.
  const count = useRef(options.length);
  useEffect(() => {
    focus(form.current?.querySelectorAll<HTMLElement>(".input")[count.current === options.length ? 0 : options.length]);
    count.current = options.length;
  }, [options.length]);

  const submit = async (): Promise<void> => {
    const filled = options.map((text) => text.trim()).filter(Boolean);
    const found = problemOf(filled);
    if (found) return setProblem(words[found]);
    // An earlier message may still wait for its photos to be prepared.
    await paneOf(chat, thread, root).submitted.peek().at(-1)?.done;
    await chat.call("sendPoll", { thread, key, question: question.trim(), poll: { options: filled, ...settings }, rootId: root });
    if (form.current) closeDialog();
    paneOf(chat, thread, root).list?.toEnd();
  };
  const setting = (name: keyof typeof settings, label: string): ReactElement => (
    <label className="box">
      <input type="checkbox" checked={settings[name]} onChange={() => setSettings({ ...settings, [name]: !settings[name] })} />
      {label}
    </label>
  );
  const footer = (
    <button type="submit" form={id} className="button main">
      {words.sendPoll}
    </button>
  );
  return (
    <Dialog title={words.createPoll} footer={footer}>
      <form
        ref={form}
        id={id}
        className="new-poll"
        onInput={() => setProblem("")}
        onSubmit={(event) => {
          event.preventDefault();
          // React would deliver it to a form of the application.
          event.stopPropagation();
          submit().catch((error: unknown) => setProblem(explain(error)));
        }}
      >
        <label className="field">
          <span>{words.question}</span>
          <input
            className="input"
            dir="auto"
            required
            pattern=".*\S.*"
            maxLength={QUESTION_MAX}
            value={question}
            onInput={(event) => setQuestion(event.currentTarget.value)}
          />
        </label>
        {options.map((text, index) => (
          <div key={index} className="option">
            <label className="field">
              <span>{words.option(index + 1)}</span>
              <input
                className="input"
                dir="auto"
                maxLength={OPTION_BYTES_MAX}
                value={text}
                onInput={({ currentTarget }) => setOptions(options.map((old, at) => (at === index ? currentTarget.value : old)))}
              />
            </label>
            {options.length > OPTIONS_MIN && (
              <IconButton
                icon="close"
                label={words.removeOption(index + 1)}
                onClick={() => setOptions(options.filter((_, at) => at !== index))}
              />
            )}
          </div>
        ))}
        {options.length < OPTIONS_MAX && (
          <button type="button" className="button" onClick={() => setOptions([...options, ""])}>
            <Icon name={moreIcons.plus} size={18} />
            {words.addOption}
          </button>
        )}
        <div>
          {setting("multiple", words.allowMultiple)}
          {setting("anonymous", words.makeAnonymous)}
          {settings.anonymous && <p className="quiet small">{words.anonymousHint}</p>}
        </div>
        {problem && (
          <p className="wrong" role="alert">
            {problem}
          </p>
        )}
      </form>
    </Dialog>
  );
}
