// Records the calls that carry typed text until they are answered, so that a reload or a closed tab loses none of it.
//
// It uses `localStorage`, the only storage that a page can write synchronously while it unloads. Without it, nothing is recorded.
// Invariant: only calls that are safe to repeat are recorded.

import type { CallName } from "./calls.js";

export type Entry = [id: string, name: CallName, args: unknown];

function attempt<T>(use: (storage: Storage) => T): T | undefined {
  try {
    return use(localStorage);
  } catch {
    return undefined;
  }
}

export function journalOf(sharedAs: string | undefined) {
  const prefix = `messenger.${sharedAs}.call.`;
  const remove = (id: string): void => attempt((storage) => storage.removeItem(prefix + id));
  /** Returns the entries, oldest first. */
  const entries = (): Entry[] =>
    attempt((storage) =>
      Object.keys(storage)
        .filter((key) => key.startsWith(prefix))
        .sort()
        .map((key) => JSON.parse(storage.getItem(key) as string) as Entry),
    ) ?? [];
  return {
    entries,
    remove,
    add(...entry: Entry): void {
      const [id, name, args] = entry;
      const isText = name === "draft" || (name === "send" && !(args as { files?: unknown[] }).files?.length);
      if (isText && sharedAs !== undefined) attempt((storage) => storage.setItem(prefix + id, JSON.stringify(entry)));
    },
    clear: (): void => entries().forEach(([id]) => remove(id)),
  };
}
