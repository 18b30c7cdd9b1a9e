import { expect, test } from "vitest";
import type { Message, Note } from "../model.js";
import { place, replyCounts, rowOf, rowsOf, type Row } from "./rows.js";

const DAY = 86_400_000;
const NOON = new Date(2030, 0, 1, 12).getTime();

function message(id: string, content: Message["content"], at = NOON, sender = "ann"): Message {
  return { id, thread: "t", seq: Number(id), sender, key: `k${id}`, at, content, text: id, files: [], edited: null, expires: null, replyTo: null, reactions: [], outgoing: null, error: null };
}

const note = (seq: number, at: number): Note => ({ seq, at, kind: "added", by: "ann", who: "ben", title: "" });
const told = (rows: readonly Row[]): string[] => rows.map((row) => (row.kind === "message" ? row.message.id : row.kind === "before" ? `${row.from}-${row.upTo}:${row.count}` : row.kind === "replies" ? `replies ${row.root}` : `note ${row.note.seq}`));

test("a run of messages of before the device is one row, whichever of it is looked for", () => {
  const messages = [message("1", "absent"), message("2", "absent"), message("3", "deleted"), message("4", "absent"), message("5", "encrypted")];
  const rows = rowsOf({ messages, more: false, ready: true }, []);
  expect(told(rows)).toEqual(["1-2:2", "3", "4-4:1", "5"]);
  expect(rowOf(rows, "1")).toBe(rows[0]);
  expect(rowOf(rows, "5")).toBe(rows[3]);
  // Its key does not change when older ones come before it, so that the list stays where it is.
  expect(rowsOf({ messages: messages.slice(1), more: true, ready: true }, [])[0]?.key).toBe(rows[0]?.key);
});

test("notes stand where they belong in time, and only beside messages that are loaded", () => {
  const messages = [message("2", "encrypted", NOON), message("4", "encrypted", NOON + 5)];
  const notes = [note(1, NOON - 1), note(3, NOON), note(5, NOON + 9)];
  expect(told(rowsOf({ messages, more: false, ready: true }, notes))).toEqual(["note 1", "2", "note 3", "4", "note 5"]);
  const rows = rowsOf({ messages, more: true, ready: true }, notes);
  expect(told(rows)).toEqual(["2", "note 3", "4", "note 5"]);
  expect(rows.map((row) => row.upTo)).toEqual(["2", "2", "4", "4"]);
  expect(told(rowsOf({ messages: [], more: false, ready: true }, notes))).toEqual(["note 1", "note 3", "note 5"]);
});

test("a message that waits to be sent does not hide how far the others were seen", () => {
  const rows = rowsOf({ messages: [message("1", "encrypted"), message("~2", "encrypted")], more: false, ready: true }, []);
  expect(rows.map((row) => row.upTo)).toEqual(["1", "1"]);
});

test("a day is named once, and a note ends a run of messages by one person", () => {
  const messages = [message("1", "encrypted"), message("2", "encrypted"), message("3", "absent", NOON + 1), message("4", "encrypted", NOON + 2), message("5", "encrypted", NOON + DAY)];
  const rows = rowsOf({ messages, more: false, ready: true }, [note(6, NOON + DAY + 1)]);
  const places = rows.map((_, index) => place(rows, index));
  expect(places.map(({ newDay }) => newDay)).toEqual([true, false, false, false, true, false]);
  expect(places.map(({ first, last }) => [first, last])).toEqual([[true, false], [false, true], [true, true], [true, true], [true, true], [true, true]]);
});

test("replies are counted under their root, and a root that is not displayed gets a placeholder", () => {
  const reply = (id: string, rootId: string, content: Message["content"] = "plain"): Message => ({ ...message(id, content), rootId });
  const messages = [message("2", "plain"), reply("3", "2"), reply("4", "1"), reply("5", "2", "deleted"), { ...message("6", "deleted"), hidden: true }, reply("7", "6"), reply("8", "1")];
  expect([...replyCounts(messages)]).toEqual([["2", 1], ["1", 2], ["6", 1]]);
  expect(told(rowsOf({ messages, more: false, ready: true }, []))).toEqual(["2", "replies 1", "replies 6"]);
  // The older root may still be loaded.
  expect(told(rowsOf({ messages, more: true, ready: true }, []))).toEqual(["2", "replies 6"]);
});
