import { afterEach, expect, test, vi } from "vitest";
import { Backend } from "./backend.js";

afterEach(() => void vi.unstubAllGlobals());

/** Returns a client whose requests are recorded, and receive `responses` in turn. */
function recorded(...responses: object[]) {
  const requests: { line: string; tenant?: string | undefined; user?: string | undefined; body: unknown }[] = [];
  vi.stubGlobal("fetch", (url: string, { method, headers, body }: { method: string; headers: Record<string, string>; body?: string }) => {
    const line = `${method} ${url.replace("http://127.0.0.1:1", "")}`;
    requests.push({ line, tenant: headers["Messenger-Tenant"], user: headers["Messenger-User"], body: body && JSON.parse(body) });
    return Promise.resolve(Response.json(responses.shift() ?? {}));
  });
  return { backend: new Backend({ servers: "http://127.0.0.1:1", token: "mk_key" }), requests };
}

test("a derived client names its tenant and user, and leaves its parent unchanged", async () => {
  const { backend, requests } = recorded();
  const north = backend.tenant("north");
  await north.actingFor("ann").send("t", { content: "Hello" });
  await backend.tenant("south").threads.addMembers("t", ["ben"], { history: true });
  await north.users.ban("ann");
  await backend.threads.delete("t");
  expect(requests).toEqual([
    { line: "POST /v1/threads/t/messages", tenant: "north", user: "ann", body: { content: "Hello" } },
    { line: "POST /v1/threads/t/participants", tenant: "south", body: { user_ids: ["ben"], history: true } },
    { line: "PUT /v1/backend/users/ann/ban", tenant: "north" },
    { line: "DELETE /v1/threads/t" },
  ]);
});

test.each([undefined, null, "", "a\nb"] as string[])("the tenant or user %j is rejected instead of omitted", (id) => {
  const { backend } = recorded();
  expect(() => backend.tenant(id)).toThrow(TypeError);
  expect(() => backend.actingFor(id)).toThrow(TypeError);
});

test("a list continues after an empty page, with the same filter", async () => {
  const { backend, requests } = recorded({ threads: [], next_cursor: "c" }, { threads: [{ id: "t" }], next_cursor: null });
  const ids = [];
  for await (const { id } of backend.threads.list({ member: "ann" })) ids.push(id);
  expect(ids).toEqual(["t"]);
  expect(requests.map(({ line }) => line)).toEqual(["GET /v1/backend/threads?member=ann", "GET /v1/backend/threads?member=ann&cursor=c"]);
});
