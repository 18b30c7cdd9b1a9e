// Where a tab is, as the browser's history has it: its page, the dialogs above that, and a menu above all.
//
// Invariant: each open dialog or menu has an entry in the browser's history, so that "back" closes it and nothing else.

import { batch, computed, effect, signal } from "@preact/signals";
import type { VNode } from "preact";
import { format, type Route } from "./address";
import { currentRoute } from "./invite";

export const route = signal<Route>(currentRoute());
/** Open dialogs, the uppermost last. */
export const dialogs = signal<readonly VNode[]>([]);
/** Closes the open menu or picker; null if there is none. */
export const closeOpenMenu = signal<(() => void) | null>(null);
const open = computed(() => dialogs.value.length + (closeOpenMenu.value === null ? 0 : 1));

/** What the browser's history knows of an entry. */
interface Entry {
  /** The list comes before it. */
  stepped?: boolean;
  /** Dialogs and menus that are open there. */
  over?: number;
}
const entry = (): Entry => (history.state as Entry | null) ?? {};
const over = (): number => entry().over ?? 0;

/** How long the browser may take to go back. A tab that was restored may have nothing to go back to. */
const RETURN_MS = 1000;
/** The timer of that, while the browser is on its way back from entries of what was closed. */
let returning = 0;
/** What is to be done with the page's own entry, once that is the current one. */
const changes: (() => void)[] = [];

function settle(): void {
  if (returning !== 0) return;
  if (over() === 0) for (const change of changes.splice(0)) change();
  const wanted = open.peek();
  while (over() < wanted) history.pushState({ ...entry(), over: over() + 1 }, "");
  if (over() === wanted) return;
  returning = window.setTimeout(() => {
    returning = 0;
    history.replaceState({ ...entry(), over: wanted }, "");
    settle();
  }, RETURN_MS);
  history.go(wanted - over());
}

addEventListener("popstate", () => {
  const isBack = returning === 0;
  clearTimeout(returning);
  returning = 0;
  if (isBack && over() < open.peek()) {
    batch(() => {
      closeOpenMenu.peek()?.();
      if (over() < dialogs.peek().length) dialogs.value = dialogs.peek().slice(0, over());
    });
  }
  settle();
  if (isBack && over() === 0) route.value = currentRoute();
});
// After a reload none is open.
effect(() => {
  if (open.value >= 0) settle();
});

/** From one conversation to the next, "back" leads to the list. */
export function go(to: Route): void {
  const opensReplies = "root" in to && !("root" in route.peek());
  const isStep = opensReplies || (route.peek().page === "list" && to.page !== "list");
  changes.push(() => (isStep ? history.pushState({ stepped: true }, "", format(to)) : history.replaceState(history.state, "", format(to))));
  route.value = to;
  settle();
}

export function back(): void {
  const from = route.peek();
  if (entry().stepped !== true) return go(from.page === "thread" && from.root !== undefined ? { page: "thread", thread: from.thread } : { page: "list" });
  changes.push(() => history.back());
  settle();
}
