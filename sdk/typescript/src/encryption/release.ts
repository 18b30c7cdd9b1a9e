/** Lets the tab that has taken over a chat ask the worker of an unresponsive tab to release the device's store. */
import type { EncryptionOptions } from "./types.js";

type DeviceIds = Pick<EncryptionOptions, "userId" | "deviceId">;

const channelOf = ({ userId, deviceId }: DeviceIds): BroadcastChannel => new BroadcastChannel(`messenger-release ${userId} ${deviceId}`);

export function requestRelease(device: DeviceIds): void {
  const channel = channelOf(device);
  channel.postMessage(null);
  channel.close();
}

/** Listens until the worker ends. */
export function onReleaseRequest(device: DeviceIds, release: () => void): void {
  channelOf(device).onmessage = release;
}
