// What the user can do with a message.

import type { Message, Thread } from "messenger-sdk/chat";
import { menusChunk } from "../chunks.js";
import type { Ui } from "../shared/context.js";
import { withLazyMenu } from "../shared/lazy.js";
import type { MenuEvent, MenuItem } from "../shared/overlays.js";

/** Features that the application supplies. Each handler adds its entry to the message menu. */
export interface MessageHandlers {
  onForward?: ((message: Message) => void) | undefined;
  onShowDetails?: ((message: Message) => void) | undefined;
  onShowEdits?: ((message: Message) => void) | undefined;
  onSelectMessage?: ((message: Message) => void) | undefined;
  /** Deletes a message with a moderator's rights, after the user has confirmed it. It is offered where **Delete** is not. */
  onModerate?: ((message: Message) => void) | undefined;
  /** Changes the entries of a message's menu. `null` is a separator. */
  messageMenu?: ((message: Message, items: (MenuItem | null)[]) => (MenuItem | null)[]) | undefined;
}

export interface MessageActions extends MessageHandlers {
  /** Quotes a message. It is absent in a reply thread, as is `openReplies`. */
  reply?: ((message: Message) => void) | undefined;
  openReplies?: ((root: string) => void) | undefined;
  edit(message: Message): void;
  jump(id: string): void;
}

export function handlersIn({ onForward, onShowDetails, onShowEdits, onModerate, messageMenu }: MessageHandlers): MessageHandlers {
  return { onForward, onShowDetails, onShowEdits, onModerate, messageMenu };
}

export function toggleReaction(ui: Ui, message: Message, emoji: string): void {
  const { me, attempt } = ui;
  const isOn = message.reactions.some((reaction) => reaction.emoji === emoji && reaction.by.includes(me ?? ""));
  void attempt("react", { thread: message.thread, id: message.id, emoji, on: !isOn });
}

export function openActions(ui: Ui, event: MenuEvent, thread: Thread, message: Message, actions: MessageActions): void {
  withLazyMenu(menusChunk, event, ({ openMessageMenu }, at) => openMessageMenu(ui, at, thread, message, actions), ui.fail);
}
