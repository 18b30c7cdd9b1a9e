/** The clients pass the checks, so only these tests show that the checks can fail. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { checkAttempts, checkNoPlainText, checkObserved, receivedTexts } from "./checks.js";
import type { DriverEvent } from "./protocol.js";
import type { RecordedAttempt } from "./sends.js";

const attempt = (key: string | undefined, ciphertext: string, code?: string): RecordedAttempt => ({ key, code, isHttp: true, body: { client_seq: 1, ciphertext } });
const message = (id: string, text = id): DriverEvent => ({ event: "message", thread: "t", id, text, own: false });

void test("a retry must be the same request, except after a device mismatch", () => {
  checkAttempts([attempt("k", "a"), attempt("k", "a", "device_mismatch"), attempt("l", "b")]);
  assert.throws(checkAttempts.bind(null, [attempt("k", "a"), attempt("l", "a")]), /another idempotency key/);
  assert.throws(checkAttempts.bind(null, [attempt("k", "a", "unavailable"), attempt("k", "b")]), /another body/);
  assert.throws(checkAttempts.bind(null, [attempt(undefined, "a")]), /without an idempotency key/);
});

void test("plain text is found at any depth, and in base64", () => {
  checkNoPlainText([undefined, { ciphertext: btoa("other bytes") }], ["client 1"]);
  for (const body of [{ content: "client 1" }, { envelopes: [{ ciphertext: btoa("xclient 1") }] }]) {
    assert.throws(checkNoPlainText.bind(null, [body], ["client 1"]), /"client 1" unencrypted/);
  }
});

void test("a message may be repeated only after a restart, and only unchanged", () => {
  assert.deepEqual(receivedTexts([[message("a")], [message("a"), message("b")]]), ["a", "b"]);
  assert.deepEqual(receivedTexts([[message("a"), message("a")]]), ["a", "a"]);
  assert.deepEqual(receivedTexts([[message("a")], [message("a"), message("a")]]), ["a", "a"]);
  assert.deepEqual(receivedTexts([[message("a")], [message("a", "")]]), ["a", ""]);
});

void test("an observation must be within its bounds", () => {
  const bounds = [{ name: "killed", min: 1, max: 2 }] as const;
  checkObserved([...bounds], () => 1);
  assert.throws(checkObserved.bind(null, [...bounds], () => 0), /at least 1/);
  assert.throws(checkObserved.bind(null, [...bounds], () => 3), /at most 2/);
});
