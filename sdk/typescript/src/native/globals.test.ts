import { afterEach, expect, test, vi } from "vitest";
import { freshKey } from "../api.js";
import { installGlobals } from "./globals.js";

afterEach(() => vi.unstubAllGlobals());

test("existing globals are unchanged", () => {
  const properties = () => [crypto, URL, AbortSignal, AbortController.prototype].map((target) => Object.getOwnPropertyDescriptors(target));
  const before = properties();
  installGlobals({ getRandomValues: (array) => array });
  expect(properties()).toEqual(before);
});

test.each(["crypto", "TextDecoder"])("a missing %s is reported by name", (name) => {
  vi.stubGlobal(name, undefined);
  expect(installGlobals).toThrow(new RegExp(`^${name}.* is missing`));
});

test("keys come from the given random source", () => {
  vi.stubGlobal("crypto", undefined);
  installGlobals({ getRandomValues: (array) => void array.fill(0xab) });
  expect(freshKey()).toBe("ab".repeat(16));
});
