/** What a page and the worker that has a device's encryption say to each other. */
import type { ClusterAnswer, ClusterCall, DeviceNews, EncryptionFailure, StoreKind } from "./types.js";

export type ToWorker =
  /** With `mustExist`, a store that has disappeared is an error instead of a new device. */
  | {
      readonly type: "open";
      readonly userId: string;
      readonly deviceId: string;
      readonly tenant?: string | undefined;
      readonly isPersistent: boolean;
      readonly mustExist: boolean;
    }
  | { readonly type: "method"; readonly id: number; readonly method: string; readonly args: readonly unknown[] }
  | { readonly type: "answer"; readonly id: number; readonly answer: ClusterAnswer }
  | { readonly type: "no_answer"; readonly id: number; readonly message: string }
  | { readonly type: "close" };

export type FromWorker =
  | { readonly type: "opened"; readonly store: StoreKind }
  | { readonly type: "failed"; readonly failure: EncryptionFailure }
  /** The store has failed and is released. No call with an id above `started` has run. */
  | { readonly type: "broken"; readonly failure: EncryptionFailure; readonly started: number }
  | { readonly type: "result"; readonly id: number; readonly result: unknown }
  | { readonly type: "failure"; readonly id: number; readonly failure: EncryptionFailure }
  | { readonly type: "call"; readonly id: number; readonly call: ClusterCall }
  | { readonly type: "news"; readonly news: DeviceNews }
  | { readonly type: "closed" };
