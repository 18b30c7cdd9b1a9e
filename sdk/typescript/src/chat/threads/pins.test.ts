// A thread's pins, when the server and this device hide some of its messages from the user.

import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { AccountModel } from "../../../test/support/account-model.js";
import { Device } from "../../../test/support/model-device.js";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Returns a device with one message, and a function that delivers a frame of its thread. */
async function synced(): Promise<{ device: Device; thread: string; id: string; take: (frame: object) => Promise<void> }> {
  const model = new AccountModel("me");
  const thread = model.create("GROUP");
  thread.send("ben");
  const device = await new Device(model).start();
  await device.wake();
  const take = (frame: object): Promise<void> =>
    device.take([{ t: "thread", thread_id: thread.id, seq: 10, by: "ben", at: new Date().toISOString(), ...frame }]);
  return { device, thread: thread.id, id: thread.messages[0]!.id, take };
}

test("a pin is displayed by its frame", async () => {
  const { device, thread, id, take } = await synced();
  await take({ op: "pinned", message_id: id });
  expect(device.engine.thread(thread).pins).toEqual([id]);
});

test("a message that the user has deleted for themselves is not displayed as pinned", async () => {
  const { device, thread, id, take } = await synced();
  await device.engine.hidden.add([id]);
  await take({ op: "pinned", message_id: id });
  expect(device.engine.thread(thread).pins).toEqual([]);
});

test("the late frame of a pin does not survive the clearing of the history", async () => {
  const { device, thread, id, take } = await synced();
  device.engine.set({ ...device.engine.thread(thread), cleared: 10, erasedSeq: 10 });
  await take({ op: "pinned", message_id: id });
  expect(device.engine.thread(thread).pins).toEqual([]);
});

test("a user who is added again reloads the conversation, whose pins may have changed in the meantime", async () => {
  const { device, thread, take } = await synced();
  await take({ op: "participant_removed", user_id: "me" });
  device.changes.length = 0;
  await take({ op: "participant_added", seq: 12, participant: { user_id: "me", role: "member", joined_at: new Date().toISOString() } });
  device.engine.flush();
  expect(device.changes).toContainEqual({ t: "imported", thread });
});
