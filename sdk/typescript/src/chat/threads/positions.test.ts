import { expect, test } from "vitest";
import type { StoredThread } from "../storage/database.js";
import { withPosition } from "./threads.js";

test("a conversation keeps its own reading position and those of its 20 latest reply threads", () => {
  const roots = Array.from({ length: 30 }, (_, index) => `root${index}`);
  const thread = ["", ...roots].reduce((before, root) => withPosition(before, root, { id: "m", above: 0 }), {} as StoredThread);
  expect(Object.keys(thread.positions ?? {})).toEqual(["", ...roots.slice(10)]);
  expect(Object.keys(withPosition(thread, "", null).positions ?? {})).toEqual(roots.slice(10));
});
