/**
 * Owns: a bot's responses to a click, a submitted form or a slash command.
 * Must not know: how the interaction arrived.
 */
import type { Answer, Api } from "../api.js";
import type { Card, Form, Message } from "../generated/schema.js";
import type { BodyOf } from "../integrations/request.js";

/** An interaction as the server sends it: an `interaction` frame, or the `data` of the webhook `interaction.created`. */
export interface InteractionData {
  /** `command` is set by the SDK, for a slash command. */
  readonly type: "click" | "submit" | "cancel" | "command";
  /** The credential for responses. It is valid for 30 minutes. */
  readonly token: string;
  readonly user_id: string;
  readonly thread_id: string;
  readonly message_id?: string | null;
  readonly action?: { readonly block_id: string; readonly element_id: string; readonly values: readonly string[] };
  readonly inputs?: Readonly<Record<string, readonly string[]>>;
  readonly message?: Message;
  readonly private_message?: { readonly id: string; readonly content: string; readonly card?: Card };
  readonly form?: { readonly id: string; readonly callback_id: string; readonly metadata: string };
}

export interface FormOptions {
  /** Identifies the form in its interactions. */
  readonly callbackId?: string;
  /** Your data, which the form's interactions return. The user cannot read it. */
  readonly metadata?: string;
  /** Requests a `cancel` interaction if the user closes the form. Default: `false`. */
  readonly notifyOnCancel?: boolean;
}

const RESPONSES = "/v1/interactions/responses";

type Response = BodyOf<"post", typeof RESPONSES>;
type WithoutToken<R> = R extends unknown ? Omit<R, "token"> : never;

/** The responses that decide what happens to a submitted form. */
const CLOSING = ["acknowledge", "form_errors", "replace_form", "push_form", "close_forms"];

export function formMembers(
  form: Form,
  { callbackId, metadata, notifyOnCancel = false }: FormOptions,
): Omit<BodyOf<"post", "/v1/interactions/form-updates">, "form_id"> {
  return { form, notify_on_cancel: notifyOnCancel, ...(callbackId ? { callback_id: callbackId } : {}), ...(metadata ? { metadata } : {}) };
}

export function contentMembers(text: string, card: Card | undefined): { content?: string; card?: Card } {
  return { ...(text ? { content: text } : {}), ...(card && { card }) };
}

/** A click, a submitted or cancelled form, or a slash command. */
export class Interaction {
  readonly type: InteractionData["type"];
  /** The user who clicked, as the server authenticated them. */
  readonly userId: string;
  readonly threadId: string;
  /** The stored message from which it originates. */
  readonly messageId: string | undefined;
  /** The block of the element that was clicked. */
  readonly blockId: string | undefined;
  /** The button or menu that was clicked. */
  readonly elementId: string | undefined;
  /** The value of the button, or the values of the chosen options. */
  readonly values: readonly string[];
  /** The values of a form's inputs, by block id. An input that is not set has an empty list. */
  readonly inputs: Readonly<Record<string, readonly string[]>>;
  /** Identifies the form for `Messenger.updateForm`. */
  readonly formId: string | undefined;
  /** The `callbackId` with which the form was opened. */
  readonly callbackId: string | undefined;
  /** The `metadata` with which the form was opened. */
  readonly metadata: string | undefined;

  readonly #api: Api;
  readonly #data: InteractionData;
  #isSettled = false;

  /** For a webhook, pass the bot's `api` and the event's `data`. */
  constructor(api: Api, data: InteractionData) {
    this.#api = api;
    this.#data = data;
    this.type = data.type;
    this.userId = data.user_id;
    this.threadId = data.thread_id;
    this.messageId = data.message_id ?? undefined;
    this.blockId = data.action?.block_id;
    this.elementId = data.action?.element_id;
    this.values = data.action?.values ?? [];
    this.inputs = data.inputs ?? {};
    this.formId = data.form?.id;
    this.callbackId = data.form?.callback_id;
    this.metadata = data.form?.metadata;
  }

  /** The interaction as the server sent it, including the clicked `message` or `private_message`. */
  get data(): InteractionData {
    return this.#data;
  }

  /** Reports success to the user, which closes a submitted form. It does nothing after another response that reports an outcome. */
  async acknowledge(): Promise<void> {
    if (!this.#isSettled && this.type !== "command") await this.#respond({ action: "acknowledge" });
  }

  /** Replaces the text and the card of the clicked message. Without `card`, the card is removed. */
  async updateMessage(text: string, { card }: { readonly card?: Card } = {}): Promise<void> {
    await this.#respond({ action: "update_message", ...contentMembers(text, card) });
  }

  /** Deletes the clicked message. */
  async deleteMessage(): Promise<void> {
    await this.#respond({ action: "delete_message" });
  }

  /** Displays a message only to this user. It is not stored. */
  async replyPrivately(text: string, { card }: { readonly card?: Card } = {}): Promise<void> {
    await this.#respond({ action: "private_message", ...contentMembers(text, card) });
  }

  /** Opens a form on the user's device, within 60 seconds of the interaction, and returns its id. */
  async openForm(form: Form, options: FormOptions = {}): Promise<string> {
    return (await this.#respond({ action: "open_form", ...formMembers(form, options) })).id ?? "";
  }

  /** Keeps a submitted form open, and displays a text under each of the given block ids. */
  async showErrors(errors: Readonly<Record<string, string>>): Promise<void> {
    await this.#respond({ action: "form_errors", errors });
  }

  /** Replaces a submitted form with another. */
  async replaceForm(form: Form, options: FormOptions = {}): Promise<void> {
    await this.#respond({ action: "replace_form", ...formMembers(form, options) });
  }

  /** Opens another form above a submitted one. */
  async pushForm(form: Form, options: FormOptions = {}): Promise<void> {
    await this.#respond({ action: "push_form", ...formMembers(form, options) });
  }

  /** Closes a submitted form and all forms below it. */
  async closeForms(): Promise<void> {
    await this.#respond({ action: "close_forms" });
  }

  #respond(response: WithoutToken<Response>): Promise<Answer<"post", typeof RESPONSES>> {
    // It is recorded before the request, so that a response which the handler does not await is not overtaken by the acknowledgement.
    if (this.type !== "submit" || CLOSING.includes(response.action)) this.#isSettled = true;
    return this.#api.post(RESPONSES, { body: { ...response, token: this.#data.token } });
  }
}
