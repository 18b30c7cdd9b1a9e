// Keyboard events of text fields.

import type * as React from "react";

/** Whether a key belongs to an input method. Safari ends the composition before it reports the key that confirms it, with code 229. */
export function isComposing(event: Pick<KeyboardEvent, "isComposing" | "keyCode">): boolean {
  return event.isComposing || event.keyCode === 229;
}

/** Keeps the Enter that confirms a composition in a one-line field from the field's handlers and its form. The input method still receives it. */
export function containComposition(event: React.KeyboardEvent): void {
  if (event.key !== "Enter" || (event.target as Element).tagName !== "INPUT" || !isComposing(nativeOf(event))) return;
  event.preventDefault();
  event.stopPropagation();
}

export function isApple(): boolean {
  return /Mac|iPhone|iPad/.test(navigator.userAgent);
}

/** Whether Command is held on an Apple device, or Control on another. AltGr is reported as Control and Alt on Windows. */
export function hasCommand(event: Pick<KeyboardEvent, "metaKey" | "ctrlKey" | "altKey">): boolean {
  return (isApple() ? event.metaKey : event.ctrlKey) && !event.altKey;
}

/** Returns the browser's event. React's wrapper lacks some of its fields. */
export function nativeOf(event: React.KeyboardEvent): KeyboardEvent {
  return (event as unknown as { nativeEvent: KeyboardEvent }).nativeEvent;
}
