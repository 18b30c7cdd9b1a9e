// Keyboard control of a list of suggestions. The focus stays in the field, which points to the selected option with `aria-activedescendant`.

import { useEffect, useLayoutEffect, useState } from "react";
import { reveal } from "../shared/viewport.js";
import { isComposing } from "../shared/keys.js";

interface Listbox {
  /** The id of the list. Option `n` has the id `${id}-${n}`. */
  id: string;
  field: { readonly current: HTMLElement | null };
  /** The selection returns to the first option when this changes. */
  query: string;
  count: number;
  pick(index: number): void;
  /** If it is given, Escape calls it, and Tab picks as Enter does. */
  dismiss?: () => void;
  /** Whether an option is already typed in full, in which case the field handles Enter. */
  isTyped?: (index: number) => boolean;
}

/** Returns the position of the field's caret, and renders the component again when it moves. */
export function useCaret(field: { readonly current: HTMLTextAreaElement | null }): number | undefined {
  const [, setCaret] = useState(-1);
  useEffect(() => {
    const input = field.current;
    const moved = (): void => setCaret(input?.selectionStart ?? 0);
    moved();
    for (const kind of ["keyup", "click"]) input?.addEventListener(kind, moved);
    return () => ["keyup", "click"].forEach((kind) => input?.removeEventListener(kind, moved));
  }, []);
  return field.current?.selectionStart;
}

/** Returns the index of the selected option. */
export function useListbox({ id, field, query, count, pick, dismiss, isTyped }: Listbox): number {
  const [selection, select] = useState({ query, index: 0 });
  const index = selection.query === query && selection.index < count ? selection.index : 0;
  useLayoutEffect(() => {
    const input = field.current;
    if (input === null || count === 0) return undefined;
    const attributes = Object.entries({ "aria-autocomplete": "list", "aria-controls": id, "aria-activedescendant": `${id}-${index}` });
    const keys = (event: KeyboardEvent): void => {
      if (isComposing(event) || event.shiftKey || event.altKey || event.ctrlKey || event.metaKey) return;
      const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
      if (step !== undefined) select({ query, index: (index + step + count) % count });
      else if (event.key === "Escape" && dismiss) dismiss();
      else if ((event.key === "Enter" && !isTyped?.(index)) || (event.key === "Tab" && dismiss)) pick(index);
      else return;
      event.preventDefault();
      event.stopImmediatePropagation();
    };
    for (const [name, value] of attributes) input.setAttribute(name, value);
    // A capturing listener runs before the field's own.
    input.addEventListener("keydown", keys, true);
    const list = (input.getRootNode() as Document | ShadowRoot).getElementById(id);
    reveal(list?.children[index], list);
    return () => {
      for (const [name] of attributes) input.removeAttribute(name);
      input.removeEventListener("keydown", keys, true);
    };
  });
  return index;
}
