import { signal } from "@preact/signals-core";
import type { Chat } from "messenger-sdk/chat";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { customEmojiOf, loadCustomEmoji } from "../src/emoji/custom.js";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function setUp() {
  const emoji: { name: string; url: string }[] = [];
  const get = vi.fn(() => Promise.resolve({ emoji: [...emoji] }));
  const me = signal<{ id: string } | undefined>({ id: "ann" });
  return { emoji, get, me, chat: { me, api: { get } } as unknown as Chat };
}

test("an emoji that was added just after a load appears after one delayed reload", async () => {
  const { emoji, get, chat } = setUp();
  loadCustomEmoji(chat);
  await vi.advanceTimersByTimeAsync(10_000);
  emoji.push({ name: "party", url: "/party" });
  loadCustomEmoji(chat);
  loadCustomEmoji(chat);
  await vi.advanceTimersByTimeAsync(19_999);
  expect(get).toHaveBeenCalledTimes(1);
  await vi.advanceTimersByTimeAsync(1);
  expect(customEmojiOf(chat).paths.value.get(":party:")).toBe("/party");
  await vi.advanceTimersByTimeAsync(120_000);
  expect(get).toHaveBeenCalledTimes(2);
});

test("an immediate reload and a sign-out each cancel the delayed reload", async () => {
  const { get, me, chat } = setUp();
  loadCustomEmoji(chat);
  loadCustomEmoji(chat);
  loadCustomEmoji(chat, 0);
  await vi.advanceTimersByTimeAsync(1_000);
  loadCustomEmoji(chat);
  expect(vi.getTimerCount()).toBe(1);
  me.value = undefined;
  await vi.advanceTimersByTimeAsync(120_000);
  expect(get).toHaveBeenCalledTimes(2);
});
