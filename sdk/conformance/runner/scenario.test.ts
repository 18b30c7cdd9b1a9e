import assert from "node:assert/strict";
import { test } from "node:test";
import { randomOf } from "../../typescript/test/support/proxy.js";
import { parseScenario } from "./scenario.js";

const VALID = {
  description: "An example.",
  threads: ["encrypted"],
  token_provider: { lifetime_s: 60 },
  steps: [{ do: "fault", send: "lose_response", times: 1 }, { do: "queue", texts: ["client {9..11}", "client 12"] }],
  expect: { observed: { response_lost: { min: 1, max: 2 } }, sent: ["client 1"], received: [], stored: [] },
};

void test("a range expands to one text for each number", () => {
  assert.deepEqual(parseScenario(VALID, "x").steps[1], { do: "queue", texts: ["client 9", "client 10", "client 11", "client 12"] });
});

void test("a scenario must prove its fault, and run in some thread", () => {
  assert.throws(() => parseScenario({ ...VALID, expect: { ...VALID.expect, observed: { send: { max: 1 } } } }, "x"), /x\.expect\.observed: /);
  assert.throws(() => parseScenario({ ...VALID, threads: [] }, "x"), /x\.threads: /);
});

void test("a typo in any name is rejected with its location", () => {
  const text = JSON.stringify(VALID);
  const names = [...text.matchAll(/"([a-z_]+)"/g)];
  const random = randomOf(1);
  for (let round = 0; round < 500; round += 1) {
    const name = names[Math.floor(random() * names.length)] ?? assert.fail();
    const at = name.index + 1 + Math.floor(random() * (name[0].length - 1));
    const misspelled = `${text.slice(0, at)}Z${text.slice(at)}`;
    assert.throws(() => parseScenario(JSON.parse(misspelled), "x"), /^Error: x\.\S+: expected /, misspelled);
  }
});
