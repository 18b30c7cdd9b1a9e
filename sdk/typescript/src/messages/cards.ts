/** The types of cards, forms and streamed replies, as the API represents them. */

/** The structured content of a message. The message's text is its plain fallback. */
export interface Card {
  blocks: CardBlock[];
}

/** A dialog that a bot opens for one user. */
export interface Form {
  title: string;
  submit_label?: string;
  close_label?: string;
  blocks: CardBlock[];
}

export type CardBlock =
  | { type: "header"; id?: string; text: string }
  | { type: "divider"; id?: string }
  | { type: "section"; id?: string; text?: string; fields?: CardField[]; accessory?: CardElement; picture?: CardPicture }
  | { type: "picture"; id?: string; picture: CardPicture; title?: string }
  | { type: "context"; id?: string; items: { text?: string; picture?: CardPicture }[] }
  | { type: "actions"; id?: string; elements: CardElement[] }
  | { type: "group"; id?: string; color?: string; blocks: CardBlock[] }
  | CardInput;

export interface CardField {
  title?: string;
  text: string;
  wide?: boolean;
}

export interface CardPicture {
  alt: string;
  /** Do not load it: that would reveal the reader to a third party. Use the message's `cardPictures`. */
  url?: string;
  attachment_id?: string;
}

/** The server's copy of a card's picture. `id` is an asset id. */
export interface CardPictureCopy {
  url: string;
  id: string;
  width: number;
  height: number;
}

/** A field of a form. */
export interface CardInput {
  type: "input";
  id?: string;
  label: string;
  hint?: string;
  optional?: boolean;
  element: CardElement;
}

export type CardElement =
  | CardButton
  | CardMenu
  | {
      type: "text";
      id?: string;
      multiline?: boolean;
      format?: "email" | "url" | "time";
      initial?: string;
      placeholder?: string;
      min_length?: number;
      max_length?: number;
    }
  | { type: "number"; id?: string; decimal?: boolean; initial?: string; min?: string; max?: string; placeholder?: string }
  | { type: "date"; id?: string; initial?: string; placeholder?: string };

export interface CardButton {
  type: "button";
  id?: string;
  label: string;
  value?: string;
  style?: "primary" | "danger";
  url?: string;
  confirm?: CardConfirm;
}

export interface CardMenu {
  type: "menu";
  id?: string;
  options: CardOption[];
  style?: "overflow" | "checkboxes" | "radio";
  multiple?: boolean;
  initial?: string[];
  max_selected?: number;
  placeholder?: string;
  confirm?: CardConfirm;
}

export interface CardOption {
  label: string;
  value: string;
  description?: string;
  url?: string;
}

export interface CardConfirm {
  title?: string;
  text: string;
  confirm_label?: string;
  cancel_label?: string;
  danger?: boolean;
}

export type StreamState = "open" | "finished" | "stopped" | "timed_out";

/** `offset` is the number of UTF-8 bytes of the stream that the message's text covers. */
export interface StreamStatus {
  state: StreamState;
  offset: number;
}
