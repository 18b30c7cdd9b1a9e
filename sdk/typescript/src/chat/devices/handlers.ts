// Handles the calls that verify devices and keys, and that move message history between devices. Loaded on demand.

import type { Engine } from "../engine.js";
import type { Handlers } from "../tabs/calls.js";
import type { DeviceCall } from "../tabs/handlers.js";
import { backupOf } from "./backup.js";

export function deviceHandlers(engine: Engine): Pick<Handlers, DeviceCall> {
  const { encryption, ownDevices } = engine.requireEncryption();
  const backup = backupOf(engine);
  return {
    async approveDevice({ device: other }) {
      await encryption.approveDevice(other);
      ownDevices.check();
      engine.core.upkeep?.recover();
      return null;
    },
    hasAccountKey: () => encryption.hasAccountKey(),
    async resetAccountKey() {
      // If the reset is interrupted, the next check of the keys completes it.
      engine.checkedKeys = undefined;
      await encryption.resetAccountKey();
      ownDevices.check();
      return null;
    },
    async safety({ user: other }) {
      const { digits = null, unsigned = 0 } = await encryption.safetyNumber(other);
      // The mark is kept when the number differs, because the number returns once an unsigned device is linked or removed.
      const marked = await encryption.verifiedNumber(other);
      return { number: digits, verified: marked !== null && marked === digits, changed: marked !== null && marked !== digits, unsigned };
    },
    async verified({ user: other, number }) {
      await encryption.setVerified(other, number);
      await engine.keys?.decided();
      return null;
    },

    async sendAgain({ user: other }) {
      await encryption.agreeToResend(other);
      engine.core.upkeep?.recover();
      return null;
    },
    dismissKeys: async ({ user: other, ids }) => (await engine.keys?.dismiss(other, ids), null),
    backup: () => backup.info(),
    beginBackup: ({ remind = false }) => backup.begin(remind),
    keySaved: async () => (await backup.keySaved(), null),
    async startOver() {
      await backup.startOver();
      // A dialog that closes now must see the new offer, or it would decline it.
      engine.flush();
      ownDevices.check();
      return null;
    },
    endBackup: async () => (await backup.end(), null),
    async restore({ key, remind = false }) {
      const messages = await backup.restore(key, remind);
      await engine.restored();
      return messages;
    },
    decline: async () => (await backup.decline(), null),
    askForMessages: async ({ receipt = false }) => (await backup.ask(receipt), null),
    cancelLink: async () => (await backup.cancel(), null),
    async asked() {
      const request = await backup.asked();
      if (request.state === "restored") await engine.restored();
      return request;
    },
    confirmLink: async ({ code, accepted }) => (await backup.confirm(code, accepted), null),
    asking: () => backup.look(),
    offerMessages: async ({ device: other, receipt = false }) => (await backup.linkOffer.start(other, receipt), null),
    isShown: () => backup.linkOffer.isShown(),
    giveMessages: ({ code }) => backup.give(code),
  };
}
