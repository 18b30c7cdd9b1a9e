// Opens the end-to-end encryption of a device.

import { EncryptionError, type CallCluster, type DeviceNews, type FullEncryption } from "messenger-sdk";
import { openEncryption } from "messenger-sdk/encryption";

/** A tab that closes needs a moment to let go of the store. */
const IN_USE_MS = 10_000;
const PAUSE_MS = 100;

export async function openKeep(userId: string, deviceId: string, call: CallCluster, onNews: (news: DeviceNews) => void, isInMemory: boolean): Promise<FullEncryption> {
  const startWorker = (): Worker => new Worker(new URL("../../../../sdk/typescript/src/encryption/worker.ts", import.meta.url), { type: "module" });
  const until = Date.now() + IN_USE_MS;
  for (;;) {
    try {
      return await openEncryption({ userId, deviceId, call, onNews, startWorker, storage: isInMemory ? "memory" : "persistent" });
    } catch (error) {
      const isInUse = error instanceof EncryptionError && error.code === "in_use";
      if (!isInUse || Date.now() > until) throw error;
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
  }
}
