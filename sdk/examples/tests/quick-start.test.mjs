// Follows docs/apps/ui/README.md in new applications outside the checkout. REPOSITORY names a git repository of the working tree.
// The page's blocks run unchanged, except for ports, paths, the git URL and user ids.

import assert from "node:assert/strict";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, test } from "node:test";
import { message, stage } from "../../../web/tests/harness.mjs";
import { TEST_MS } from "../../../web/tests/support/limits.mjs";
import { post, sent } from "../../../web/tests/support/messaging.mjs";
import { allowOrigin, conversations, freePort, openPage, run, startServer } from "./support.mjs";

const guide = await readFile(new URL("../../../docs/apps/ui/README.md", import.meta.url), "utf8");
const blocks = new Map([...guide.matchAll(/^```\w+ (?:step|file)=(\S+)\n(.*?)^```$/gms)].map(([, name, text]) => [name, text]));
const VITE = { framework: "vite", file: "src/main.jsx", serve: "preview" };
const NEXT = { framework: "next", file: "app/page.js", serve: "start" };
const APPS = [
  { ...VITE, source: "packed", react: 18 },
  { ...VITE, source: "git", react: 19 },
  { ...NEXT, source: "packed", react: 19 },
  { ...NEXT, source: "git", react: 19 },
];

test("the Vite application has at most 15 lines, and uses strict mode", () => {
  assert.ok(blocks.get(VITE.file).trimEnd().split("\n").length <= 15);
  assert.match(blocks.get(VITE.file), /<StrictMode>/);
});

/** Two users exchange messages before, while and after their node is killed. */
async function chatThroughCrash(all, origin, users) {
  let isKilled = false;
  const isExpected = (line) => /favicon/.test(line) || (isKilled && /^(Failed to load resource|WebSocket connection).*\/v1\//.test(line));
  const pages = await Promise.all(users.map(() => openPage(all, {}, isExpected)));
  const nodes = [];
  const texts = [];
  async function exchange(label) {
    const round = users.map((user) => `${label} from ${user}`);
    texts.push(...round);
    await Promise.all(pages.map((page, index) => post(page, round[index])));
  }
  async function assertEachOnce() {
    for (const [index, text] of texts.entries()) await sent(pages[index % 2], text);
    for (const page of pages) for (const text of texts) await message(page, text).waitFor();
    const [first, second] = await Promise.all(pages.map((page) => page.locator(".message .content .text").allTextContents()));
    assert.deepEqual(first.toSorted(), texts.toSorted());
    assert.deepEqual(second, first);
  }

  try {
    for (const [index, page] of pages.entries()) {
      page.on("websocket", (socket) => {
        const node = all.cluster.ports.indexOf(Number(new URL(socket.url()).port)) + 1;
        if (node > 0) socket.on("framereceived", () => (nodes[index] = node));
      });
      // A development server compiles the application during the first request.
      await page.goto(`${origin}/?user=${users[index]}`, { timeout: TEST_MS });
      await conversations(page).click();
    }
    await exchange("Before");
    await assertEachOnce();
    assert.deepEqual(nodes, [1, 1]);
    await exchange("In flight");
    isKilled = true;
    all.cluster.kill(1);
    await exchange("During");
    await assertEachOnce();
    assert.ok(!nodes.includes(1), "both browsers have moved to another node");
    for (const page of pages) {
      await page.reload();
      await conversations(page).click();
    }
    await exchange("After");
    await assertEachOnce();
  } catch (error) {
    for (const page of pages) console.error(await page.locator("body").innerText());
    throw error;
  } finally {
    await Promise.all(pages.map((page) => page.context().close()));
  }
}

describe("the quick start", () => {
  const all = stage({ nodes: 3 });
  const clone = join(tmpdir(), "messenger");
  let cloning;

  for (const { framework, file, serve, source, react } of APPS) {
    test(`${framework} ${source} with React ${react}`, { timeout: 1_800_000 }, async (context) => {
      const parent = await mkdtemp(join(tmpdir(), "app-"));
      const app = join(parent, "chat");
      const [port, tokenPort] = [await freePort(), await freePort()];
      const origin = `http://localhost:${port}`;
      const ports = { 5173: port, 8080: tokenPort, ...Object.fromEntries(all.cluster.ports.map((real, index) => [7401 + index, real])) };
      const block = (name) =>
        blocks
          .get(name)
          .replace(/\b\d{4}\b/g, (number) => ports[number] ?? number)
          .replace("~/messenger/.messenger", all.cluster.data)
          .replace("~/messenger", clone)
          .replace("https://YOUR-GIT-HOST/messenger.git", `file://${process.env.REPOSITORY}`)
          .replaceAll('"messenger-react', source === "git" ? '"messenger-sdk/react' : "$&");

      await (cloning ??= run('git clone "$REPOSITORY" messenger', tmpdir()));
      await run(block(`create-${framework}`), parent);
      if (react === 18) await run("npm install react@18 react-dom@18", app);
      await run(block(`install-${source}`), app);
      assert.equal(parseInt(JSON.parse(await readFile(join(app, "node_modules/react/package.json"))).version), react);
      for (const name of ["tokens.mjs", file]) await writeFile(join(app, name), block(name));
      await run("npm run build", app);
      context.after(await startServer(block("tokens"), app));
      all.neighbours.push(`http://127.0.0.1:${tokenPort}`);

      for (const [mode, command] of Object.entries({ production: `npm run ${serve} -- --port ${port}`, development: block("dev") })) {
        await context.test(mode, async (context) => {
          const unique = (user) => `${user}-${framework}-${source}-${mode}`;
          await allowOrigin(all, origin);
          await run(block("thread").replace(/\b(ann|ben)\b/g, unique), app);
          // By default, Next.js listens on all interfaces.
          context.after(await startServer(command.trim() + (framework === "next" ? " --hostname localhost" : ""), app));
          await chatThroughCrash(all, origin, ["ann", "ben"].map(unique));
        });
      }
      await rm(parent, { recursive: true, maxRetries: 10 });
    });
  }
});
