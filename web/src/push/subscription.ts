// The subscription of this browser at its push service, and the registration of devices for it at the cluster.
//
// Owns: both, from the moment notifications are turned on until they are turned off or the device is signed out.
// Must not know: what is pushed.

import { claimsOf, MessengerError } from "messenger-sdk";
import type { Engine } from "#sdk/chat/engine";
import { storageOf, TOKEN } from "../account/identity";
import { dropWoken, putWoken, wokenAccounts } from "./accounts";
import { closeThose } from "./notification";

/** A service worker that is not there by then could not be installed. */
const READY_MS = 30_000;
/** Nobody waits longer for a server to sign out. */
const SIGN_OUT_MS = 3_000;

/** The subscription that an engine has registered: once is enough while it runs. */
const registered = new WeakMap<Engine, string>();

async function registrationOf(): Promise<ServiceWorkerRegistration | null> {
  const workers = navigator.serviceWorker as ServiceWorkerContainer | undefined;
  if (workers === undefined || !("PushManager" in window) || (await workers.getRegistration()) === undefined) return null;
  return Promise.race([workers.ready, new Promise<null>((resolve) => setTimeout(() => resolve(null), READY_MS))]);
}

function bytesOf(base64url: string): Uint8Array<ArrayBuffer> {
  return Uint8Array.from(atob(base64url.replaceAll("-", "+").replaceAll("_", "/")), (char) => char.charCodeAt(0));
}

function isSame(key: ArrayBuffer | null, other: Uint8Array): boolean {
  const bytes = new Uint8Array(key ?? []);
  return bytes.length === other.length && bytes.every((byte, at) => byte === other[at]);
}

/** Null where the browser has no push service, or may not use it. */
async function subscribe({ pushManager }: ServiceWorkerRegistration, key: Uint8Array<ArrayBuffer>): Promise<PushSubscription | null> {
  const before = await pushManager.getSubscription();
  if (before !== null && isSame(before.options.applicationServerKey, key)) return before;
  // The cluster has another key now.
  await before?.unsubscribe();
  return pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key }).catch(() => null);
}

async function unsubscribe(): Promise<void> {
  const subscription = await (await registrationOf())?.pushManager.getSubscription();
  await subscription?.unsubscribe();
}

/** Changes are made one after the other, so that the last one stays. */
let changing: Promise<unknown> = Promise.resolve();

/** Has the cluster wake this device while no page is open, or no more; whether it does. */
export function setWoken(engine: Engine, on: boolean, language: string): Promise<boolean> {
  const changed = changing.then(() => (on ? wake(engine, language) : letSleep(engine)));
  changing = changed.catch(() => undefined);
  return changed;
}

async function wake(engine: Engine, language: string): Promise<boolean> {
  const { api, database: { account }, user, device } = engine;
  const registration = await registrationOf();
  if (registration === null) return false;
  const subscription = await subscribe(registration, bytesOf((await api.get("/v1/notifications/web-key")).key));
  if (subscription === null) return false;
  // Only an account with a pasted token can belong to a tenant.
  const tenant = claimsOf((await storageOf(account).get(TOKEN)) ?? "").messenger_tenant as string | undefined;
  await putWoken({ account, user, device, tenant, language, servers: api.servers.all });
  if (registered.get(engine) === subscription.endpoint) return true;
  const { endpoint, keys: { p256dh = "", auth = "" } = {} } = subscription.toJSON();
  await api.post("/v1/notifications/devices", { body: { platform: "web", subscription: { endpoint: endpoint ?? "", keys: { p256dh, auth } } } });
  registered.set(engine, subscription.endpoint);
  return true;
}

async function endRegistration(engine: Engine, signal?: AbortSignal): Promise<void> {
  registered.delete(engine);
  try {
    await engine.api.delete("/v1/notifications/devices/{device_id}", { path: { device_id: engine.device }, ...(signal && { signal }) });
  } catch (error) {
    if (!(error instanceof MessengerError) || error.code !== "not_found") throw error;
  }
}

/** Ends that for all accounts of this browser: those that no page has open are not reached any more. */
async function letSleep(engine: Engine): Promise<false> {
  if (!(await wokenAccounts()).some(({ account }) => account === engine.database.account)) return false;
  await unsubscribe();
  await endRegistration(engine);
  await dropWoken(engine.database.account);
  return false;
}

/** Before a device signs out: not everybody's ends with that at the cluster. */
export async function signOut(engine: Engine): Promise<void> {
  if (registered.has(engine)) await endRegistration(engine, AbortSignal.timeout(SIGN_OUT_MS)).catch(() => undefined);
}

/** An account leaves this browser, and its notifications with it. */
export async function forgetWoken(account: string): Promise<void> {
  const others = (await wokenAccounts()).filter((woken) => woken.account !== account);
  await dropWoken(account);
  if (others.length === 0) await unsubscribe();
  const registration = await registrationOf();
  if (registration !== null) await closeThose(registration, (about) => about.account === account);
}
