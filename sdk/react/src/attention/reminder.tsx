// Sets, displays, snoozes and ends a reminder.

import { isSaid, laterOf, type Message, type Millis, type Reminder } from "messenger-sdk/chat";
import { summary } from "messenger-sdk/text";
import type { ReactElement } from "react";
import type { TypedCommand } from "../composer/run-command.js";
import { useUi, type Ui } from "../shared/context.js";
import { preview } from "../text/preview.js";
import { TimeDialog } from "./time-dialog.js";
import { dateAndTime } from "./times.js";
import { ActionButton } from "./view.js";
import { explainLater, report, wordsIn } from "./words.js";

function askWhen(ui: Ui, title: string, set: (at: Millis) => Promise<void>): void {
  const onPick = (at: Millis): Promise<void> => set(at).then(() => ui.notify(wordsIn(ui).reminderSet(dateAndTime(ui.locale, at))));
  ui.openDialog(<TimeDialog title={title} onPick={onPick} />);
}

export function askReminder(ui: Ui, message: Message): void {
  askWhen(ui, wordsIn(ui).remind, (at) => laterOf(ui.chat).remind(message.id, at));
}

/** Executes `/remind`. Without a note, the reminder is about the latest message. */
export async function remind(ui: Ui, command: TypedCommand): Promise<void> {
  const { chat, notify } = ui;
  const { thread, root, rest } = command;
  const words = wordsIn(ui);
  const later = laterOf(chat);
  if (/^\s*(?:[@＠]|\[?#)/.test(rest)) return notify(words.remindOnlySelf);
  const { note, at, isCertain } = await import("./typed-reminder.js")
    .then(({ readReminder }) => readReminder(rest, Date.now(), ui.locale))
    // If the parser cannot be loaded, the user chooses the time.
    .catch(() => ({ note: rest.trim(), at: null, isCertain: false }));
  if (!command.isCurrent()) return;
  const isHere = (message: Message): boolean => message.rootId === root || message.id === root;
  const { messages } = chat.timeline(thread.id).peek();
  const latest = note === "" ? messages.findLast((message) => isHere(message) && isSaid(message) && message.outgoing === null) : undefined;
  if (note === "" && !latest) return notify(words.remindOfWhat);
  const set = async (time: Millis): Promise<void> => {
    await (latest ? later.remind(latest.id, time) : later.remindOf(note, time, words.tabs.reminders));
    command.clear();
    notify(words.reminderSet(dateAndTime(ui.locale, time)));
  };
  // A note that was typed in an encrypted chat reaches the server only after the user has agreed.
  if (at !== null && isCertain && (latest || thread.readable)) return set(at).catch((error: unknown) => notify(explainLater(ui, error)));
  ui.openDialog(
    <TimeDialog title={words.remind} proposed={at} onPick={set}>
      <p className="clip name" dir="auto">
        {latest ? preview(ui, latest) : summary(note)}
      </p>
      {at !== null && !isCertain && <p>{words.checkTime}</p>}
      {!latest && <p className="quiet small">{words.noteIsReadable}</p>}
    </TimeDialog>,
  );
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
