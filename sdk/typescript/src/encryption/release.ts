/** Lets the tab that has taken over a chat ask the worker of an unresponsive tab to release the device's store. */
import { ownerOf, type Bearer } from "../token.js";

const channelOf = (device: Bearer): BroadcastChannel => new BroadcastChannel(`messenger-release ${ownerOf(device)} ${device.deviceId}`);

export function requestRelease(device: Bearer): void {
  const channel = channelOf(device);
  channel.postMessage(null);
  channel.close();
}

/** Listens until the worker ends. */
export function onReleaseRequest(device: Bearer, release: () => void): void {
  channelOf(device).onmessage = release;
}
