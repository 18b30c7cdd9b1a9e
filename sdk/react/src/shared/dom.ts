// Focus and scrolling that work inside a shadow root and leave the host page in place.

export function focused(): HTMLElement | null {
  let element = document.activeElement;
  while (element?.shadowRoot?.activeElement) element = element.shadowRoot.activeElement;
  return element as HTMLElement | null;
}

export function focus(element: HTMLElement | null | undefined): void {
  element?.focus({ preventScroll: true });
}

/** Scrolls an element into view. Unlike `scrollIntoView`, it moves only `scroller`. */
export function reveal(element: Element | null | undefined, scroller: Element | null | undefined): void {
  if (!element || !scroller) return;
  const [inner, outer] = [element.getBoundingClientRect(), scroller.getBoundingClientRect()];
  scroller.scrollTop += Math.min(inner.top - outer.top, Math.max(0, inner.bottom - outer.bottom));
}

/** Returns false on a touch screen, where focusing a field opens the keyboard. */
export function hasMouse(): boolean {
  return matchMedia("(hover: hover)").matches;
}
