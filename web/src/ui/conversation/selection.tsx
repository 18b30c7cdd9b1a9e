// The bar that replaces the composer while messages are selected, and deleting messages for oneself.

import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import { t, when } from "../../i18n";
import { tm } from "../../i18n/messaging";
import { isSaid, type Message, type Thread } from "messenger-sdk/chat";
import { preview } from "../../state/preview";
import { closeOpenMenu, dialogs } from "../../state/route";
import { attempt, nameOf } from "../../state/store";
import { toTyped } from "messenger-sdk/text";
import { ask, openMenu, type MenuItem } from "../shared/dialog";
import { IconButton } from "../shared/icons";
import { openForward } from "./forward";
import { canDelete } from "./message";
import { copy } from "./rich-text";

export function askDeleteForMe(thread: string, messages: readonly Message[], onDone?: () => void): void {
  const run = async (): Promise<void> => {
    if ((await attempt("deleteForMe", { thread, ids: messages.map(({ id }) => id) })) !== undefined) onDone?.();
  };
  ask(tm().deleteForMeAsk(messages.length), tm().deleteForMeHint, t().delete, () => void run());
}

function askDeleteForAll(thread: string, messages: readonly Message[], onDone: () => void): void {
  const run = async (): Promise<void> => {
    for (const { id } of messages) if ((await attempt("remove", { thread, id })) === undefined) return;
    onDone();
  };
  ask(tm().deleteForAllAsk(messages.length), t().deleteHint, t().delete, () => void run());
}

function transcript(messages: readonly Message[]): string {
  const textOf = (message: Message): string => toTyped(message.text) || preview(message);
  return messages.map((message) => (messages.length === 1 ? textOf(message) : `${nameOf(message.sender)}, ${when(message.at)}: ${textOf(message)}`)).join("\n");
}

export function SelectionBar({ thread, messages, onEnd }: { thread: Thread; messages: readonly Message[]; onEnd(): void }): JSX.Element {
  useEffect(() => {
    const keys = (event: KeyboardEvent): void => {
      if (event.key === "Escape" && !event.defaultPrevented && dialogs.peek().length === 0 && closeOpenMenu.peek() === null) onEnd();
    };
    addEventListener("keydown", keys);
    return () => removeEventListener("keydown", keys);
  }, []);
  const said = messages.filter(isSaid);
  const remove = (event: MouseEvent): void => {
    const items: MenuItem[] = [{ icon: "trash", label: t().deleteForMe, danger: true, run: () => askDeleteForMe(thread.id, messages, onEnd) }];
    if (messages.every((message) => isSaid(message) && canDelete(thread, message))) items.push({ icon: "trash", label: tm().deleteForAll, danger: true, run: () => askDeleteForAll(thread.id, messages, onEnd) });
    openMenu(event, items);
  };
  return (
    <div class="selection bar" role="group" aria-label={tm().selection}>
      <IconButton icon="close" label={tm().endSelection} onClick={onEnd} />
      <span class="grow name" role="status">{tm().selected(messages.length)}</span>
      <IconButton icon="copy" label={t().copy} disabled={said.length === 0} onClick={() => void copy(transcript(said)).then(onEnd)} />
      <IconButton icon="share" label={t().forward} disabled={said.length === 0} onClick={() => openForward(said, onEnd)} />
      <IconButton icon="trash" label={t().delete} disabled={messages.length === 0 || thread.left} onClick={remove} />
    </div>
  );
}
