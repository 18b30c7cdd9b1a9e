// The backend of a shop: it serves the order page, creates the order's thread and issues chat tokens.

import { createHmac } from "node:crypto";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";

const CLUSTER = new URL(process.env.MESSENGER_SERVER ?? "http://127.0.0.1:7401").origin;
const KEY_FILE = process.env.MESSENGER_KEYS ?? new URL("../../../.messenger/keys/dev.json", import.meta.url);
const USERS = new Map([
  ["customer", "Ada Moreno"],
  ["support", "Sam from Support"],
]);
const FILES = new Map([
  ["/", ["index.html", "text/html"]],
  ["/page.js", ["page.js", "text/javascript"]],
  ["/page.css", ["page.css", "text/css"]],
]);
const POLICY = [
  "default-src 'none'",
  "style-src 'self'",
  `script-src 'self' ${CLUSTER}/embed/ 'wasm-unsafe-eval'`,
  `worker-src blob: ${CLUSTER}/embed/`,
  `connect-src 'self' ${CLUSTER} ${CLUSTER.replace("http", "ws")}`,
  "img-src blob: data:",
  "media-src blob:",
].join("; ");

function exit(error) {
  console.error(`${error.message}\nStart a cluster with "make run", or set MESSENGER_SERVER and MESSENGER_KEYS.`);
  process.exit(1);
}

const { issuer, audience, keys } = await readFile(KEY_FILE, "utf8").then(JSON.parse).catch(exit);
const encode = (value) => Buffer.from(JSON.stringify(value)).toString("base64url");

function chatToken(user, device) {
  const now = Date.now() / 1000;
  const claims = { iss: issuer, aud: audience, sub: user, did: device, scope: "chat.read chat.write", iat: now, exp: now + 3600 };
  const signed = `${encode({ alg: "HS256", kid: keys[0].kid })}.${encode(claims)}`;
  return `${signed}.${createHmac("sha256", Buffer.from(keys[0].secret, "base64")).update(signed).digest("base64url")}`;
}

async function callAs(user, method, path, body, headers) {
  const response = await fetch(CLUSTER + path, {
    method,
    headers: { Authorization: `Bearer ${chatToken(user, "backend")}`, "Content-Type": "application/json", ...headers },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(15_000),
  });
  if (!response.ok) throw new Error(`${method} ${path} returned ${response.status}: ${await response.text()}`);
  return response.json();
}

/** Support creates the thread, and so is its admin. A group's idempotency key never expires, so every call returns the same thread. */
async function orderThread(encryption) {
  const thread = { type: "GROUP", title: "Order 1042", participants: ["customer"], encryption };
  return (await callAs("support", "POST", "/v1/threads", thread, { "Idempotency-Key": `example-order-1042-${encryption}` })).id;
}

async function respond(request) {
  const { pathname, searchParams } = new URL(request.url, "http://localhost");
  if (FILES.has(pathname)) {
    const [name, type] = FILES.get(pathname);
    return [200, (await readFile(new URL(name, import.meta.url), "utf8")).replace("{{cluster}}", CLUSTER), type];
  }
  if (pathname !== "/thread" && pathname !== "/token") return [404, "Not found"];
  // Replace this with your own session check, and verify that the order belongs to the user. Here, a visitor can choose either user.
  const user = searchParams.get("user");
  if (!USERS.has(user)) return [401, "Unknown user"];
  if (pathname === "/thread") return [200, await orderThread(searchParams.has("encrypted") ? "e2e" : "server")];
  const device = searchParams.get("device") ?? "";
  return /^[\w.~-]{1,64}$/.test(device) ? [200, chatToken(user, device)] : [400, "Invalid device id"];
}

for (const [user, name] of USERS) await callAs(user, "PATCH", "/v1/users/me", { display_name: name }).catch(exit);

const server = createServer(async (request, response) => {
  const [status, body, type = "text/plain"] = await respond(request).catch((error) => {
    console.error(error);
    return [500, "Internal error"];
  });
  response.writeHead(status, { "Content-Type": `${type}; charset=utf-8`, "Content-Security-Policy": POLICY, "Cache-Control": "no-store" });
  response.end(body);
});
server.listen(Number(process.env.PORT ?? 5173), "127.0.0.1", () => console.log(`Open http://localhost:${server.address().port}`));
