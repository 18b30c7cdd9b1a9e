/**
 * Owns: the checks at the end of a run, both those of its scenario and those that apply to every scenario.
 * Must not know: how the outcome was produced.
 */
import type { DriverEvent } from "./protocol.js";
import type { Observation, Scenario } from "./scenario.js";
import type { RecordedAttempt } from "./sends.js";

export function checkEqual(what: string, actual: readonly unknown[], expected: readonly unknown[]): void {
  const [found, wanted] = [JSON.stringify(actual), JSON.stringify(expected)];
  if (found !== wanted) throw new Error(`${what}:\n  expected ${wanted}\n  found    ${found}`);
}

export function checkObserved(bounds: Scenario["expect"]["observed"], count: (name: Observation) => number): void {
  for (const { name, min, max } of bounds) {
    const limit = count(name) < min ? `at least ${String(min)}` : count(name) > max ? `at most ${String(max)}` : undefined;
    if (limit) throw new Error(`${name} was observed ${String(count(name))} times, expected ${limit}`);
  }
}

/** All attempts to send a message must be the same request. Only `device_mismatch` allows the client to encrypt it again. */
export function checkAttempts(attempts: readonly RecordedAttempt[]): void {
  const contentOf = ({ key, body }: RecordedAttempt): string => JSON.stringify([key, body.content, body.ciphertext, body.envelopes]);
  for (const [index, attempt] of attempts.entries()) {
    const number = attempt.body.client_seq;
    if (!attempt.key) throw new Error(`message ${String(number)} was sent without an idempotency key`);
    const earlier = attempts.slice(0, index).filter(({ body }) => body.client_seq === number);
    const previous = earlier.at(-1);
    if (previous && contentOf(previous) !== contentOf(attempt) && !earlier.some(({ code }) => code === "device_mismatch")) {
      throw new Error(`message ${String(number)} was retried with another ${previous.key === attempt.key ? "body" : "idempotency key"}`);
    }
  }
}

/** No request or frame may contain one of the texts, either directly or in base64. */
export function checkNoPlainText(bodies: readonly unknown[], texts: readonly string[]): void {
  JSON.stringify(bodies, (_, value: unknown) => {
    if (typeof value !== "string") return value;
    const decoded = Buffer.from(value, "base64").toString();
    const leaked = texts.find((text) => value.includes(text) || decoded.includes(text));
    if (leaked !== undefined) throw new Error(`the client sent "${leaked}" unencrypted`);
    return value;
  });
}

/**
 * Returns the texts of the peer's messages in the order in which the client reported them. `processes` has the events of each process.
 * A message that an earlier process reported may be repeated once after a restart, but a repeat within one process is returned.
 */
export function receivedTexts(processes: readonly (readonly DriverEvent[])[]): string[] {
  const reported: { id: string; text: string }[] = [];
  for (const events of processes) {
    const repeatable = new Map(reported.map(({ id, text }) => [id, text]));
    for (const event of events) {
      if (event.event !== "message" || event.own) continue;
      if (repeatable.get(event.id) === event.text) repeatable.delete(event.id);
      else reported.push(event);
    }
  }
  return reported.map(({ text }) => text);
}
