// Decides what happens to a message that starts with a slash command. Loaded on demand.
//
// Invariant: the text stays in the composer until it is sent or its command has succeeded.

import type { Chat, Command, Thread } from "messenger-sdk/chat";
import { extensionsOf } from "../attention/extensions.js";
import { cardsChunk } from "../chunks.js";
import { isClosed, type Ui } from "../shared/context.js";
import { ask } from "../shared/dialog.js";
import { perUser } from "../shared/local.js";
import actions from "../strings/generated/actions.js";
import { stringsOf } from "../strings/index.js";

/** How long a send waits for the list of commands. */
const PATIENCE_MS = 3_000;

export interface TypedCommand {
  thread: Thread;
  root: string | undefined;
  text: string;
  /** Without the slash. */
  name: string;
  rest: string;
  hasFiles: boolean;
  /** Whether the composer still holds this text. */
  isCurrent(): boolean;
  /** Sends the text as a message. */
  submit(): void;
  clear(): void;
}

/** Both collections are by thread id. */
const stateOf = /* @__PURE__ */ perUser(
  () => ({ lists: new Map<string, readonly Command[]>(), running: new Set<string>() }),
  ({ lists }) => lists.clear(),
);

export async function loadCommands(chat: Chat, thread: string): Promise<readonly Command[]> {
  const commands = await chat.call("commands", { thread });
  stateOf(chat).lists.set(thread, commands);
  return commands;
}

export function hasName(commands: readonly Command[] | undefined, name: string): boolean {
  return commands?.some(({ invocation }) => invocation.split("@")[0] === `/${name.toLowerCase()}`) === true;
}

function isPrivate(commands: readonly Command[] | undefined, { name, text }: TypedCommand): boolean {
  const named = commands?.filter((command) => hasName([command], name)) ?? [];
  const word = text.split(/\s/, 1)[0]?.toLowerCase();
  const exact = named.find(({ invocation }) => invocation.toLowerCase() === word);
  return (exact ? [exact] : named).some((command) => command.isPrivate);
}

async function runPrivately(ui: Ui, command: TypedCommand): Promise<void> {
  try {
    await ui.chat.call("runCommand", { thread: command.thread.id, text: command.text, root: command.root });
    command.clear();
  } catch (error) {
    if (isClosed(error)) return;
    const cards = await cardsChunk.load().catch(() => undefined);
    ui.notify(cards?.explainInteraction(ui, error) ?? ui.explain(error));
  }
}

async function run(ui: Ui, command: TypedCommand): Promise<void> {
  const { chat, t } = ui;
  const { thread, name } = command;
  const timeout = new Promise<undefined>((resolve) => setTimeout(resolve, PATIENCE_MS));
  const commands = await Promise.race([loadCommands(chat, thread.id).catch(() => undefined), timeout]);
  if (!command.isCurrent()) return;
  if (isPrivate(commands, command)) return runPrivately(ui, command);
  if (hasName(commands, name)) return command.submit();
  const { remind } = extensionsOf(chat).peek();
  if (remind && name.toLowerCase() === "remind" && !command.hasFiles) return remind(ui, command);
  const words = stringsOf(t, actions);
  const hint = (commands ? words.unknownCommand : words.uncheckedCommand)(`\u2066/${name}\u2069`);
  ask(ui, words.sendAsTextAsk, hint, words.sendAsText, () => command.isCurrent() && command.submit());
}

/** Sends a bot's command, executes a built-in one, and asks about any other. A bot's command takes precedence. */
export async function runCommand(ui: Ui, command: TypedCommand): Promise<void> {
  const { lists, running } = stateOf(ui.chat);
  const { id } = command.thread;
  if (running.has(id) || !command.isCurrent()) return;
  // The suggestions have usually loaded the list, so a known command is sent before the next keystroke.
  const isKnownPrivate = isPrivate(lists.get(id), command);
  if (!isKnownPrivate && hasName(lists.get(id), command.name)) return command.submit();
  running.add(id);
  await (isKnownPrivate ? runPrivately : run)(ui, command).finally(() => running.delete(id));
}
