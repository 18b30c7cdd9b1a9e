// Moves the focus between messages and the message field. A conversation and its reply panel each have one field.

/** The composer that was used last. */
let active: Element | null = null;

export function activate(composer: Element | null): void {
  active = composer;
}

export function activeComposer(): Element | null {
  return active?.isConnected ? active : document.querySelector(".composer");
}

/** Focuses the field in the same pane as `near`, or the one that was used last. */
export function focusField(near?: Element): void {
  (near?.closest(".conversation, .replies") ?? activeComposer())?.querySelector<HTMLElement>("textarea")?.focus();
}

/** Handles the arrow keys in a list of messages. */
export function moveFocus(event: KeyboardEvent): void {
  const { target: current, currentTarget: list } = event;
  const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
  if (step === undefined || event.altKey || !(current instanceof HTMLElement) || !current.matches(".message")) return;
  event.preventDefault();
  const shown = [...(list as Element).querySelectorAll<HTMLElement>(".message")];
  const next = shown[shown.indexOf(current) + step];
  if (next === undefined && step === 1) focusField(current);
  else next?.focus();
}

export function focusLast(pane: Element | null): void {
  [...(pane?.querySelectorAll<HTMLElement>(".message") ?? [])].at(-1)?.focus();
}
