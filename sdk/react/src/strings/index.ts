// Combines English, the built-in translation and the application's strings.

import { useEffect, useMemo, useState } from "react";
import { en as brief } from "./generated/brief.js";
import { en as core } from "./generated/core.js";
import { translations, type Catalogues } from "./generated/index.js";
import { withOverrides } from "./merge.js";

export const en = { ...brief, ...core, delays: core.delays as Record<string, string> };

export type Strings = typeof en;
export type AllStrings = Strings & Catalogues["conversation"] & Catalogues["extra"];
type Subset<T> = { [K in keyof T]?: T[K] extends Record<string, unknown> ? Subset<T[K]> : T[K] };
/** Any subset of the strings. Groups such as `errors` can also be partial. `features` holds the other catalogues, by name. */
export type StringOverrides = Subset<AllStrings> & { features?: Subset<Omit<Catalogues, "brief" | "core" | "conversation" | "extra">> };

/** The default export of a module in `generated`. */
export interface Catalogue<T> {
  name: string;
  en: T;
}

const merged = new WeakMap<Strings, Record<string, object>>();

/** Returns the strings of a feature's catalogue. `t` already contains their translations and overrides. */
export function stringsOf<T extends object>(t: Strings, catalogue: Catalogue<T>): T {
  const cache = merged.get(t) ?? {};
  merged.set(t, cache);
  const { features } = t as { features?: Record<string, object> };
  return (cache[catalogue.name] ??= withOverrides(catalogue.en, features?.[catalogue.name])) as T;
}

/** Returns the key of `available` for a language tag: the tag itself, or else its language without the region. */
export function matchLanguage(tag: string, available: object): string | undefined {
  return [tag, tag.replace(/-.*/, "").toLowerCase()].find((key) => Object.hasOwn(available, key));
}

const loaded: Record<string, object> = {};

/** Loads the translation into a built-in language, in the form of overrides. */
export async function loadTranslation(language: string): Promise<object> {
  const { brief, core, conversation, extra, ...features } = (await translations[language]?.())?.default ?? {};
  return (loaded[language] ??= { ...brief, ...core, ...conversation, ...extra, features });
}

/** Returns English until the translation is loaded, and if it fails to load. */
export function useStrings(locale: string, overrides: StringOverrides | undefined): Strings {
  const language = matchLanguage(locale, translations);
  const translation = loaded[language ?? ""];
  const [, setLoaded] = useState<object>();
  useEffect(() => void (language && !translation && loadTranslation(language).then(setLoaded, () => undefined)), [language]);
  return useMemo(() => withOverrides(withOverrides(en, translation), overrides), [translation, overrides]);
}
