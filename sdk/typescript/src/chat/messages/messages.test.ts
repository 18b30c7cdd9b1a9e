import type { KeptMessage } from "../../index.js";
import { expect, test } from "vitest";
import { messageOf } from "./messages.js";

function shown(reactions: readonly string[]): string[] {
  const kept = { kind: "plain", reactions: reactions.map((emoji) => ({ emoji, by: "ann" })) } as unknown as KeptMessage;
  return messageOf(kept).reactions.map(({ emoji }) => emoji);
}

test("emoji and names are displayed as reactions", () => {
  const reactions = ["👍", "👍🏽", "❤", "❤️", "🇩🇪", "1️⃣", "👩‍👩‍👧", "🏳️‍🌈", "🏴󠁧󠁢󠁳󠁣󠁴󠁿", ":+1:", ":party_parrot:", ":e-mail:"];
  expect(shown(reactions)).toEqual(reactions);
});

test("any other text is hidden", () => {
  expect(shown(["", "1", "ok", "visit example.org", "👍👍", "👍 buy now", "::", ":a b:", ":a:\n", "\u202e👍", "🇩"])).toEqual([]);
});
