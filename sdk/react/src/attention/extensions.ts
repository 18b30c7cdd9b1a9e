// What `NotificationCenter` adds to the menus and composers of a chat. Its code is loaded on demand, so they look it up here.

import { signal, type Signal } from "@preact/signals-core";
import type { Chat, Message, Thread } from "messenger-sdk/chat";
import type { ComponentType } from "react";
import type { TypedCommand } from "../composer/run-command.js";
import type { Ui } from "../shared/context.js";
import type { MenuItem } from "../shared/overlays.js";
import type { ScheduleButtonProps } from "./schedule.js";

export interface Extensions {
  messageItems?(ui: Ui, message: Message): MenuItem[];
  threadItems?(ui: Ui, thread: Thread): MenuItem[];
  remind?: ((ui: Ui, command: TypedCommand) => Promise<void>) | undefined;
  ScheduleButton?: ComponentType<ScheduleButtonProps> | undefined;
}

const all = new WeakMap<Chat, Signal<Extensions>>();

export function extensionsOf(chat: Chat): Signal<Extensions> {
  if (!all.has(chat)) all.set(chat, signal({}));
  return all.get(chat) as Signal<Extensions>;
}
