/** The worker that has a device's encryption: its store can be written at once only here, and no page waits for it. */
import { ownerOf } from "../token.js";
import { errorOf, openDevice, type OpenDevice } from "./device.js";
import type { Disk } from "./disk.js";
import { keptDevice, memoryDevice, reopenedDevice } from "./keep.js";
import type { FromWorker, ToWorker } from "./messages.js";
import { onReleaseRequest } from "./release.js";
import { EncryptionError, type CallCluster, type ClusterAnswer, type EncryptionFailure } from "./types.js";
import init, { Device } from "./wasm/messenger.js";

interface Waiting {
  readonly resolve: (answer: ClusterAnswer) => void;
  readonly reject: (error: Error) => void;
}

const scope = globalThis as unknown as {
  postMessage(message: FromWorker): void;
  onmessage: ((event: MessageEvent<ToWorker>) => void) | null;
  close(): void;
};
const calls = new Map<number, Waiting>();
let lastCall = 0;
let device: Promise<OpenDevice> | undefined;
let disk: Disk | undefined;
/** The id of the latest call that was passed to the device. */
let started = 0;
let isBroken = false;
let isLoaded = false;

function failureOf(thrown: unknown): EncryptionFailure {
  // Of an error only its text crosses by itself.
  const { code, message, retryable } = errorOf(thrown);
  return { code, message, retryable, inStore: isLoaded && code === "store" };
}

const call: CallCluster = (call) =>
  new Promise((resolve, reject) => {
    const id = ++lastCall;
    calls.set(id, { resolve, reject });
    scope.postMessage({ type: "call", id, call });
  });

/** Releases the store, so that the page can open it in another worker. Nothing is read or written after that. */
function broke(thrown: unknown): void {
  if (isBroken) return;
  isBroken = true;
  try {
    disk?.close();
  } catch {
    // The browser has already closed the file.
  }
  scope.postMessage({ type: "broken", failure: failureOf(thrown), started });
}

/** Reports every failure of a disk to {@link broke}. The database itself would only return errors from then on. */
function watched(inner: Disk): Disk {
  const fail = (thrown: unknown): never => {
    broke(thrown);
    throw thrown;
  };
  const guard = <A extends unknown[], R>(use: (...args: A) => R) => (...args: A): R => {
    try {
      if (isBroken) throw new Error("the store is closed");
      return use(...args);
    } catch (thrown) {
      return fail(thrown);
    }
  };
  return {
    size: guard(() => inner.size()),
    read: guard((at: number, into: Uint8Array) => { inner.read(at, into); }),
    write: guard((at: number, bytes: Uint8Array) => { inner.write(at, bytes); }),
    resize: guard((size: number) => { inner.resize(size); }),
    flush: guard(() => { inner.flush(); }),
    save: guard(async () => inner.save?.().catch(fail)),
    close: () => { inner.close(); },
  };
}

async function open(request: Extract<ToWorker, { type: "open" }>): Promise<OpenDevice> {
  const { userId, deviceId, isPersistent, mustExist } = request;
  await init();
  isLoaded = true;
  const { key, store, ...kept } = isPersistent ? await (mustExist ? reopenedDevice : keptDevice)(ownerOf(request), deviceId) : memoryDevice();
  disk = watched(kept.disk);
  if (store !== "memory") onReleaseRequest(request, () => { broke(new Error("another tab has taken over")); });
  const onNews = (news: Extract<FromWorker, { type: "news" }>["news"]): void => { scope.postMessage({ type: "news", news }); };
  const opened = openDevice({ Device }, { userId, deviceId, key, disk, call, onNews });
  scope.postMessage({ type: "opened", store });
  return opened;
}

async function run(id: number, method: string, args: readonly unknown[]): Promise<void> {
  try {
    if (!device) throw new Error("the encryption module is not open");
    const opened = await device;
    // A file that was invalidated while the device was idle fails here, before the call can have an effect.
    disk?.size();
    started = id;
    scope.postMessage({ type: "result", id, result: await opened.call(method, args) });
  } catch (thrown) {
    if (thrown instanceof EncryptionError && thrown.cause instanceof WebAssembly.RuntimeError) broke(thrown);
    scope.postMessage({ type: "failure", id, failure: failureOf(thrown) });
  }
}

async function close(): Promise<void> {
  try {
    await (await device)?.close();
  } finally {
    scope.postMessage({ type: "closed" });
    scope.close();
  }
}

scope.onmessage = ({ data }) => {
  switch (data.type) {
    case "open":
      device = open(data);
      device.catch((thrown: unknown) => { scope.postMessage({ type: "failed", failure: failureOf(thrown) }); });
      break;
    case "method":
      void run(data.id, data.method, data.args);
      break;
    case "answer":
      calls.get(data.id)?.resolve(data.answer);
      calls.delete(data.id);
      break;
    case "no_answer":
      calls.get(data.id)?.reject(new Error(data.message));
      calls.delete(data.id);
      break;
    case "close":
      void close();
      break;
  }
};
