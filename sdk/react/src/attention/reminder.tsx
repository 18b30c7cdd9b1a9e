// Sets, displays, snoozes and ends a reminder.

import { isSaid, laterOf, type Message, type Millis, type Reminder } from "messenger-sdk/chat";
import { summary } from "messenger-sdk/text";
import { useState, type ReactElement } from "react";
import type { TypedCommand } from "../composer/run-command.js";
import { useUi, type Ui } from "../shared/context.js";
import { preview } from "../text/preview.js";
import { TimeDialog } from "./time-dialog.js";
import { dateAndTime } from "./times.js";
import type { TypedReminder } from "./typed-reminder.js";
import { ActionButton } from "./view.js";
import { report, wordsIn } from "./words.js";

function askWhen(ui: Ui, title: string, set: (at: Millis) => Promise<void>): void {
  const onPick = (at: Millis): Promise<void> => set(at).then(() => ui.notify(wordsIn(ui).reminderSet(dateAndTime(ui.locale, at))));
  ui.openDialog(<TimeDialog title={title} onPick={onPick} />);
}

export function askReminder(ui: Ui, message: Message): void {
  askWhen(ui, wordsIn(ui).remind, (at) => laterOf(ui.chat).remind(message.id, at));
}

interface ProposalProps extends TypedReminder {
  command: TypedCommand;
  /** The message that a reminder without a note is about. */
  latest: Message | undefined;
}

/** Displays what `/remind` understood. Nothing reaches the server until the user confirms it. */
function Proposal({ command, latest, at, note: proposed }: ProposalProps): ReactElement {
  const ui = useUi();
  const words = wordsIn(ui);
  const later = laterOf(ui.chat);
  const [note, setNote] = useState(proposed);
  const subject = note.trim() === "" ? latest : undefined;
  const set = async (time: Millis): Promise<void> => {
    await (subject ? later.remind(subject.id, time) : later.remindOf(note.trim(), time, words.tabs.reminders));
    command.clear();
    ui.notify(words.reminderSet(dateAndTime(ui.locale, time)));
  };
  return (
    <TimeDialog title={words.remind} proposed={at} onPick={set} isIncomplete={note.trim() === "" && !subject}>
      {at !== null && <p className="quiet typed-command">{words.youTyped(`\u2068${summary(command.text)}\u2069`)}</p>}
      <label className="field">
        <span>{words.reminderNote}</span>
        <textarea
          className="input"
          dir="auto"
          rows={2}
          required={!latest}
          value={note}
          placeholder={latest && preview(ui, latest)}
          onInput={(event) => setNote(event.currentTarget.value)}
        />
      </label>
      {!subject && <p className="quiet small">{words.noteIsReadable}</p>}
    </TimeDialog>
  );
}

/** Executes `/remind`. Without a note, the reminder is about the latest message. */
export async function remind(ui: Ui, command: TypedCommand): Promise<void> {
  const { thread, root, rest } = command;
  if (/^\s*(?:[@＠]|\[?#)/.test(rest)) return ui.notify(wordsIn(ui).remindOnlySelf);
  const read = await import("./typed-reminder.js")
    .then(({ readReminder }) => readReminder(rest, Date.now(), ui.locale))
    // If the parser cannot be loaded, the user chooses the time.
    .catch(() => ({ note: rest.trim(), at: null }));
  if (!command.isCurrent()) return;
  const isHere = (message: Message): boolean => message.rootId === root || message.id === root;
  const { messages } = ui.chat.timeline(thread.id).peek();
  const latest = messages.findLast((message) => isHere(message) && isSaid(message) && message.outgoing === null);
  ui.openDialog(<Proposal {...read} command={command} latest={latest} />);
}

export function ReminderButtons({ reminder: { id, firedAt } }: { reminder: Reminder }): ReactElement {
  const ui = useUi();
  const words = wordsIn(ui);
  const later = laterOf(ui.chat);
  const postpone = firedAt === null ? words.changeTime : words.snooze;
  return (
    <>
      <ActionButton label={postpone} onClick={() => askWhen(ui, postpone, (at) => later.snooze(id, at))} />
      <ActionButton label={words.done} onClick={() => report(ui, later.endReminder(id))} />
    </>
  );
}
