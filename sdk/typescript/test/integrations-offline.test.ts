/** `verifyWebhook`, the parser of server-sent events, and the event stream against a scripted server. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import type { TestContext } from "node:test";
import type { Task } from "messenger-sdk";
import { Integrations, verifyWebhook, type WebhookRequest } from "messenger-sdk/integrations";
import { SseParser, type ServerSentEvent } from "../dist/integrations/sse.js";
import { FakeServer } from "./support/fake-server.js";
import { randomOf } from "./support/proxy.js";
import { test } from "./support/test.js";

const secretOf = (byte: number, length: number): string => `whsec_${Buffer.alloc(length, byte).toString("base64")}`;
const [NEW, OLD, OTHER] = [secretOf(1, 32), secretOf(2, 24), secretOf(3, 32)];
/** The server's own test vector. */
const SIGNED = {
  body: '{"text":"é"}',
  headers: {
    "Webhook-Id": "evt_1",
    "webhook-timestamp": "1800000000",
    "webhook-signature": "v1,eFfzHUASu4TKuS4VEurRbOysGJPxETV85xjVidSVw20= v1,TASP1kNbX3xuaiYbo2xnpSj7n2uOMrdwSBJedvaPqHg=",
  },
};
const at = (seconds: number): { now: Date } => ({ now: new Date((1_800_000_000 + seconds) * 1000) });

void test("a webhook request is accepted with either secret of a rotation, in each form", async () => {
  const bytes = new TextEncoder().encode(SIGNED.body);
  for (const secret of [NEW, OLD, [OTHER, OLD]]) {
    for (const request of [SIGNED, { body: Buffer.from(SIGNED.body), headers: new Headers(SIGNED.headers) }, { ...SIGNED, body: bytes.buffer }]) {
      assert.deepEqual(await verifyWebhook(request, secret, at(300)), { text: "é" });
    }
  }
});

void test("a webhook request that is changed, old or unsigned is rejected", async () => {
  const changed = (name: string, value: string | undefined): WebhookRequest => ({ ...SIGNED, headers: { ...SIGNED.headers, [name]: value } });
  const cases: [WebhookRequest, string, number, string][] = [
    [SIGNED, OTHER, 0, "invalid_signature"],
    [{ ...SIGNED, body: `${SIGNED.body} ` }, NEW, 0, "invalid_signature"],
    [changed("Webhook-Id", "evt_2"), NEW, 0, "invalid_signature"],
    [changed("webhook-timestamp", "1800000001"), NEW, 0, "invalid_signature"],
    [changed("webhook-signature", "v1, v1,*** v2,eFfzHUASu4TKuS4VEurRbOysGJPxETV85xjVidSVw20="), NEW, 0, "invalid_signature"],
    [changed("webhook-signature", undefined), NEW, 0, "missing_header"],
    [changed("webhook-timestamp", "1.8e9"), NEW, 0, "invalid_timestamp"],
    [SIGNED, NEW, 301, "invalid_timestamp"],
    [SIGNED, NEW, -301, "invalid_timestamp"],
  ];
  for (const [request, secret, seconds, code] of cases) await assert.rejects(verifyWebhook(request, secret, at(seconds)), { name: "WebhookVerificationError", code });
  for (const secret of ["", "whsec_", NEW.slice(6), []]) await assert.rejects(verifyWebhook(SIGNED, secret, at(0)), TypeError);
  await assert.rejects(verifyWebhook({ ...SIGNED, body: JSON.parse(SIGNED.body) as string }, NEW, at(0)), /raw text/);
});

void test("server-sent events are parsed the same however the bytes are split", () => {
  for (let seed = 1; seed <= 300; seed++) {
    const random = randomOf(seed);
    const pick = <T>(...choices: T[]): T => choices[Math.floor(random() * choices.length)] as T;
    const text = (): string => Array.from({ length: pick(0, 1, 5) }, () => pick("a", " ", ":", "é", "😀", "data: ")).join("");
    const events = Array.from({ length: 4 }, (): ServerSentEvent => ({ name: pick("", "close"), data: pick(text(), `${text()}\n${text()}`), id: pick(undefined, text()) }));
    const lines = events.flatMap(({ name, data, id }) => [
      ...pick([], [": keep-alive", ""], ["retry: 0"]),
      ...(name ? [`event:${name}`] : []),
      ...(id === undefined ? [] : [`id: ${id}`]),
      ...data.split("\n").map((line) => `data: ${line}`),
      "",
    ]);
    const bytes = new TextEncoder().encode([...lines, "data: incomplete", ""].join(pick("\n", "\r\n", "\r")));
    const [parser, parsed] = [new SseParser(), [] as ServerSentEvent[]];
    for (let from = 0; from < bytes.length; ) parsed.push(...parser.push(bytes.subarray(from, (from += pick(0, 1, 2, 7, 100)))));
    assert.deepEqual(parsed, events, `seed ${String(seed)}`);
  }
  assert.throws(() => new SseParser().push(new Uint8Array(5 * 2 ** 20).fill(97)), { code: "protocol" });
});

/** Answers each `GET /v1/events` with the next step, and records the ids that the client presents. */
async function scripted(context: TestContext, steps: ((response: ServerResponse) => void)[]): Promise<{ client: Integrations; resumed: unknown[]; acknowledged: unknown[] }> {
  const [resumed, acknowledged] = [[] as unknown[], [] as unknown[]];
  const server = createServer(({ method, headers }, response) => {
    (method === "GET" ? resumed : acknowledged).push(headers["last-event-id"]);
    if (method === "GET") steps.shift()?.(response);
    else response.writeHead(204).end();
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  context.after(() => {
    server.close().closeAllConnections();
  });
  return { client: new Integrations({ servers: `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`, token: "key" }), resumed, acknowledged };
}

const stream = (response: ServerResponse): ServerResponse => response.writeHead(200, { "Content-Type": "text/event-stream" });
const event = (id: string): string => `id: ${id}\ndata: {"t":"msg","id":"${id}"}\n\n`;
const close = (code: number): string => `event: close\ndata: {"code":${String(code)},"reason":""}\n\n`;

void test("the event stream resumes after its last processed frame, and ends when it is replaced", async (context) => {
  const { client, resumed } = await scripted(context, [
    (response) => stream(response).end(`${event("a")}id: b\ndata: {"t":`),
    (response) => stream(response).end(event("b") + close(1000)),
    (response) => response.writeHead(400).end('{"code":"invalid_cursor"}'),
    (response) => stream(response).end(event("c") + close(4409)),
  ]);
  const ids: string[] = [];
  await assert.rejects(async () => {
    for await (const frame of client.events()) if (frame.t === "msg") ids.push(frame.id);
  }, { code: "conflict" });
  assert.deepEqual([ids, resumed], [["a", "b", "c"], [undefined, "a", "b", undefined]]);
});

void test("the event stream does not acknowledge a frame whose handler failed", async (context) => {
  const { client, acknowledged } = await scripted(context, [(response) => stream(response).write(event("a") + event("b") + event("c"))]);
  await assert.rejects(async () => {
    for await (const frame of client.events()) if (frame.t === "msg" && frame.id === "b") throw new RangeError();
  }, RangeError);
  assert.deepEqual([...new Set(acknowledged)], ["a"]);
});

void test("an idle event stream ends when it is aborted", async (context) => {
  const { client, resumed } = await scripted(context, [(response) => stream(response).write(event("a"))]);
  const stop = new AbortController();
  const frames = client.events({ signal: stop.signal });
  await frames.next();
  const idle = frames.next();
  await new Promise(setImmediate);
  stop.abort();
  assert.deepEqual([(await idle).done, resumed.length], [true, 1]);
});

void test("waiting for a task ends by its timeout or signal, and a foreign output URL is not requested", async (context) => {
  const fake = await FakeServer.start();
  context.after(() => {
    fake.close();
  });
  fake.answer = () => ({ status: 200, body: { id: "t", state: "running" } });
  const { tasks } = new Integrations({ servers: fake.url, token: "key" });
  await assert.rejects(tasks.wait("t", { timeout: 50 }), { code: "timed_out" });
  const stop = new AbortController();
  await assert.rejects(tasks.wait("t", { signal: stop.signal, onProgress: stop.abort.bind(stop) }), { code: "aborted" });
  await assert.rejects(tasks.download({ url: "@127.0.0.1:1/", state: "ready" } as Task), { code: "protocol" });
});
