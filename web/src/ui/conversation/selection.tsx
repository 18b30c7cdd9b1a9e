// The bar that replaces the composer while messages are selected.

import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import { t, when } from "../../i18n";
import { tm } from "../../i18n/messaging";
import { isSaid, type Message } from "messenger-sdk/chat";
import { preview } from "#react/text/preview";
import { menu, dialogs } from "../../state/route";
import { attempt, authorOf, chat, threads, ui } from "../../state/store";
import { toTyped } from "messenger-sdk/text";
import { ask, openMenu, type MenuItem } from "../shared/dialog";
import { IconButton } from "#react/shared/icons";
import { wordsOf } from "#react/strings/words";
import { moreIcons } from "#react/shared/more-icons";
import { openForward } from "./forward";
import { askDeleteForMe, canDelete } from "#react/message/menu";
import { copy } from "#react/shared/copy";

function askDeleteForAll(thread: string, messages: readonly Message[], onDone: () => void): void {
  const run = async (): Promise<void> => {
    for (const { id } of messages) if ((await attempt("remove", { thread, id })) === undefined) return;
    onDone();
  };
  ask(tm().deleteForAllAsk(messages.length), wordsOf(t()).deleteHint, t().delete, () => void run());
}

function transcript(messages: readonly Message[]): string {
  const textOf = (message: Message): string => toTyped(message.text) || preview(ui.value, message);
  return messages.map((message) => (messages.length === 1 ? textOf(message) : `${authorOf(message)}, ${when(message.at)}: ${textOf(message)}`)).join("\n");
}

export interface SelectionProps {
  id: string;
  selection: ReadonlySet<string>;
  onEnd(): void;
}

export function SelectionBar({ id, selection, onEnd }: SelectionProps): JSX.Element | null {
  useEffect(() => {
    const keys = (event: KeyboardEvent): void => {
      if (event.key === "Escape" && !event.defaultPrevented && dialogs.peek().length === 0 && menu.peek() === null) onEnd();
    };
    addEventListener("keydown", keys);
    return () => removeEventListener("keydown", keys);
  }, []);
  const thread = threads.value.get(id);
  if (thread === undefined) return null;
  const messages = chat.value.timeline(id).value.messages.filter((message) => selection.has(message.id) && !message.hidden);
  const said = messages.filter(isSaid);
  const remove = (event: MouseEvent): void => {
    const items: MenuItem[] = [{ icon: moreIcons.trash, label: wordsOf(t()).deleteForMe, danger: true, run: () => askDeleteForMe(ui.value, thread.id, messages, onEnd) }];
    if (messages.every((message) => isSaid(message) && canDelete(ui.value, thread, message))) items.push({ icon: moreIcons.trash, label: tm().deleteForAll, danger: true, run: () => askDeleteForAll(thread.id, messages, onEnd) });
    openMenu(event, items);
  };
  return (
    <div class="selection bar" role="group" aria-label={tm().selection}>
      <IconButton icon="close" label={tm().endSelection} onClick={onEnd} />
      <span class="grow name" role="status">{tm().selected(messages.length)}</span>
      <IconButton icon="copy" label={t().copy} disabled={said.length === 0} onClick={() => void copy(ui.value, transcript(said)).then(onEnd)} />
      <IconButton icon="share" label={t().forward} disabled={said.length === 0} onClick={() => openForward(said, onEnd)} />
      <IconButton icon={moreIcons.trash} label={t().delete} disabled={messages.length === 0 || thread.left} onClick={remove} />
    </div>
  );
}
