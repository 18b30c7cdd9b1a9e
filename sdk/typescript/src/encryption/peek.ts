/**
 * Decrypts a message with a copy of a device, as a service worker does for a notification. The device itself does not change: it takes
 * the same message later.
 */
import { ownerOf } from "../token.js";
import { openDevice } from "./device.js";
import { copyKeptDevice, type KeptDevice } from "./keep.js";
import { encryptionOf } from "./methods.js";
import type { CallCluster, KeptMessage } from "./types.js";
import init, { Device } from "./wasm/messenger.js";

/** How far back a message is looked for that the device has taken already. */
const LOOKED_THROUGH = 50;

export interface PeekOptions {
  readonly userId: string;
  readonly deviceId: string;
  readonly tenant?: string | undefined;
  /** As `GET /v1/messages/{message_id}` answers the device. */
  readonly message: { readonly id: string; readonly thread_id: string };
  /** The file `messenger_bg.wasm`. */
  readonly wasm: Promise<Response>;
  /** Bytes of the largest store that is copied into memory. */
  readonly most: number;
  /** Sends GET requests, which fetch a group key that the device has not received yet. Without it, such a message is `absent`. */
  readonly call?: CallCluster;
}

/** Returns the message as the device will store it, or `null` if it is a control message. */
export function peek(options: PeekOptions): Promise<KeptMessage | null> {
  return peekWithCopy(copyKeptDevice(ownerOf(options), options.deviceId, options.most), options);
}

/** Like {@link peek}, with a copy of the store that the caller makes. */
export async function peekWithCopy(
  copying: Promise<Pick<KeptDevice, "disk" | "key">>,
  { userId, deviceId, message, wasm, call: get }: Omit<PeekOptions, "most">,
): Promise<KeptMessage | null> {
  const [copy] = await Promise.all([copying, init({ module_or_path: wasm })]);
  // The copy is discarded, so anything that it sent would use ratchet state that the device uses again.
  const call: CallCluster = (request) =>
    get && request.method === "GET" ? get(request) : Promise.reject(new Error("a copy of a device cannot send this request"));
  const device = encryptionOf(openDevice({ Device }, { userId, deviceId, ...copy, call, onNews: () => undefined }), false);
  try {
    const { messages } = await device.takeMessages([message]);
    const isIt = ({ id }: KeptMessage): boolean => id === message.id;
    const found = messages.find(isIt) ?? (await device.history(message.thread_id, LOOKED_THROUGH)).find(isIt);
    if (found === undefined) return null;
    if (!get || (found.kind !== "unreadable" && found.kind !== "absent")) return found;
    return (await device.fetchKeys()).messages.find(isIt) ?? found;
  } finally {
    await device.close();
  }
}
