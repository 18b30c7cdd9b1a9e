/** Names for single kinds of card block and element, which the API's description has only as members of unions. */
import type { CardBlock, CardElement } from "../generated/schema.js";

/** A field of a form. */
export type CardInput = Extract<CardBlock, { type: "input" }>;
export type CardButton = Extract<CardElement, { type: "button" }>;
export type CardMenu = Extract<CardElement, { type: "menu" }>;
export type CardPicker = Extract<CardElement, { type: "picker" }>;
