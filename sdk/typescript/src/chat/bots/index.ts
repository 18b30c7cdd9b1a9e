// What bots send besides stored messages: chunks, private messages and forms. Loaded with the first such frame or call.
//
// Owns: the device's private messages, open forms and assistant states, which exist only in memory, and the requests to a bot.
// Must not know: how they are displayed.
// Invariants: nothing is accepted for an encrypted thread; an interaction is never retried, because the bot would act on it twice.

import {
  freshKey,
  problemOf,
  type AppEventResult,
  type InteractionResult,
  type LiveFrame,
  type OpenForm as WireForm,
} from "../../index.js";
import type { Engine } from "../engine.js";
import type { AssistantThread, OpenForm, PrivateMessage } from "../model.js";
import type { Handlers } from "../tabs/calls.js";
import type { BotCall } from "../tabs/handlers.js";
import { Streams } from "./streams.js";

const PRIVATE_MAX = 50;
const SEEN_MAX = 1000;
const FORMS_MAX = 10;
const ASSISTANTS_MAX = 50;
/** The server waits up to three seconds for the bot. */
const BOT_WAIT_MS = 5000;

export type BotFrame = Extract<LiveFrame, { t: "chunk" | "private_message" | "form" | "app_home" | "app_prompts" | "assistant" }>;

function formOf({ id, thread_id, bot_id, form, state, notify_on_cancel }: WireForm, key = freshKey()): OpenForm {
  return { key, id, thread: thread_id, bot: bot_id, form, state, notifyOnCancel: notify_on_cancel };
}

export class Bots {
  readonly streams: Streams;
  privateMessages: readonly PrivateMessage[] = [];
  assistants: readonly AssistantThread[] = [];
  #forms: readonly OpenForm[] = [];
  /** The latest private messages, including those that were deleted or dismissed. */
  #seen: readonly string[] = [];

  constructor(private readonly engine: Engine) {
    this.streams = new Streams(engine);
  }

  async take(frame: BotFrame): Promise<void> {
    if (frame.t === "app_home") return this.engine.push({ t: "app_home", bot: frame.bot_id });
    if (!this.engine.isReadable(frame.thread_id)) return;
    if (frame.t === "app_prompts")
      return this.engine.push({ t: frame.t, thread: frame.thread_id, title: frame.title, items: frame.prompts });
    if (frame.t === "assistant") return this.#takeAssistant(frame);
    if (frame.t === "chunk") return this.streams.take(frame.thread_id, frame.id, frame);
    if (frame.t === "private_message") return this.#takePrivate(frame);
    this.engine.people.want([frame.bot_id]);
    if (frame.op === "update") this.#setForms(this.#forms.map((old) => (old.id === frame.id ? formOf(frame, old.key) : old)));
    else this.#setForms([...(frame.op === "push" ? this.#forms : []), formOf(frame)]);
  }

  readonly handlers: Pick<Handlers, BotCall> = {
    syncStream: async ({ thread, id }) => (await this.streams.sync(thread, id), null),
    stopStream: async ({ thread, id }) => (await this.streams.stop(thread, id), this.engine.flush(), null),
    runCommand: async ({ thread, text, root }) => {
      if (!this.engine.isReadable(thread)) throw new TypeError("An encrypted thread has no slash commands.");
      await this.#post({ content: text, root_id: root }, `/v1/threads/${encodeURIComponent(thread)}/commands`);
      return null;
    },
    click: async ({ on, block, element, values, inputs }) => {
      const action = { block_id: block, element_id: element, values };
      if ("state" in on) await this.#interact({ ...action, type: "click", state: on.state, inputs });
      else await this.#interact(action, `/v1/threads/${encodeURIComponent(on.thread)}/messages/${encodeURIComponent(on.id)}/interactions`);
      return null;
    },
    submitForm: async ({ form, inputs }) => {
      // Another tab's engine may have received the form.
      if (this.#forms.length === 0) this.#forms = [form];
      const { result, errors = {}, form: next } = await this.#interact({ type: "submit", state: form.state, inputs });
      if (result === "errors") return errors;
      const isOpen = this.#forms.some(({ key }) => key === form.key);
      if (result === "replace" && next) this.#setForms(this.#forms.map((old) => (old.key === form.key ? formOf(next, old.key) : old)));
      else if (result === "push" && next) this.#setForms(isOpen ? [...this.#forms, formOf(next)] : this.#forms);
      else this.#setForms(result === "close_all" && isOpen ? [] : this.#forms.filter(({ key }) => key !== form.key));
      return null;
    },
    closeForm: ({ form }) => {
      this.#setForms(this.#forms.filter(({ key }) => key !== form.key));
      if (form.notifyOnCancel) this.#interact({ type: "cancel", state: form.state }).catch(() => undefined);
      return null;
    },
    runShortcut: async ({ thread, bot, callback, message }) => {
      await this.#post({ bot_id: bot, callback_id: callback, message_id: message }, `/v1/threads/${encodeURIComponent(thread)}/shortcuts`);
      return null;
    },
    reportAppEvent: ({ thread, event }) => this.#interact<AppEventResult>(event, `/v1/threads/${encodeURIComponent(thread)}/app-events`),
    dismissPrivate: ({ id }) => (this.#setPrivate(this.privateMessages.filter((other) => other.id !== id)), null),
  };

  async #interact<R = InteractionResult>(body: object, path = "/v1/interactions"): Promise<R> {
    return JSON.parse(await this.#post(body, path)) as R;
  }

  async #post(body: object, path: string): Promise<string> {
    const call = { method: "POST", path, key: freshKey(), body: JSON.stringify(body), extra: BOT_WAIT_MS, isFinal: () => true };
    const response = await this.engine.api.answer(call);
    if (response.status >= 300) throw problemOf(response.status, response.body, response.retryAfter);
    return response.body;
  }

  #takePrivate({
    op,
    id,
    thread_id: thread,
    sender_id: sender,
    root_id,
    content,
    card,
    state,
    at,
  }: BotFrame & { t: "private_message" }): void {
    const all = this.privateMessages;
    const message: PrivateMessage = { id, thread, sender, rootId: root_id ?? undefined, at: Date.parse(at), text: content, card, state };
    const known = all.find((other) => other.id === id && other.sender === sender);
    // After a failover, a message can arrive twice, or after a newer one.
    const key = `${sender} ${id}`;
    if (op === "created" && (known || this.#seen.includes(key))) return;
    if (op !== "updated") this.#seen = [...this.#seen, key].slice(-SEEN_MAX);
    this.engine.people.want([sender]);
    if (op === "deleted") this.#setPrivate(all.filter((other) => other !== known));
    // An update keeps its position, and does not bring back a message that the user has dismissed.
    else if (known) this.#setPrivate(all.map((other) => (other === known ? { ...message, at: known.at } : other)));
    else if (op === "created") this.#setPrivate([...all, message].slice(-PRIVATE_MAX).sort((a, b) => a.at - b.at));
  }

  #takeAssistant(frame: BotFrame & { t: "assistant" }): void {
    const { thread_id: thread, root_id: root, bot_id: bot, title, status, prompts } = frame;
    const at = Date.parse(frame.at);
    const known = this.assistants.find((other) => other.root === root && other.bot === bot);
    const next: AssistantThread = { ...known, thread, root, bot };
    if (title !== null) next.title = title;
    if (status !== null) next.status = { text: status, loading: frame.loading_messages, at };
    if (prompts !== null) next.prompts = { title: frame.prompts_title, items: prompts, at };
    this.assistants = [...this.assistants.filter((other) => other !== known), next].slice(-ASSISTANTS_MAX);
    this.engine.people.want([bot]);
    this.engine.push({ t: "assistants", assistants: this.assistants });
  }

  #setPrivate(messages: readonly PrivateMessage[]): void {
    this.privateMessages = messages;
    this.engine.push({ t: "private_messages", messages });
  }

  #setForms(forms: readonly OpenForm[]): void {
    this.#forms = forms.slice(-FORMS_MAX);
    this.engine.push({ t: "forms", forms: this.#forms });
    // The component displays the store again when its call returns.
    this.engine.flush();
  }
}
