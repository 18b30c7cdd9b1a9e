// Searches the user directory while the user types.

import type { FoundPerson } from "messenger-sdk/chat";
import { call } from "../../state/store";
import { useSettled, useValue } from "../team/loading";

/** An empty text sends no request. The previous people remain while a request runs, and a failed one finds no one. */
export function useFoundPeople(text: string): { found: readonly FoundPerson[]; isLoading: boolean } {
  const query = useSettled(text);
  const { value = [], isLoading } = useValue(async () => (query === "" ? [] : call("findPeople", { query }).catch(() => [])), query);
  return text === "" ? { found: [], isLoading: false } : { found: value, isLoading: isLoading || query !== text };
}
