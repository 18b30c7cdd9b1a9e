/** End-to-end encryption in a browser: in a worker, with keys and messages in the origin's storage. */
import type { OpenDevice } from "./device.js";
import type { FromWorker, ToWorker } from "./messages.js";
import { encryptionOf } from "./methods.js";
import { DeviceFailed, reopening } from "./reopening.js";
import { EncryptionError, type FullEncryption, type EncryptionFailure, type EncryptionOptions, type StoreKind } from "./types.js";

export { forgetEncryption, lockEncryption, unlockEncryption } from "./lock.js";

export interface BrowserEncryptionOptions extends EncryptionOptions {
  /** Starts `encryption/worker.js`. Set it if your bundler does not resolve the worker automatically. */
  readonly startWorker?: () => Worker;
}

interface Waiting {
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: EncryptionError) => void;
}

/** How often, and at which interval, a store is opened again while the failed worker may still have it. */
const REOPEN_ATTEMPTS = 20;
const REOPEN_PAUSE_MS = 250;

/** Opens a device's encryption. Rejects with `in_use` while another tab has it open. A store that fails later is opened again. */
export async function openEncryption(options: BrowserEncryptionOptions): Promise<FullEncryption> {
  const { device, store } = await startDevice(options, options.mustExist === true);
  const reopen = async (attempt = 1): Promise<OpenDevice> => {
    try {
      return (await startDevice(options, true)).device;
    } catch (error) {
      if (error instanceof EncryptionError && error.inStore) options.onStoreLost?.();
      if (!(error instanceof EncryptionError && error.code === "in_use") || attempt === REOPEN_ATTEMPTS) throw error;
      await new Promise((resolve) => setTimeout(resolve, REOPEN_PAUSE_MS));
      return reopen(attempt + 1);
    }
  };
  return encryptionOf(store === "memory" ? device : reopening(device, reopen), store !== "memory", store);
}

function startDevice(options: BrowserEncryptionOptions, mustExist: boolean): Promise<{ device: OpenDevice; store: StoreKind }> {
  const { userId, deviceId, tenant, call, onNews, storage = "persistent" } = options;
  const worker = options.startWorker?.() ?? new Worker(new URL("./worker.js", import.meta.url), { type: "module" });
  const tell = (message: ToWorker): void => { worker.postMessage(message); };
  const waiting = new Map<number, Waiting>();
  let last = 0;
  let over: EncryptionError | undefined;
  let closed = (): void => undefined;

  return new Promise((opened, failed) => {
    /** `started` is given if the worker has failed. It is the id of the last call that may have run. */
    const end = (failure: EncryptionFailure, started?: number): void => {
      over ??= started === undefined ? new EncryptionError(failure) : new DeviceFailed(failure, false);
      for (const [id, { reject }] of waiting) reject(id <= (started ?? 0) ? new DeviceFailed(failure, true) : over);
      waiting.clear();
      failed(over);
      worker.terminate();
      removeEventListener("freeze", onFreeze, true);
      closed();
    };
    /** A frozen worker would keep the store from other tabs. It is opened again at the next call. */
    const onFreeze = (): void => { end({ code: "closed", message: "the page was frozen", retryable: true }, last); };
    const device: OpenDevice = {
      call(method, args) {
        if (over) return Promise.reject(over);
        return new Promise((resolve, reject) => {
          const id = ++last;
          waiting.set(id, { resolve, reject });
          tell({ type: "method", id, method, args });
        });
      },
      close() {
        if (over) return Promise.resolve();
        return new Promise((resolve) => {
          closed = resolve;
          tell({ type: "close" });
        });
      },
    };
    worker.onerror = (event) => {
      const message = event.message || "the encryption worker failed to start";
      end({ code: "closed", message, retryable: false }, last);
    };
    worker.onmessage = ({ data }: MessageEvent<FromWorker>) => {
      switch (data.type) {
        case "opened":
          if (data.store !== "memory") addEventListener("freeze", onFreeze, true);
          opened({ device, store: data.store });
          break;
        case "failed":
          end(data.failure);
          break;
        case "broken":
          end(data.failure, data.started);
          break;
        case "result":
          waiting.get(data.id)?.resolve(data.result);
          waiting.delete(data.id);
          break;
        case "failure":
          waiting.get(data.id)?.reject(new EncryptionError(data.failure));
          waiting.delete(data.id);
          break;
        case "call":
          call(data.call).then(
            ({ status, body }) => { tell({ type: "answer", id: data.id, answer: { status, body } }); },
            (error: unknown) => { tell({ type: "no_answer", id: data.id, message: String(error) }); },
          );
          break;
        case "news":
          onNews?.(data.news);
          break;
        case "closed":
          end({ code: "closed", message: "the encryption module is closed", retryable: false });
          break;
      }
    };
    tell({ type: "open", userId, deviceId, tenant, isPersistent: storage === "persistent", mustExist });
  });
}
