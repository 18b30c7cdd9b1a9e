import { expect, test } from "vitest";
import { toField } from "./times.js";
import { readReminder } from "./typed-reminder.js";

const MONDAY = new Date("2026-03-02T10:00").getTime();

test.each([
  ["me in 20 minutes to call Ben", "call Ben", "03-02T10:20"],
  ["me to call Ben in an hour.", "call Ben", "03-02T11:00"],
  ["in 1h30m", "", "03-02T11:30"],
  ["Tomorrow, pay", "pay", "03-03T09:00"],
  ["me tomorrow to pay at 3", "pay", "03-03T15:00"],
  ["pay at 9:30", "pay", "03-03T09:30"],
  ["pay at 12am on Friday", "pay", "03-06T00:00"],
  ["meet Ann next Monday 4pm", "meet Ann", "03-09T16:00"],
  ["2026-04-01 at noon taxes", "taxes", "04-01T12:00"],
])("%j has a note and a time", (typed, note, time) => {
  const read = readReminder(typed, MONDAY);
  expect([read.note, toField(read.at ?? 0)]).toEqual([note, `2026-${time}`]);
});

test.each([
  "",
  "look at 3 offers",
  "pay at 25",
  "pay today at 8am",
  "pay 2026-04-31",
  "pay in 99 weeks",
  "pay every Friday",
  "in 1h plan Friday",
])("%j keeps its words, and has no time", (typed) => expect(readReminder(typed, MONDAY)).toEqual({ note: typed, at: null }));
