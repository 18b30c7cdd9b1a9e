// Connects the SDK's stores to React.

import type { Chat, Store } from "messenger-sdk/chat";
import { useCallback, useMemo, useSyncExternalStore } from "react";

/** A Suspense boundary can hydrate after the chat has opened, and must still render what the server did. */
export const initialValues = new WeakMap<object, unknown>();

export function rememberInitialValues(chat: Chat): Chat {
  for (const field of Object.values(chat) as Partial<Store<unknown>>[]) {
    if (field.peek && !initialValues.has(field)) initialValues.set(field, field.peek());
  }
  return chat;
}

/** Returns a store's value, or the part that `select` returns, and renders again when that changes. */
export function useStore<T, S = T>(store: Store<T>, select?: (value: T) => S): S {
  const subscribe = useCallback((notify: () => void) => store.subscribe(notify), [store]);
  const [current, initial] = useMemo(() => {
    // React requires the same result for the same value, even if the selector creates an object.
    let last: [T, S] | undefined;
    const selected = (value: T): S => {
      if (!last || !Object.is(last[0], value)) last = [value, select ? select(value) : (value as unknown as S)];
      return last[1];
    };
    return [() => selected(store.peek()), () => selected(initialValues.has(store) ? (initialValues.get(store) as T) : store.peek())];
  }, [store, select]);
  return useSyncExternalStore(subscribe, current, initial);
}
