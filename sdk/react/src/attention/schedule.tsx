// Schedules a message from the composer, and edits a scheduled one.

import { mentionsOf } from "messenger-sdk";
import { laterOf, may, type Millis, type ScheduledMessage, type Thread } from "messenger-sdk/chat";
import { fromTyped, toTyped, withLongerNames, type Labels } from "messenger-sdk/text";
import { useState, type ReactElement } from "react";
import { useUi } from "../shared/context.js";
import { Dialog } from "../shared/dialog.js";
import { IconButton } from "../shared/icons.js";
import { conversationWords } from "../strings/conversation.js";
import { TimeDialog, TimeField, useTimeAction } from "./time-dialog.js";
import { dateAndTime, fromField, PRESETS, toField } from "./times.js";
import { wordsIn } from "./words.js";

export interface ScheduleButtonProps {
  thread: Thread;
  root: string | undefined;
  text: string;
  /** Called once the server has accepted the message. */
  onScheduled: () => void;
}

export function ScheduleButton({ thread, root, text, onScheduled }: ScheduleButtonProps): ReactElement {
  const ui = useUi();
  const { chat, t, me, locale, notify, openDialog } = ui;
  const words = wordsIn(ui);
  const schedule = async (at: Millis): Promise<void> => {
    await laterOf(chat).schedule(thread.id, text.trim(), at, root);
    onScheduled();
    notify(words.scheduledFor(dateAndTime(locale, at)));
  };
  const open = (): void => {
    if (mentionsOf(text).mentionAll && !may(thread, me, "mention_all")) notify(conversationWords(t).adminsMentionAll);
    else openDialog(<TimeDialog title={words.schedule} onPick={schedule} />);
  };
  return <IconButton icon="clock" label={words.schedule} onClick={open} />;
}

export function EditScheduled({ scheduled }: { scheduled: ScheduledMessage }): ReactElement {
  const ui = useUi();
  const { chat, t } = ui;
  const [labels] = useState<Labels>(() => new Map());
  const [typed, setTyped] = useState(() => toTyped(scheduled.text, labels));
  const [time, setTime] = useState(() => toField(scheduled.at > Date.now() ? scheduled.at : PRESETS.hour(Date.now())));
  const written = (): string => withLongerNames(fromTyped(typed, labels), chat.people.peek()).trim();
  const { isBusy, alert, submit } = useTimeAction((at) => laterOf(chat).reschedule(scheduled, written(), at));
  return (
    <Dialog title={wordsIn(ui).editScheduled}>
      <form
        className="stack"
        aria-busy={isBusy}
        onSubmit={(event) => {
          event.preventDefault();
          event.stopPropagation();
          submit(fromField(time, Date.now()));
        }}
      >
        <label className="field">
          <span>{t.message}</span>
          <textarea className="input" dir="auto" rows={4} required value={typed} onInput={(event) => setTyped(event.currentTarget.value)} />
        </label>
        <div className="row custom-time">
          <TimeField value={time} onChange={setTime} />
          <button type="submit" className="button main">
            {t.save}
          </button>
        </div>
        {alert}
      </form>
    </Dialog>
  );
}
