import { expect, test } from "vitest";
import { isEmojiOnly, parse, summary } from "./parse.js";

const flat = (text: string): string[] =>
  parse(text).flatMap((block) =>
    "parts" in block ? block.parts.map((part) => `${part.t}:${part.text}`) : `block:${"text" in block && block.text}`,
  );

test("links end where the sentence goes on", () => {
  expect(flat("see https://a.example/x_(y). Or (http://b.example/?q=1&r=2)!")).toEqual([
    "text:see ", "link:https://a.example/x_(y)", "text:. Or (", "link:http://b.example/?q=1&r=2", "text:)!",
  ]);
});

test("only http and https become links", () => {
  expect(flat("javascript:alert(1) data:text/html,x ftp://x file:///etc")).toEqual([
    "text:javascript:alert(1) data:text/html,x ftp://x file:///etc",
  ]);
});

test("code is left as it is", () => {
  expect(flat("a `https://x.example` b\n```rust\nlet a = 1;\n\nfn b() {}\n```\nc")).toEqual([
    "text:a ", "code:https://x.example", "text: b", "block:let a = 1;\n\nfn b() {}", "text:c",
  ]);
});

test("what would turn or hide the text around it shows as a mark", () => {
  expect(flat("a\u202eb\u0007c")).toEqual(["text:a\u{fffd}b\u{fffd}c"]);
  expect(summary("one\n\ntwo\u202e")).toBe("one two\u{fffd}");
});

test("up to three emoji are large", () => {
  expect(["👍", "👩‍👩‍👧 🏳️‍🌈", "❤️❤️❤️"].map(isEmojiOnly)).toEqual([true, true, true]);
  expect(["", "1", "a👍", "👍👍👍👍", "#"].map(isEmojiOnly)).toEqual([false, false, false, false, false]);
});
