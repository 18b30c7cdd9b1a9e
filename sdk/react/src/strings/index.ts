// Combines English, the built-in translation and the application's strings.

import { useEffect, useMemo, useState } from "react";
import { en } from "./en.js";
import type { extra } from "./extra.en.js";

export type Strings = typeof en;
export type AllStrings = Strings & typeof extra;
/** Any subset of the strings. Groups such as `errors` can also be partial. */
export type StringOverrides = {
  [K in keyof AllStrings]?: AllStrings[K] extends Record<string, unknown> ? Partial<AllStrings[K]> : AllStrings[K];
};

export function withOverrides<T extends object>(base: T, overrides: object = {}): T {
  const result = { ...base } as Record<string, unknown>;
  for (const [name, value] of Object.entries(overrides) as [string, unknown][]) {
    if (value != null) result[name] = typeof value === "object" && !Array.isArray(value) ? withOverrides(result[name] ?? {}, value) : value;
  }
  return result as T;
}

let german: AllStrings | undefined;

/** Returns English until the translation is loaded, and if it fails to load. */
export function useStrings(locale: string, overrides: StringOverrides | undefined): Strings {
  const [translation, setTranslation] = useState(german);
  const isGerman = /^de\b/i.test(locale);
  useEffect(
    () =>
      void (
        isGerman &&
        import("./de.js").then(
          ({ de }) => setTranslation((german = de)),
          () => undefined,
        )
      ),
    [isGerman],
  );
  return useMemo(() => withOverrides((isGerman && translation) || en, overrides), [isGerman, translation, overrides]);
}
