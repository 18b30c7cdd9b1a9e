/** Starts a cluster, proxies before its nodes and a page server, runs the tests against them, and ends all of it. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { createServer as createHttpServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, typesOf } from "../../scripts/schema.js";
import { startCluster, type Cluster } from "./cluster.js";
import type { Addresses } from "./place.js";
import { Proxy, randomOf, type Weather } from "./proxy.js";

/** A test that failed may leave connections that would keep its process alive. */
const RUNNER = ["--enable-source-maps", "--test", "--test-force-exit", "--test-concurrency=3", "--test-reporter=spec"];

const here = dirname(fileURLToPath(import.meta.url));
const folder = await mkdtemp(join(tmpdir(), "messenger-sdk-"));
const seed = Number(process.env["SEED"] ?? Math.floor(Math.random() * 2 ** 31));
const random = randomOf(seed);
/** Each kind of test has proxies of its own, so that they can run side by side. */
const proxies = new Map<string, readonly Proxy[]>();

// The page that the browser's tests run in, and the weather of the proxies.
const pages = createHttpServer((request, response) => {
  void (async () => {
    const url = new URL(request.url ?? "/", "http://localhost");
    if (url.pathname === "/weather") {
      const chosen = proxies.get(url.searchParams.get("for") ?? "") ?? [];
      for (const proxy of chosen) proxy.weather = url.searchParams.get("is") as Weather;
      const spoilt = chosen.reduce((sum, proxy) => sum + proxy.spoilt, 0);
      response.writeHead(200, { "Content-Type": "application/json" }).end(JSON.stringify({ spoilt }));
    } else if (url.pathname.startsWith("/dist/")) {
      const type = url.pathname.endsWith(".wasm") ? "application/wasm" : "text/javascript";
      response.writeHead(200, { "Content-Type": type }).end(await readFile(join(here, "..", url.pathname)));
    } else if (url.pathname === "/page.js") {
      response.writeHead(200, { "Content-Type": "text/javascript" }).end(await readFile(join(here, "page.js")));
    } else {
      response.writeHead(200, { "Content-Type": "text/html" }).end('<!doctype html><script type="module" src="/page.js"></script>');
    }
  })();
}).listen(0, "127.0.0.1");
await once(pages, "listening");
const page = `http://127.0.0.1:${String((pages.address() as AddressInfo).port)}`;

/** Writes the types of the API, as the program under test describes it. */
async function generate(server: string): Promise<void> {
  await writeFile(join(here, "../src/generated/schema.ts"), await typesOf(await describe(server)));
}

async function test(servers: readonly string[], options: readonly string[]): Promise<number> {
  console.log(`again with: SEED=${String(seed)}`);
  const proxied: Record<string, readonly string[]> = {};
  for (const kind of ["node", "chromium"]) {
    const before = await Promise.all(servers.map((server) => Proxy.before(server, random)));
    proxies.set(kind, before.map(({ proxy }) => proxy));
    proxied[kind] = before.map(({ url }) => url);
  }
  const files = (await readdir(here)).filter((name) => name.endsWith(".test.mjs")).map((name) => join(here, name));
  const given: Addresses = { page, folder, servers, proxied };
  const runner = spawn(process.execPath, [...RUNNER, ...options, ...files], {
    stdio: "inherit",
    env: { ...process.env, SDK_TEST: JSON.stringify(given) },
  });
  // Whoever stops this stops the tests, and everything is tidied up after them.
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => runner.kill());
  const [code] = (await once(runner, "exit")) as [number | null];
  return code ?? 1;
}

let cluster: Cluster | undefined;
try {
  cluster = await startCluster(join(folder, "cluster"), page);
  const options = process.argv.slice(2);
  if (options.includes("--generate")) await generate(cluster.servers[0] ?? "");
  else process.exitCode = await test(cluster.servers, options);
} finally {
  for (const proxy of [...proxies.values()].flat()) proxy.close();
  pages.close();
  pages.closeAllConnections();
  await cluster?.stop();
  await rm(folder, { recursive: true, force: true });
}
