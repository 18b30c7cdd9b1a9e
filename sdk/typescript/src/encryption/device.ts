/** Runs the WebAssembly of one device, in whatever thread this is loaded. */
import type { Disk } from "./disk.js";
import { EncryptionError, type CallCluster, type DeviceNews, type EncryptionFailure } from "./types.js";
import type { Device } from "./wasm/messenger.js";

/** What the WebAssembly calls. */
export interface Host {
  /** Answers status and body. */
  call(method: string, path: string, key?: string, body?: string): Promise<[number, string]>;
  /** JSON of `DeviceNews`. */
  news(news: string): void;
}

export type WasmModule = typeof import("./wasm/messenger.js");

export interface DeviceOptions {
  readonly userId: string;
  readonly deviceId: string;
  /** 32 bytes that everything on the disk is encrypted with. */
  readonly key: Uint8Array;
  readonly disk: Disk;
  readonly call: CallCluster;
  readonly onNews: (news: DeviceNews) => void;
}

/** An open device: its methods are those of `Encryption`, by name. */
export interface OpenDevice {
  call(method: string, args: readonly unknown[]): Promise<unknown>;
  close(): Promise<void>;
}

function isFailure(value: unknown): value is EncryptionFailure {
  return typeof value === "object" && value !== null && "code" in value && "message" in value && "retryable" in value;
}

/** What was thrown, as an error of ours. */
export function errorOf(thrown: unknown): EncryptionError {
  if (thrown instanceof EncryptionError) return thrown;
  if (typeof thrown === "string") {
    try {
      const failure: unknown = JSON.parse(thrown);
      if (isFailure(failure)) return new EncryptionError(failure);
    } catch {
      // It is no JSON, and says what it says.
    }
  }
  const message = thrown instanceof Error ? thrown.message : String(thrown);
  return Object.assign(new EncryptionError({ code: "store", message, retryable: false }), { cause: thrown });
}

const CLOSED = { code: "closed", message: "the encryption module is closed", retryable: false };

/** Opens a device over a module that is loaded. The disk is closed with it, and if it can't be opened. */
export function openDevice(module: Pick<WasmModule, "Device">, options: DeviceOptions): OpenDevice {
  let stop: (reason: EncryptionError) => void = () => undefined;
  const stopped = new Promise<never>((_, reject) => {
    stop = reject;
  });
  // Nobody may be waiting for anything when it is closed.
  stopped.catch(() => undefined);
  const host: Host = {
    async call(method, path, key, body) {
      const call = {
        method: method as "GET" | "POST" | "PUT" | "PATCH",
        path,
        ...(key === undefined ? {} : { idempotencyKey: key }),
        ...(body === undefined ? {} : { body }),
      };
      // A ciphertext must not leave the device before the ratchet state that produced it is stored.
      await options.disk.save?.();
      const answer = await Promise.race([options.call(call), stopped]);
      return [answer.status, answer.body];
    },
    news: (news) => { options.onNews(JSON.parse(news) as DeviceNews); },
  };
  let device: Device;
  try {
    device = new module.Device(options.userId, options.deviceId, options.key, options.disk, host);
  } catch (thrown) {
    options.disk.close();
    throw errorOf(thrown);
  }
  let closed: EncryptionError | undefined;
  const underWay = new Set<Promise<unknown>>();
  const run = async (method: string, args: readonly unknown[]): Promise<unknown> => {
    try {
      const result = await device.call(method, JSON.stringify(args));
      await options.disk.save?.();
      return JSON.parse(result) as unknown;
    } catch (thrown) {
      // After a trap nothing in the memory can be relied on; what is on the disk can.
      if (thrown instanceof WebAssembly.RuntimeError) {
        closed = new EncryptionError({ ...CLOSED, message: `the encryption module crashed: ${thrown.message}` });
        stop(closed);
      }
      throw errorOf(thrown);
    }
  };
  return {
    call(method, args) {
      if (closed) return Promise.reject(closed);
      const done = run(method, args);
      underWay.add(done);
      const over = (): void => void underWay.delete(done);
      done.then(over, over);
      return done;
    },
    async close() {
      if (!closed) {
        closed = new EncryptionError(CLOSED);
        stop(closed);
        await Promise.allSettled(underWay);
        device.free();
      }
      options.disk.close();
    },
  };
}
