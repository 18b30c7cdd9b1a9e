/**
 * Decrypts a message with a copy of a device, as a service worker does for a notification. The device itself does not change: it takes
 * the same message later.
 */
import { openDevice } from "./device.js";
import { copyKeptDevice } from "./keep.js";
import { encryptionOf } from "./methods.js";
import type { KeptMessage } from "./types.js";
import init, { Device } from "./wasm/messenger.js";

/** How far back a message is looked for that the device has taken already. */
const LOOKED_THROUGH = 50;

export interface PeekOptions {
  readonly userId: string;
  readonly deviceId: string;
  /** As `GET /v1/messages/{message_id}` answers the device. */
  readonly message: { readonly id: string; readonly thread_id: string };
  /** The file `messenger_bg.wasm`. */
  readonly wasm: Promise<Response>;
  /** Bytes of the largest store that is copied into memory. */
  readonly most: number;
}

/** The message as the device will keep it; `null` if devices settle something with it that people are not shown. */
export async function peek({ userId, deviceId, message, wasm, most }: PeekOptions): Promise<KeptMessage | null> {
  const [copy] = await Promise.all([copyKeptDevice(userId, deviceId, most), init({ module_or_path: wasm })]);
  const call = (): Promise<never> => Promise.reject(new Error("a copy of a device cannot send requests"));
  const device = encryptionOf(openDevice({ Device }, { userId, deviceId, ...copy, call, onNews: () => undefined }), false);
  try {
    const { messages } = await device.takeMessages([message]);
    const isIt = ({ id }: KeptMessage): boolean => id === message.id;
    const taken = messages.find(isIt);
    if (taken !== undefined) return taken;
    const known = await device.history(message.thread_id, LOOKED_THROUGH);
    return known.find(isIt) ?? null;
  } finally {
    await device.close();
  }
}
