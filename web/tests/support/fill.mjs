// Puts messages into what a browser keeps of a conversation, as if they had been received: more than a cluster would take in a test.

import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { DIST } from "./serve.mjs";

const BATCH = 100;
const WORDS = "the lake is cold and we bring soup for everybody who comes on friday unless it rains again then dinner is at the old house".split(" ");

/** What is said at a place of the conversation: mostly short, now and then long. */
const textOf = (index) => [index, ...Array.from({ length: 1 + ((index * 37) % (index % 12 === 0 ? 70 : 17)) }, (_, word) => WORDS[(index * 7 + word * word) % WORDS.length])].join(" ");

/**
 * The client must not be open in `context`. The messages are by `sender`, a minute after each other, and end an hour ago.
 * Unless `sender` is the id of a member, they are displayed as undecryptable.
 * `copies` adds that many empty conversations to the list. `dist` is the directory of the build that `url` serves.
 */
export async function fillThread(context, url, { thread, sender, count, copies = 0, dist = DIST }) {
  const worker = (await readdir(join(dist, "assets"))).find((name) => /^worker-.*\.js$/.test(name));
  const page = await context.newPage();
  // A page of the same origin that runs nothing.
  await page.goto(new URL("icon.svg", url).href);
  await page.evaluate(async (worker) => {
    const root = await navigator.storage.getDirectory();
    const folder = await root.getDirectoryHandle("messenger");
    const [name] = await Array.fromAsync(folder.keys());
    const [userId, deviceId] = name.split(" ");
    const running = new globalThis.Worker(worker, { type: "module" });
    let calls = 0;
    const heard = (message, answers) =>
      new Promise((resolve, reject) => {
        running.onmessage = ({ data }) => (answers.includes(data.type) ? resolve(data) : reject(new Error(JSON.stringify(data))));
        running.postMessage(message);
      });
    await heard({ type: "open", userId, deviceId, isPersistent: true }, ["opened"]);
    globalThis.keep = (method, ...args) => heard({ type: "method", id: ++calls, method, args }, ["result"]);
    globalThis.closeKeep = () => heard({ type: "close" }, ["closed"]);
  }, new URL(`assets/${worker}`, url).href);
  const end = Date.now() - 3_600_000;
  let last = "";
  for (let from = 0; from < count; from += BATCH) {
    const messages = Array.from({ length: Math.min(BATCH, count - from) }, (_, offset) => {
      const index = from + offset;
      const at = end - (count - index) * 60_000;
      last = idOf(at, index);
      return {
        id: last, thread_id: thread, seq: index + 1, sender_id: sender, sender_device_id: "filled", client_seq: index + 1,
        ciphertext: Buffer.from(textOf(index)).toString("base64"), content_type: "text", attachments: [], reply_to_msg_id: null,
        created_at: new Date(at).toISOString(), edited_at: null, expires_at: null, deleted: false, reactions: [], receipts: { of: 1, delivered: 1, read: 0 },
      };
    });
    await page.evaluate((messages) => globalThis.keep("takeMessages", messages), messages);
  }
  await page.evaluate(async ({ thread, copies }) => {
    await globalThis.closeKeep();
    // Nothing is missing, so that none is asked for.
    const { name } = (await indexedDB.databases()).find(({ name }) => /^messenger\.[^.]+$/.test(name));
    const done = (request) => new Promise((resolve, reject) => ((request.onsuccess = () => resolve(request.result)), (request.onerror = () => reject(request.error))));
    const database = await done(indexedDB.open(name));
    const threads = database.transaction("threads", "readwrite").objectStore("threads");
    const row = { ...(await done(threads.get(thread))), holes: [] };
    await done(threads.put(row));
    for (let copy = 1; copy <= copies; copy++) threads.put({ ...row, id: globalThis.crypto.randomUUID(), active: row.active - copy * 60_000 });
    await done(threads.count());
    database.close();
  }, { thread, copies });
  await page.close();
  return last;
}

const DIGITS = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";

/** A ULID. */
function idOf(at, index) {
  const part = (value, length) => Array.from({ length }, (_, place) => DIGITS[Math.floor(value / 32 ** (length - 1 - place)) % 32]).join("");
  return part(at, 10) + part(index, 16);
}
