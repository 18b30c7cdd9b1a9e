// The browser's input for an element of a card or form. An instant is entered in local time, and sent in UTC. Pure.

import type { CardElement } from "messenger-sdk";

export function attributesOf(element: CardElement): object {
  if (element.type === "date") return { type: "date", max: "9999-12-31" };
  if (element.type === "date_time") return { type: "datetime-local", max: "9999-12-29T23:59" };
  if (element.type === "number") return { type: "number", step: element.decimal ? "any" : 1, min: element.min, max: element.max };
  return element.type === "text" && element.format ? { type: element.format, dir: "ltr" } : { type: "text", dir: "auto" };
}

export function toInput({ type }: CardElement, value = ""): string {
  const local = new Date(type === "date_time" ? value : NaN);
  if (Number.isNaN(local.getTime())) return value;
  // `getTimezoneOffset` omits the seconds of historical offsets, which apply while a year is partly typed.
  const wall = new Date(0);
  wall.setUTCFullYear(local.getFullYear(), local.getMonth(), local.getDate());
  wall.setUTCHours(local.getHours(), local.getMinutes());
  return wall.toISOString().slice(0, 16);
}

export function fromInput({ type }: CardElement, text: string): string {
  const instant = new Date(type === "date_time" ? text : NaN);
  return Number.isNaN(instant.getTime()) ? text : instant.toISOString().replace(/\.\d+/, "");
}

/** Formats a date, a time or an instant for display. */
export function formatTime({ type }: CardElement, value: string, locale: string): string {
  const time = new Date(type === "date_time" ? value : type === "date" ? `${value}T12:00` : `2000-01-01T${value}`);
  if (Number.isNaN(time.getTime())) return value;
  return time.toLocaleString(locale, { ...(type !== "text" && { dateStyle: "medium" }), ...(type !== "date" && { timeStyle: "short" }) });
}
