/** Retries and refusals of REST calls, and what the served descriptions say of them. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Api, memoryStorage, MessengerError, Session, tokensOf } from "messenger-sdk";
import { describe, typesOf } from "../scripts/schema.js";
import { problemOf } from "../src/problem.js";
import { FakeServer, message, token, type FakeAnswer } from "./support/fake-server.js";
import type { Addresses } from "./support/place.js";
import { test } from "./support/test.js";

const { servers } = JSON.parse(process.env["SDK_TEST"] ?? "") as Addresses;
const NEW = { path: { thread_id: "t" }, body: { client_seq: 1, ciphertext: "aGk=" } } as const;

void test("the types are those of the program under test", async () => {
  const written = await readFile(new URL("../src/generated/schema.ts", import.meta.url), "utf8");
  const served = await typesOf(await describe(servers[0] ?? ""));
  assert.ok(written === served, "src/generated/schema.ts is old: run `npm run generate`");
});

void test("each error code is retryable as the cluster says", async () => {
  const { api } = await describe(servers[0] ?? "");
  const { components } = api as { components: { schemas: { ErrorCode: { enum: string[]; "x-enum-descriptions": string[] } } } };
  const { enum: codes, "x-enum-descriptions": meanings } = components.schemas.ErrorCode;
  for (const [at, code] of codes.entries()) {
    const meaning = meanings[at] ?? "";
    const problem = problemOf(Number(meaning.slice(0, 3)), JSON.stringify({ code }));
    assert.equal(problem.retryable, meaning.includes(". Can be retried."), `${code}: ${meaning}`);
  }
});

void test("a call is repeated at the next server under one key, with a fresh token where the old one is refused", async () => {
  const one = await FakeServer.start();
  const two = await FakeServer.start();
  const answers: FakeAnswer[] = [
    { status: 503, body: { code: "unavailable" }, headers: { "Retry-After": "60" } },
    { status: 401, body: { code: "token_expired" } },
    { status: 500, body: { code: "internal" } },
    { status: 202, body: message(1, "hi") },
  ];
  for (const fake of [one, two]) fake.answer = () => answers.shift() ?? { status: 404 };
  let tokens = 0;
  const api = new Api({ servers: [one.url, two.url], tokens: tokensOf(() => token(String((tokens += 1)))) });
  assert.equal((await api.post("/v1/threads/{thread_id}/messages", NEW)).id, message(1, "").id);
  assert.deepEqual([one.requests.length, two.requests.length], [2, 2]);
  assert.equal(new Set([...one.requests, ...two.requests].map(({ key }) => key)).size, 1);
  assert.notEqual(two.requests[0]?.token, two.requests[1]?.token);
  for (const fake of [one, two]) fake.close();
});

void test("a write does not end in unavailable after an attempt that may have taken effect", async () => {
  const fake = await FakeServer.start();
  const answers: FakeAnswer[] = [{ status: 503, body: { code: "outcome_unknown" } }];
  fake.answer = () => answers.shift() ?? { status: 503, body: { code: "unavailable" }, headers: { "Retry-After": "60" } };
  const send = (): Promise<unknown> => new Api({ servers: fake.url }).post("/v1/threads/{thread_id}/messages", NEW);
  try {
    await assert.rejects(send(), { code: "outcome_unknown" });
    await assert.rejects(send(), { code: "unavailable" });
  } finally {
    fake.close();
  }
});

void test("a registration that may have taken effect keeps its key, unless the server rejects the key", async () => {
  const fake = await FakeServer.start();
  const answers: FakeAnswer[] = [
    { status: 503, body: { code: "outcome_unknown" }, headers: { "Retry-After": "60" } },
    { status: 422, body: { code: "idempotency_key_reused" } },
  ];
  fake.answer = () => answers.shift() ?? { status: 409, body: { code: "username_taken" } };
  const register = (password: string): Promise<Session> =>
    Session.register({ servers: fake.url, storage: memoryStorage() }, { username: "ann", password });
  try {
    await assert.rejects(register("first password"), { code: "outcome_unknown" });
    await assert.rejects(register("second password"), { code: "username_taken" });
    const [first, second, third] = fake.requests.map(({ key }) => key);
    assert.deepEqual([first === second, second === third], [true, false]);
  } finally {
    fake.close();
  }
});

void test("a refusal is an error that says everything", async () => {
  const fake = await FakeServer.start();
  const errors = [{ field: "client_seq", message: "missing" }];
  fake.answer = () => ({
    status: 429,
    body: { code: "rate_limited", title: "Too many requests", detail: "Wait.", trace_id: "t1", errors },
    headers: { "Retry-After": "60" },
  });
  const api = new Api({ servers: fake.url });
  const error: unknown = await api.post("/v1/threads/{thread_id}/messages", NEW).catch((error: unknown) => error);
  assert.ok(error instanceof MessengerError);
  const { code, status, retryable, detail, fields, retryAfter, traceId } = error;
  assert.deepEqual(
    { code, status, retryable, detail, fields, retryAfter, traceId },
    { code: "rate_limited", status: 429, retryable: true, detail: "Wait.", fields: errors, retryAfter: 60, traceId: "t1" },
  );
  assert.equal(error.message, "Too many requests (rate_limited): Wait.; client_seq: missing");
  assert.equal(fake.requests.length, 1);
  fake.close();
});

void test("a call that is given up ends at once, and one that nobody answers by its deadline", async () => {
  const nobody = new Api({ servers: "http://127.0.0.1:1", deadline: 300 });
  await assert.rejects(nobody.get("/v1/threads"), { code: "unreachable", retryable: true });
  const patient = new Api({ servers: "http://127.0.0.1:1", deadline: 60_000 });
  await assert.rejects(patient.get("/v1/threads", { signal: AbortSignal.timeout(50) }), { code: "aborted", retryable: false });
});

void test("a file may take longer than a call, and one that is refused is an error", async () => {
  const attempt = 200;
  const server = createServer((request, response) => {
    if (request.url !== "/v1/exports/long") return void response.writeHead(409).end('{"code":"conflict"}');
    response.write("first ");
    setTimeout(() => response.end("last"), attempt * 2);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const api = new Api({ servers: `http://127.0.0.1:${String((server.address() as AddressInfo).port)}`, attempt, deadline: attempt });
  const file = await api.download("/v1/exports/{task_id}", { path: { task_id: "long" } });
  assert.equal(await file.text(), "first last");
  await assert.rejects(api.download("/v1/exports/{task_id}", { path: { task_id: "other" } }), { code: "conflict", status: 409 });
  server.close();
});

void test("names in paths and queries are encoded", async () => {
  const fake = await FakeServer.start();
  fake.answer = () => ({ status: 204 });
  const api = new Api({ servers: fake.url });
  await api.delete("/v1/messages/{message_id}/reactions/{emoji}", { path: { message_id: "m", emoji: "👍/?" } });
  assert.equal(fake.requests[0]?.path, "/v1/messages/m/reactions/%F0%9F%91%8D%2F%3F");
  await assert.rejects(api.get("/v1/users/{user_id}", { path: { user_id: "" } }), TypeError);
  fake.close();
});

void test("a sign-in waits for a directory and is not repeated, but leaves a silent node that has none", async () => {
  for (const [hasDirectory, code] of [
    [true, "provider_unavailable"],
    [false, "wrong_credentials"],
  ] as const) {
    const slow = createServer((request, response) => {
      if (request.method === "GET") response.end(JSON.stringify({ ldap_sign_in: hasDirectory }));
      else if (hasDirectory) setTimeout(() => response.writeHead(503).end(JSON.stringify({ code })), 1_500);
    });
    await once(slow.listen(0, "127.0.0.1"), "listening");
    const next = await FakeServer.start();
    next.answer = () => ({ status: 401, body: { code: "wrong_credentials" } });
    const api = new Api({ servers: [`http://127.0.0.1:${String((slow.address() as AddressInfo).port)}`, next.url], attempt: 1_000 });
    await assert.rejects(api.post("/v1/auth/login", { body: { username: "ann", password: "secret" } }), { code });
    assert.equal(next.requests.length, hasDirectory ? 0 : 1);
    slow.close();
    slow.closeAllConnections();
    next.close();
  }
});
