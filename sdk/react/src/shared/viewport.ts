// Scrolling and pointer queries, which only on-demand modules use.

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
