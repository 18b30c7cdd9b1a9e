// A push service for tests, as headless browsers have none: pages subscribe at it, nodes send there, and it decrypts what they send.

import assert from "node:assert/strict";
import { createDecipheriv, createECDH, hkdfSync, randomBytes } from "node:crypto";
import http from "node:http";
import { buffer } from "node:stream/consumers";

const WAIT_MS = 30_000;

/** What a push says to the device with these keys (RFC 8291). */
function decrypted(body, receiver, auth) {
  const salt = body.subarray(0, 16);
  const sender = body.subarray(21, 21 + body[20]);
  const sealed = body.subarray(21 + body[20]);
  const derive = (secret, salt, info, length) => Buffer.from(hkdfSync("sha256", secret, salt, Buffer.concat(info.map((part) => Buffer.from(part))), length));
  const shared = derive(receiver.computeSecret(sender), auth, ["WebPush: info\0", receiver.getPublicKey(), sender], 32);
  const opening = createDecipheriv("aes-128-gcm", derive(shared, salt, ["Content-Encoding: aes128gcm\0"], 16), derive(shared, salt, ["Content-Encoding: nonce\0"], 12));
  opening.setAuthTag(sealed.subarray(-16));
  const text = Buffer.concat([opening.update(sealed.subarray(0, -16)), opening.final()]);
  // The last record ends with a 2, and zeros where it is filled up.
  return text.subarray(0, text.lastIndexOf(2)).toString();
}

/** `messenger dev` has nodes write to this machine. */
export async function startPushService() {
  const subscribers = new Map();
  const server = http.createServer(async (request, response) => {
    const body = await buffer(request);
    const subscriber = subscribers.get(request.url.split("/")[1]);
    response.writeHead(subscriber === undefined ? 410 : 201).end();
    subscriber?.take(body);
  });
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  return {
    /** Gives the pages of a browser subscriptions, which stay when a page closes. `next` waits for a push and reads it. */
    async subscriber(context) {
      const receiver = createECDH("prime256v1");
      receiver.generateKeys();
      const auth = randomBytes(16);
      const came = [];
      let heard = () => undefined;
      const id = randomBytes(8).toString("hex");
      subscribers.set(id, { take: (body) => (came.push(JSON.parse(decrypted(body, receiver, auth))), heard()) });
      await withSubscriptions(context, `http://127.0.0.1:${server.address().port}/${id}`, { p256dh: receiver.getPublicKey("base64url"), auth: auth.toString("base64url") });
      return {
        async next() {
          if (came.length === 0) {
            const late = new Promise((_, reject) => setTimeout(() => reject(new Error("no push came")), WAIT_MS).unref());
            await Promise.race([new Promise((resolve) => (heard = resolve)), late]);
          }
          return came.shift();
        },
      };
    },
    stop: () => new Promise((resolve) => (server.closeAllConnections(), server.close(resolve))),
  };
}

function withSubscriptions(context, endpoint, keys) {
  return context.addInitScript(([place, keys]) => {
    const KEPT = "test.subscription";
    const subscriptionOf = ({ endpoint, key }) => ({
      endpoint,
      options: { userVisibleOnly: true, applicationServerKey: Uint8Array.from(key).buffer },
      toJSON: () => ({ endpoint, expirationTime: null, keys }),
      unsubscribe: async () => (localStorage.removeItem(KEPT), true),
    });
    const kept = () => JSON.parse(localStorage.getItem(KEPT));
    PushManager.prototype.getSubscription = async () => kept() && subscriptionOf(kept());
    PushManager.prototype.subscribe = async ({ applicationServerKey }) => {
      localStorage.setItem(KEPT, JSON.stringify({ endpoint: `${place}/${crypto.randomUUID()}`, key: [...new Uint8Array(applicationServerKey)] }));
      return subscriptionOf(kept());
    };
  }, [endpoint, keys]);
}

/** A debugging session and the service worker's registration, by browser context. */
const debuggers = new WeakMap();

async function debuggerOf(context) {
  // Any page reaches the service workers of its context. A blank one is not their client.
  const tools = await context.newCDPSession(await context.newPage());
  const registered = new Promise((resolve) => tools.on("ServiceWorker.workerRegistrationUpdated", ({ registrations: [first] }) => first && resolve(first)));
  await tools.send("ServiceWorker.enable");
  return { tools, registrationId: (await registered).registrationId };
}

/** Hands a push to the service worker, as the browser does when its push service has one. */
export async function deliver(context, site, push) {
  if (!debuggers.has(context)) debuggers.set(context, await debuggerOf(context));
  const { tools, registrationId } = debuggers.get(context);
  await tools.send("ServiceWorker.deliverPushMessage", { origin: new URL(site.url).origin, registrationId, data: JSON.stringify(push) });
}

async function serviceWorkerOf(context) {
  const worker = context.serviceWorkers()[0] ?? (await context.waitForEvent("serviceworker"));
  assert.match(worker.url(), /service-worker\.js$/);
  return worker;
}

/** The notifications that are shown. They are asked for in turn with the client: Chromium may lose one that is about to be shown. */
async function notifications(context) {
  const worker = await serviceWorkerOf(context);
  return worker.evaluate(async () => {
    const shown = await navigator.locks.request("messenger.notifications", () => self.registration.getNotifications());
    return shown.map(({ title, body, silent }) => ({ title, body, silent }));
  });
}

/** Closes all, as somebody does who has seen them. */
export async function dismiss(context) {
  await (await serviceWorkerOf(context)).evaluate(async () => {
    for (const notification of await navigator.locks.request("messenger.notifications", () => self.registration.getNotifications())) notification.close();
  });
}

/** Has the service worker ask for notifications all the time, until the function that this gives is called. */
export async function askOnAndOn(context) {
  const worker = await serviceWorkerOf(context);
  await worker.evaluate(() => {
    self.asks = true;
    const ask = () => navigator.locks.request("messenger.notifications", () => self.registration.getNotifications());
    void (async () => {
      while (self.asks) await ask();
    })();
  });
  return () => worker.evaluate(() => void (self.asks = false));
}

/** Waits until these are shown and no others: title and text of each. */
export async function untilShown(context, ...expected) {
  for (const until = Date.now() + 20_000; ; await new Promise((resolve) => setTimeout(resolve, 50))) {
    const shown = (await notifications(context)).map(({ title, body, silent }) => `${title}: ${body}${silent ? " (silent)" : ""}`);
    if (shown.join() === expected.join() || Date.now() > until) return assert.deepEqual(shown, expected);
  }
}

/** Delivers a push and waits until the service worker is done with it, which sets the badge last. */
export async function deliverWhole(context, site, push) {
  const worker = await serviceWorkerOf(context);
  await worker.evaluate(() => {
    self.badged = new Promise((resolve) => (navigator.setAppBadge = async (count) => resolve(count)));
  });
  await deliver(context, site, push);
  assert.equal(await worker.evaluate(() => self.badged), push.badge);
}

/** A digest of the encryption's store. */
export async function digestOfStore(context) {
  return (await serviceWorkerOf(context)).evaluate(async () => {
    const folder = await (await navigator.storage.getDirectory()).getDirectoryHandle("messenger");
    const [store] = await Array.fromAsync(folder.values());
    return [...new Uint8Array(await crypto.subtle.digest("SHA-256", await (await store.getFile()).arrayBuffer()))].join();
  });
}

/** Has the service worker take all pages for hidden ones. */
export async function hidePages(context) {
  await (await serviceWorkerOf(context)).evaluate(() => void Object.defineProperty(WindowClient.prototype, "visibilityState", { get: () => "hidden" }));
}

/** Clicks the only notification; the address of a page that opens for it, or null if one is there. */
export async function click(context) {
  const worker = await serviceWorkerOf(context);
  return worker.evaluate(async () => {
    const [notification] = await self.registration.getNotifications();
    const event = new NotificationEvent("notificationclick", { notification });
    let opened = null;
    let done;
    // Browsers let only people open windows, and wait for none but their own events.
    self.clients.openWindow = async (url) => (opened = new URL(url, self.registration.scope).href);
    event.waitUntil = (work) => (done = work);
    self.dispatchEvent(event);
    await done;
    return opened;
  });
}
