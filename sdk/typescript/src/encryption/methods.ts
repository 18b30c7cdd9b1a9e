/** Makes an `Encryption` of whatever calls a device's methods by name: in this thread, or in a worker. */
import type { OpenDevice } from "./device.js";
import type { BackupState, FullEncryption, KeptMessage, KeyOffer, KeyRequest, QueuedMessage, SafetyNumber, StoreKind, Taken } from "./types.js";

export function encryptionOf(device: OpenDevice, isPersistent: boolean, store: StoreKind = isPersistent ? "file" : "memory"): FullEncryption {
  // Arguments and answers of both sides are those of the interface.
  const call = <T>(method: keyof FullEncryption, ...args: unknown[]): Promise<T> => device.call(method, args) as Promise<T>;
  const run = async (method: keyof FullEncryption, ...args: unknown[]): Promise<void> => {
    await device.call(method, args);
  };
  return {
    isPersistent,
    store,
    publish: () => run("publish"),
    publishIfGone: () => call<boolean>("publishIfGone"),
    historyChanged: () => run("historyChanged"),
    connected: () => run("connected"),
    take: (frame) => call<Taken>("take", frame),
    takeMessages: (messages) => call<Taken>("takeMessages", messages),
    recover: () => call<number | null>("recover"),
    fetchKeys: () => call<Taken>("fetchKeys"),
    pinMembers: (threadId, memberIds, direct) => run("pinMembers", threadId, memberIds, direct),
    async pinEncryption(threadId, reported) {
      if (reported === "e2e") await device.call("pinEncrypted", [threadId]);
      return reported === "e2e" || (await device.call("wasEncrypted", [threadId])) ? "e2e" : (reported ?? null);
    },
    signedMembers: (...args) => call("signedMembers", ...args),
    signNewGroup: (...args) => call("signNewGroup", ...args),
    signMembership: (...args) => run("signMembership", ...args),
    signInvite: (...args) => call("signInvite", ...args),
    signJoin: (code) => call("signJoin", code),
    groupStatus: (threadId) => call("groupStatus", threadId),
    continueGroup: (threadId) => call("continueGroup", threadId),
    queue: (threadId, text, options) => call<number>("queue", threadId, text, options?.replyTo ?? null, options?.files ?? null),
    waiting: () => call<QueuedMessage[]>("waiting"),
    deliver: (clientSeq, memberIds) => call<KeptMessage | null>("deliver", clientSeq, memberIds),
    giveUp: (clientSeq) => run("giveUp", clientSeq),
    edit: (threadId, messageId, text, memberIds, reason) =>
      call<KeptMessage | null>("edit", threadId, messageId, text, memberIds, reason ?? null),
    history: (threadId, count, beforeId) => call<KeptMessage[]>("history", threadId, count, beforeId ?? null),
    versions: (threadId, messageId) => call<KeptMessage[]>("versions", threadId, messageId),
    latest: () => call<KeptMessage[]>("latest"),
    search: (text, count, threadId) => call<KeptMessage[]>("search", text, count, threadId ?? null),
    readUpTo: (threadId, shownTo) => call<string | null>("readUpTo", threadId, shownTo),
    safetyNumber: (userId) => call<SafetyNumber>("safetyNumber", userId),
    keyWarnings: () => call("keyWarnings"),
    acceptKeys: (...args) => run("acceptKeys", ...args),
    setVerified: (...args) => run("setVerified", ...args),
    verifiedNumber: (userId) => call("verifiedNumber", userId),
    holdForVerified: (isOn) => run("holdForVerified", isOn),
    agreeToResend: (userId) => run("agreeToResend", userId ?? null),
    unverifiedDevices: () => call<string[]>("unverifiedDevices"),
    approveDevice: (deviceId) => run("approveDevice", deviceId),
    hasAccountKey: () => call<boolean>("hasAccountKey"),
    resetAccountKey: () => run("resetAccountKey"),
    recoveryKey: () => call<string | null>("recoveryKey"),
    backupState: () => call<BackupState>("backupState"),
    beginBackup: () => call<string>("beginBackup"),
    backUp: () => call<boolean>("backUp"),
    restoreBackup: (recoveryKey) => call<number>("restoreBackup", recoveryKey),
    resumeRestore: () => call<number | null>("resumeRestore"),
    endBackup: () => run("endBackup"),
    askForKey: () => run("askForKey"),
    asked: () => call<KeyRequest>("asked"),
    confirmLink: (accepted) => run("confirmLink", accepted),
    askingDevices: () => call<string[]>("askingDevices"),
    offerKey: (deviceId) => run("offerKey", deviceId),
    offered: () => call<KeyOffer>("offered"),
    isShown: async () => (await call<KeyOffer>("offered")).state === "shown",
    giveKey: (code) => call<boolean>("giveKey", code),
    close: () => device.close(),
  };
}
