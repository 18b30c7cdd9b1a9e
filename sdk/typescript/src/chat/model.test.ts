import { expect, test } from "vitest";
import { successorOf as successor } from "../messages/ids.js";
import { isMentioned, isWrittenBy, pendingId, type Message } from "./model.js";

test("the id behind another one is the next of all", () => {
  expect(successor("01ARZ3NDEKTSV4RRFFQ69G5FAV")).toBe("01ARZ3NDEKTSV4RRFFQ69G5FAW");
  expect(successor("01ARZ3NDEKTSV4RRFFQ69G5FZZ")).toBe("01ARZ3NDEKTSV4RRFFQ69G5G00");
});

test("a system message and the post of a webhook are incoming for their sender", () => {
  const own = { sender: "ann", mentionAll: true } as Message;
  const messages = [own, { ...own, system: true }, { ...own, webhook: { id: "hook-1", name: "Alerts" } }];
  expect(messages.map((message) => isWrittenBy(message, "ann"))).toEqual([true, false, false]);
  expect(messages.map((message) => isMentioned(message, "ann"))).toEqual([false, true, true]);
});

test("what is to be sent stands behind everything, in its order", () => {
  const ids = [pendingId(1_800_000_000_000_000), "01ARZ3NDEKTSV4RRFFQ69G5FAV", pendingId(7), "7ZZZZZZZZZZZZZZZZZZZZZZZZZ"];
  expect(ids.sort()).toEqual(["01ARZ3NDEKTSV4RRFFQ69G5FAV", "7ZZZZZZZZZZZZZZZZZZZZZZZZZ", pendingId(7), pendingId(1_800_000_000_000_000)]);
});
