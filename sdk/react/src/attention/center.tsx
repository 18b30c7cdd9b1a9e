// Displays due reminders, and adds the features that the server supports to the chat's menus and composers.

import { laterOf, preferencesStore, type Message, type Reminder, type Thread } from "messenger-sdk/chat";
import { useEffect, useState, type ReactElement } from "react";
import { useStore } from "../hooks/store.js";
import { useUi, type Ui } from "../shared/context.js";
import { Icon, IconButton } from "../shared/icons.js";
import { moreIcons } from "../shared/more-icons.js";
import type { MenuItem } from "../shared/overlays.js";
import { preview } from "../text/preview.js";
import { extensionsOf } from "./extensions.js";
import { LevelDialog } from "./level.js";
import type { NotificationCenterProps } from "./public.js";
import { askReminder, remind, ReminderButtons } from "./reminder.js";
import { ScheduleButton } from "./schedule.js";
import { destinationOf, Excerpt, useChatNames } from "./view.js";
import { report, wordsIn } from "./words.js";

function messageItems(ui: Ui, message: Message): MenuItem[] {
  const words = wordsIn(ui);
  const later = laterOf(ui.chat);
  // A message on a page that is not loaded can be saved again, which has no effect.
  const isSaved = later.saved.peek().data?.items.some((item) => item.message.id === message.id) === true;
  const toggle = (): void => report(ui, later.save(message.id, !isSaved), isSaved ? "" : words.savedNotice);
  return [
    { icon: moreIcons.bookmark, label: isSaved ? words.unsave : words.save, run: toggle },
    { icon: "timer", label: words.remind, run: () => askReminder(ui, message) },
  ];
}

function threadItems(ui: Ui, { id, left }: Thread): MenuItem[] {
  return left ? [] : [{ icon: moreIcons.bell, label: wordsIn(ui).notifications, run: () => ui.openDialog(<LevelDialog id={id} />) }];
}

/** A snoozed reminder gets a new key when it is due again. */
const keyOf = ({ id, firedAt }: Reminder): string => `${id} ${firedAt}`;

export function Center({ onOpen }: NotificationCenterProps): ReactElement {
  const ui = useUi();
  const { chat } = ui;
  const words = wordsIn(ui);
  const nameOfChat = useChatNames();
  const hasLater = useStore(laterOf(chat).saved).data !== undefined;
  const hasLevels = useStore(preferencesStore(chat)).data?.levels !== undefined;
  useEffect(() => {
    const extensions = extensionsOf(chat);
    extensions.value = { ...(hasLater && { messageItems, remind, ScheduleButton }), ...(hasLevels && { threadItems }) };
    return () => void (extensions.value = {});
  }, [chat, hasLater, hasLevels]);

  const [dismissed, setDismissed] = useState<readonly string[]>([]);
  const due = useStore(laterOf(chat).reminders).data?.items.filter(({ firedAt }) => firedAt !== null) ?? [];
  const reminder = due.findLast((other) => !dismissed.includes(keyOf(other)));
  const open = (opened: Reminder): void => {
    setDismissed([...dismissed, keyOf(opened)]);
    onOpen(destinationOf(opened.message));
  };
  return (
    <div aria-live="polite">
      {reminder && (
        <section className="due" aria-label={words.reminder}>
          <div className="row card-head">
            <Icon name="timer" size={18} />
            <h2 className="grow">{words.reminder}</h2>
            <IconButton icon="close" label={words.dismiss} onClick={() => setDismissed(due.map(keyOf))} />
          </div>
          <Excerpt by={reminder.message} context={<bdi>{nameOfChat(reminder.message.thread)}</bdi>} onOpen={() => open(reminder)}>
            <p className="clip" dir="auto">
              {preview(ui, reminder.message)}
            </p>
          </Excerpt>
          <div className="card-actions">
            <ReminderButtons reminder={reminder} />
          </div>
        </section>
      )}
    </div>
  );
}
