// The Later view: saved messages, reminders and scheduled messages.

import { CallError, laterOf, type Message, type ScheduledMessage } from "messenger-sdk/chat";
import { useState, type ReactElement } from "react";
import { MessageText } from "../message/rich-text.js";
import { useUi } from "../shared/context.js";
import { ask } from "../shared/dialog.js";
import { moreIcons } from "../shared/more-icons.js";
import type { ViewProps } from "./public.js";
import { askReminder, ReminderButtons } from "./reminder.js";
import { EditScheduled } from "./schedule.js";
import { dateAndTime } from "./times.js";
import { ActionButton, Content, destinationOf, Excerpt, Filters, Frame, Items, useChatNames } from "./view.js";
import { report, wordsIn } from "./words.js";

type Opens = Pick<ViewProps, "onOpen">;

function MessageExcerpt({ message, onOpen }: Opens & { message: Message }): ReactElement {
  const nameOfChat = useChatNames();
  return (
    <Excerpt by={message} context={<bdi>{nameOfChat(message.thread)}</bdi>} at={message.at} onOpen={() => onOpen(destinationOf(message))}>
      <Content message={message} />
    </Excerpt>
  );
}

function Saved({ onOpen }: Opens): ReactElement {
  const ui = useUi();
  const words = wordsIn(ui);
  const later = laterOf(ui.chat);
  return (
    <Items store={later.saved} empty={[moreIcons.bookmark, words.savedEmpty, words.savedEmptyHint]}>
      {({ message }) => (
        <li key={message.id}>
          <MessageExcerpt message={message} onOpen={onOpen} />
          <div className="card-actions">
            <ActionButton label={words.remind} onClick={() => askReminder(ui, message)} />
            <ActionButton label={words.unsave} onClick={() => report(ui, later.save(message.id, false))} />
          </div>
        </li>
      )}
    </Items>
  );
}

function Reminders({ onOpen }: Opens): ReactElement {
  const ui = useUi();
  const words = wordsIn(ui);
  return (
    <Items store={laterOf(ui.chat).reminders} empty={["clock", words.remindersEmpty, words.remindersEmptyHint]}>
      {(reminder) => (
        <li key={reminder.id} className={reminder.firedAt === null ? "" : "fresh"}>
          <MessageExcerpt message={reminder.message} onOpen={onOpen} />
          <div className="card-actions">
            <span className="card-state small name">
              {(reminder.firedAt === null ? words.remindsAt : words.dueSince)(dateAndTime(ui.locale, reminder.at))}
            </span>
            <ReminderButtons reminder={reminder} />
          </div>
        </li>
      )}
    </Items>
  );
}

function ScheduledCard({ scheduled, onOpen }: Opens & { scheduled: ScheduledMessage }): ReactElement {
  const ui = useUi();
  const { chat, t, me, locale, explain, openDialog } = ui;
  const words = wordsIn(ui);
  const later = laterOf(chat);
  const nameOfChat = useChatNames();
  const { id, thread, text, at, error } = scheduled;
  const reason = (code: string): string => (code === "device_revoked" ? words.sessionEnded : explain(new CallError(code, code)));
  const cancel = (): void => report(ui, later.cancelScheduled(id));
  return (
    <li>
      <Excerpt by={{ sender: me ?? "" }} context={<bdi>{nameOfChat(thread)}</bdi>} onOpen={() => onOpen({ thread })}>
        <MessageText text={text} isReadable />
      </Excerpt>
      <div className="card-actions">
        <span className={`card-state ${error === null ? "small name" : "wrong"}`}>
          {error === null ? words.scheduledFor(dateAndTime(locale, at)) : words.scheduledFailed(reason(error))}
        </span>
        <ActionButton label={t.edit} onClick={() => openDialog(<EditScheduled scheduled={scheduled} />)} />
        <ActionButton label={words.sendNow} onClick={() => report(ui, later.reschedule(scheduled, text, Date.now()))} />
        <ActionButton
          label={words.cancelScheduled}
          onClick={() => ask(ui, words.cancelScheduledAsk, words.cancelScheduledHint, t.delete, cancel)}
        />
      </div>
    </li>
  );
}

export function LaterView({ onOpen, onBack }: ViewProps): ReactElement {
  const ui = useUi();
  const words = wordsIn(ui);
  const later = laterOf(ui.chat);
  // The view opens on the list that the count in the sidebar refers to.
  const [tab, setTab] = useState<keyof typeof words.tabs>(() => {
    if (later.reminders.peek().data?.items.some(({ firedAt }) => firedAt !== null)) return "reminders";
    return later.scheduled.peek().data?.items.some(({ error }) => error !== null) ? "scheduled" : "saved";
  });
  return (
    <Frame title={words.later} onBack={onBack} filters={<Filters labels={words.tabs} value={tab} onChange={setTab} />}>
      {tab === "saved" && <Saved onOpen={onOpen} />}
      {tab === "reminders" && <Reminders onOpen={onOpen} />}
      {tab === "scheduled" && (
        <Items store={later.scheduled} empty={["send", words.scheduledEmpty, words.scheduledEmptyHint]}>
          {(scheduled) => <ScheduledCard key={scheduled.id} scheduled={scheduled} onOpen={onOpen} />}
        </Items>
      )}
    </Frame>
  );
}
