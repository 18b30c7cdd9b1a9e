// Where a tab is, as the browser's history has it: its page, the dialogs above that, and a menu above all.
//
// Invariant: each open dialog or menu has an entry in the browser's history, so that "back" closes it and nothing else.

import { batch, computed, effect, signal } from "@preact/signals";
import { format, type Route } from "./address";
import { currentRoute } from "./invite";
import { overlays } from "./overlays";

export const route = signal<Route>(currentRoute());
export const { dialogs, menu } = overlays;
const open = computed(() => dialogs.value.length + (menu.value === null ? 0 : 1));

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
/** Set while the browser is going back at this page's request. `from` is the address at that time. */
let returning: { timer: number; from: string; isClosing: boolean } | null = null;
/** What is to be done with the page's own entry, once that is the current one. */
const changes: (() => void)[] = [];

/** Goes back. If the browser does not, `instead` changes the current entry. */
function traverse(steps: number, instead: () => void): void {
  const timer = window.setTimeout(() => {
    returning = null;
    instead();
    settle();
  }, RETURN_MS);
  returning = { timer, from: location.hash, isClosing: over() > 0 };
  history.go(-steps);
}

/** Makes the history match the page. The browser goes back asynchronously, so nothing else is changed until it has arrived. */
function settle(): void {
  while (returning === null && over() === 0 && changes.length > 0) changes.shift()?.();
  if (returning !== null) return;
  const wanted = open.peek();
  while (over() < wanted) history.pushState({ ...entry(), over: over() + 1 }, "");
  if (over() > wanted) traverse(over() - wanted, () => history.replaceState({ ...entry(), over: wanted }, ""));
}

addEventListener("popstate", () => {
  const own = returning;
  const hasMoved = location.hash !== own?.from;
  if (own?.isClosing && hasMoved) {
    // The address changed while a dialog was closing. The browser may still go back from it, and the change is then made again.
    route.value = currentRoute();
    const { hash } = location;
    changes.splice(0, Infinity, () => location.hash !== hash && history.pushState(null, "", hash || "#/"));
    return;
  }
  clearTimeout(own?.timer);
  returning = null;
  if (own === null && over() < open.peek()) {
    batch(() => {
      overlays.closeMenu();
      if (over() < dialogs.peek().length) dialogs.value = dialogs.peek().slice(0, over());
    });
  }
  const isLatest = changes.length === 0;
  settle();
  if (hasMoved && isLatest) route.value = currentRoute();
});
// After a reload none is open.
effect(() => {
  if (open.value >= 0) settle();
});

/** From one conversation to the next, "back" leads to the list. */
export function go(to: Route): void {
  const opensReplies = "root" in to && !("root" in route.peek());
  const isStep =
    opensReplies ||
    (route.peek().page === "list" && to.page !== "list") ||
    (["view", "search"].includes(route.peek().page) && to.page === "thread");
  changes.push(() => (isStep ? history.pushState({ stepped: true }, "", format(to)) : history.replaceState(history.state, "", format(to))));
  route.value = to;
  settle();
}

export function back(): void {
  const from = route.peek();
  const to: Route = from.page === "thread" && from.root !== undefined ? { page: "thread", thread: from.thread } : { page: "list" };
  const replace = (): void => history.replaceState(history.state, "", format(to));
  changes.push(() => (entry().stepped ? traverse(1, replace) : replace()));
  route.value = to;
  settle();
}
