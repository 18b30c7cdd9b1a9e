// Waits for a suspended tab to release the key store, while this tab's engine runs without encryption. Loaded on demand.

import { Backoff, Pauses } from "../../backoff.js";
import { onPageActive } from "../../core.js";
import type { Engine } from "../engine.js";
import { failureOf } from "../failure.js";
import type { StartOptions } from "../start.js";

export async function restartWhenFree(engine: Engine, { identity: { userId, deviceId }, openEncryption }: StartOptions): Promise<void> {
  const backoff = new Backoff({ first: 1_000, ceiling: 10_000 });
  const pauses = new Pauses();
  // The user probably returns from closing the other tab.
  const unlisten = onPageActive(() => pauses.wake());
  const isInUse = async (): Promise<boolean> => {
    try {
      await (
        await openEncryption?.({ userId, deviceId, mustExist: true, call: () => Promise.reject(new Error("not connected")) })
      )?.close();
      return false;
    } catch (error) {
      return failureOf(error).code === "in_use";
    }
  };
  do await pauses.wait(backoff.next());
  while (!engine.isClosed && (await isInUse()));
  unlisten?.();
  engine.push({ t: "restart" });
}
