import assert from "node:assert/strict";
import { test } from "node:test";
import { receivedTexts } from "../runner/checks.js";
import { eventsOf, type Row } from "./display.js";

function row(id: string, sender = "peer"): Row {
  return { id, key: `device.${id}`, thread: "thread", sender, text: `text ${id}`, outgoing: null, error: null };
}

const [first, second, own] = [row("1"), row("2"), row("3", "me")];
const echo: Row = { ...own, id: "~3", outgoing: "waiting" };

await test("a row is reported when it is committed or fails, and not while it is unchanged", () => {
  assert.deepEqual(eventsOf([first], [{ ...first }, echo], "me"), []);
  assert.deepEqual(eventsOf([echo], [{ ...echo, outgoing: "failed", error: "blocked" }], "me"), [
    { event: "failed", client_seq: 3, code: "blocked" },
  ]);
  assert.deepEqual(eventsOf([echo], [own], "me"), [
    { event: "sent", client_seq: 3 },
    { event: "message", thread: "thread", id: "3", text: "text 3", own: true },
  ]);
});

await test("a duplicated, missing or misordered row is an error", () => {
  assert.throws(() => eventsOf([echo], [own, echo], "me"), /twice/);
  assert.throws(() => eventsOf([first], [first, { ...second, text: first.text }], "me"), /twice/);
  assert.throws(() => eventsOf([first, echo], [first], "me"), /no longer displayed/);
  assert.throws(() => eventsOf([own], [echo], "me"), /unsent again/);
  assert.throws(() => eventsOf([first, second], [second, first], "me"), /out of order/);
});

await test("a row that appears late reaches the runner out of order", () => {
  const events = [...eventsOf([], [second], "me"), ...eventsOf([second], [first, second], "me")];
  assert.deepEqual(receivedTexts([events]), [second.text, first.text]);
});
