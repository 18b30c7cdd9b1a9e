/**
 * Owns: opening a device's store again after it has failed, and which interrupted calls are repeated.
 * Must not know: workers, or where the store is.
 * Invariants: a call is repeated at most once, and only if a second run cannot change its outcome.
 *
 * A browser can invalidate an open file, for example while a tab is suspended. After one failed read or write, the database rejects every
 * call until it is opened again. It then has the state of its last commit, as after a crash.
 */
import type { OpenDevice } from "./device.js";
import { EncryptionError, type EncryptionFailure, type FullEncryption } from "./types.js";

/** The failure of a call whose device cannot be used any more. The device has released its store. */
export class DeviceFailed extends EncryptionError {
  /** Whether the call may have had an effect. */
  readonly hasStarted: boolean;

  constructor(failure: EncryptionFailure, hasStarted: boolean) {
    super(failure);
    this.hasStarted = hasStarted;
  }
}

/** A second run would create a second message, version or key, or needs state that only the failed device had. */
const UNREPEATABLE: ReadonlySet<string> = new Set<keyof FullEncryption>([
  "queue", "edit", "resetAccountKey", "beginBackup", "askForKey", "confirmLink", "offerKey", "giveKey",
]);

/** Returns a device that replaces `first` with the result of `reopen` when it has failed. If `reopen` fails, the next call tries again. */
export function reopening(first: OpenDevice, reopen: () => Promise<OpenDevice>): OpenDevice {
  let current: Promise<OpenDevice> | undefined = Promise.resolve(first);
  let isClosed = false;
  let holds = false;
  /** The store does not keep `holdForVerified`, and a device without it would send the held messages. */
  const replace = async (): Promise<OpenDevice> => {
    const device = await reopen();
    try {
      if (holds) await device.call("holdForVerified", [true]);
      return device;
    } catch (error) {
      await device.close();
      throw error;
    }
  };
  const call = async (method: string, args: readonly unknown[], isRepeat = false): Promise<unknown> => {
    if (isClosed) throw new EncryptionError({ code: "closed", message: "the encryption module is closed", retryable: false });
    if (method === "holdForVerified") holds = args[0] === true;
    const used = (current ??= replace());
    let device: OpenDevice | undefined;
    try {
      device = await used;
      return await device.call(method, args);
    } catch (error) {
      const hasFailed = error instanceof DeviceFailed;
      if ((hasFailed || !device) && current === used) current = undefined;
      if (!hasFailed || isRepeat || (error.hasStarted && UNREPEATABLE.has(method))) throw error;
      return call(method, args, true);
    }
  };
  return {
    call,
    async close() {
      isClosed = true;
      await current?.then((device) => device.close(), () => undefined);
    },
  };
}
