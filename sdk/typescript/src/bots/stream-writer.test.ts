import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { MessengerError } from "../errors.js";
import type { Card, StreamState } from "../generated/schema.js";
import { StreamWriter, type Chunks, type WriteOptions } from "./stream-writer.js";

beforeEach(() => vi.useFakeTimers());
afterEach(() => vi.useRealTimers());

const CARD: Card = { blocks: [{ type: "divider" }] };
const wait = (milliseconds: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, milliseconds));
const outage = (): MessengerError => new MessengerError("Cannot reach the node", { code: "unreachable", retryable: true });

class Server {
  text = Buffer.alloc(0);
  state: StreamState = "open";
  readonly appends: string[] = [];
  finished: { content: string; card?: Card } | undefined;
  /** Runs after an append is applied, and before its response. */
  afterAppend = (): void => undefined;
  beforeFinish: (card: Card | undefined) => void = () => undefined;

  /** Returns the final state, or the error. */
  async run(chunks: Chunks, options: WriteOptions = {}): Promise<unknown> {
    const writer = new StreamWriter(
      {
        append: async ({ offset, text }) => {
          await wait(1);
          this.appends.push(text);
          if (offset <= this.text.length) this.text = Buffer.concat([this.text, Buffer.from(text).subarray(this.text.length - offset)]);
          this.afterAppend();
          return { state: this.state, offset: this.text.length };
        },
        finish: async (body) => {
          await wait(1);
          this.beforeFinish(body.card);
          if (this.state === "open") [this.state, this.finished] = ["finished", body];
          return this.state;
        },
      },
      options,
    );
    const result = writer.write(chunks).catch((error: unknown) => error);
    await vi.runAllTimersAsync();
    return result;
  }
}

/** Yields each string, waits for each number of milliseconds, and throws each error. */
async function* script(...steps: (string | number | Error)[]): AsyncGenerator<string> {
  for (const step of steps) {
    if (step instanceof Error) throw step;
    if (typeof step === "number") await wait(step);
    else yield step;
  }
}

test("1,000 chunks in a second need about 20 appends", async () => {
  const server = new Server();
  expect(await server.run(script(...Array.from({ length: 1000 }, () => ["é", 1]).flat(), 100), { card: CARD })).toBe("finished");
  expect(server.appends.length).toBeLessThanOrEqual(21);
  expect(server.text.toString()).toBe("é".repeat(1000));
  expect(server.finished).toEqual({ content: "é".repeat(1000), card: CARD });
});

test("text is sent again after a lost response, and after the server has lost it", async () => {
  const server = new Server();
  server.afterAppend = () => {
    if (server.appends.length === 1) throw outage();
    if (server.appends.length === 3) server.text = server.text.subarray(0, 3);
  };
  await server.run(script("☕", 200, "b", 1000, "c", 200));
  expect(server.appends).toEqual(["☕", "☕b", "c", "bc"]);
  expect(server.text.toString()).toBe("☕bc");
});

test("a character that is split between chunks stays whole", async () => {
  const server = new Server();
  await server.run(script("\ufeffa\ud83d", 100, "\ude00", 100));
  expect(server.appends).toEqual(["\ufeffa", "😀"]);
});

test("a stop ends a silent iterator", async () => {
  const server = new Server();
  server.afterAppend = () => (server.state = server.appends.length > 2 ? "stopped" : "open");
  const seen: string[] = [];
  async function* silent(signal: AbortSignal): AsyncGenerator<string> {
    try {
      yield "one";
      await new Promise((resolve) => {
        signal.addEventListener("abort", resolve);
      });
      yield "late";
      seen.push("continued");
    } finally {
      seen.push("closed");
    }
  }
  expect(await server.run(silent)).toBe("stopped");
  expect([server.appends, seen]).toEqual([["one", "", ""], ["closed"]]);
});

test("a failure finishes the message with the text so far and without the card", async () => {
  const controller = new AbortController();
  const cases: [Chunks, WriteOptions, string, object][] = [
    [script("one", new Error("no model")), {}, "one", { message: "no model" }],
    [script("one", 9000, "two"), { idleTimeout: 5000 }, "one", { code: "timed_out" }],
    [script("a".repeat(65_534), "☕"), {}, "a".repeat(65_534), { code: "too_long" }],
    [
      async function* () {
        yield "one";
        controller.abort();
        yield* script(9000, "two");
      },
      { signal: controller.signal },
      "one",
      { code: "aborted" },
    ],
  ];
  for (const [chunks, options, content, error] of cases) {
    const server = new Server();
    expect(await server.run(chunks, { ...options, card: CARD })).toMatchObject(error);
    expect(server.finished).toEqual({ content });
  }
});

test("a rejected card does not lose the text", async () => {
  const server = new Server();
  server.beforeFinish = (card) => {
    if (card) throw new MessengerError("Invalid request", { code: "invalid_request", status: 400 });
  };
  expect(await server.run(script("one"), { card: CARD })).toMatchObject({ status: 400 });
  expect(server.finished).toEqual({ content: "one" });
});

test("the finish is retried for a minute", async () => {
  for (const [failures, expected] of [
    [50, "finished"],
    [70, outage()],
  ] as const) {
    const server = new Server();
    let attempts = 0;
    server.beforeFinish = () => {
      if (++attempts <= failures) throw outage();
    };
    expect(await server.run(script("one"))).toEqual(expected);
  }
});
