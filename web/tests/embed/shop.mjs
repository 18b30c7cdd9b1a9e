// Runs the HTML example against the cluster of a test file.

import assert from "node:assert/strict";
import { once } from "node:events";
import { join } from "node:path";
import { after } from "node:test";
import { fileURLToPath } from "node:url";
import { openBrowser, shared, WAIT_MS } from "../harness.mjs";
import { start } from "../support/cleanup.mjs";

const SERVER = fileURLToPath(new URL("../../../sdk/examples/html/server.mjs", import.meta.url));

/** Returns a function that starts the example on its first call. */
export function shopOn(all) {
  let backend;
  after(() => backend?.stop());
  return shared(async () => {
    const node = `http://127.0.0.1:${all.cluster.ports[0]}`;
    const env = { ...process.env, PORT: "0", MESSENGER_SERVER: node, MESSENGER_KEYS: join(all.cluster.data, "keys/dev.json") };
    backend = start(process.execPath, [SERVER], { env, stdio: ["ignore", "pipe", "inherit"] });
    const [output] = await Promise.race([once(backend.child.stdout, "data"), once(backend.child, "exit")]);
    const [url] = /http:\S+/.exec(String(output)) ?? assert.fail(`the example did not start: ${output}`);
    await all.cluster.configure((text) => text.replace("http://localhost:5173", url));
    // The other host name of each server is a separate origin.
    const [unlisted, alternate] = [url.replace("localhost", "127.0.0.1"), node.replace("127.0.0.1", "localhost")];
    all.neighbours.push(node, url, unlisted, alternate);

    /** Opens a page in a new browser context. Its `events` variable records the events of all elements. */
    async function open(path, options) {
      const page = await (await openBrowser(all, options)).newPage();
      await page.addInitScript(() => {
        window.events = [];
        for (const type of ["ready", "unread", "error"]) {
          window.addEventListener(`messenger-${type}`, ({ detail }) => window.events.push({ type, ...detail }));
        }
      });
      await page.goto(new URL(path, url).href);
      return page;
    }
    return { node, unlisted, alternate, open };
  });
}

export const element = (page) => page.locator("messenger-chat").first();
export const assign = (page, properties) => element(page).evaluate((element, given) => void Object.assign(element, given), properties);

/** Waits for an event that has the given fields, removes it from the record, and returns its message. */
export const eventOf = (page, fields) =>
  page.evaluate(
    async ([fields, timeout]) => {
      for (const until = Date.now() + timeout; Date.now() < until; await new Promise(requestAnimationFrame)) {
        const index = window.events.findIndex((event) => Object.entries(fields).every(([name, value]) => event[name] === value));
        if (index >= 0) return window.events.splice(index, 1)[0].message;
      }
      throw new Error(`no event matches ${JSON.stringify(fields)}: ${JSON.stringify(window.events, ["type", "code", "count", "message"])}`);
    },
    [fields, WAIT_MS],
  );
