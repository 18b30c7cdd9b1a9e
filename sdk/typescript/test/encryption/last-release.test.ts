/** The current SDK opens what released SDKs wrote, and works together with that of the last release. */
import assert from "node:assert/strict";
import { Groups, Invites } from "messenger-sdk/team";
import { TestDevice, unique, usersOf } from "../support/devices.js";
import { LAST_RELEASE } from "../support/last-release.js";
import { test } from "../support/test.js";

const RELEASES = ["0.4.0", "0.5.0"] as const;
const PAIRS = [
  [LAST_RELEASE, "current"],
  ["current", LAST_RELEASE],
] as const;

/** Checks that each device reads an edited message from each one, without a warning. */
async function talk(id: string, ...devices: TestDevice[]): Promise<void> {
  for (const sender of devices) {
    const text = unique("edited");
    await sender.messenger.thread(id).edit((await sender.send(id, "original")).id, text);
    for (const reader of devices) {
      assert.equal((await reader.sync(id)).at(-1), text, `${reader.userId} reads ${sender.userId}`);
      if (reader.userId !== sender.userId) assert.deepEqual(reader.warnings(sender), []);
    }
  }
}

async function assertVerified(id: string, ...devices: TestDevice[]): Promise<void> {
  for (const device of devices) {
    const { signed, unverified, unverifiedAdmins } = await device.messenger.membership(id);
    assert.deepEqual({ signed, unverified, unverifiedAdmins }, { signed: true, unverified: [], unverifiedAdmins: [] }, device.userId);
  }
}

for (const release of RELEASES) {
  void test(`a store, a backup and a signed group of ${release} open whole, with a member whose link has expired`, async (context) => {
    const [ann, ben, cleo] = await usersOf(release, context, "ann", "ben", "cleo");
    const [direct, group] = [await ann.direct(ben), await ann.group(ben)];
    const { code } = await new Invites(ann.messenger.api).create(group, { expires_in_seconds: 60 });
    await new Invites(cleo.messenger.api).accept(code);
    await talk(direct, ann, ben);
    await talk(group, ann, ben, cleo);
    const historyOf = async (device: TestDevice): Promise<string[][]> => [await device.rows(direct), await device.rows(group)];
    const [history, key, number] = [await historyOf(ben), await ben.backUp(), await ann.encryption.safetyNumber(ben.userId)];

    // The devices' clock passes the link's expiry.
    const now = Date.now.bind(Date);
    context.mock.method(Date, "now", () => now() + 86_400_000);
    const laptop = await ben.restored(key);
    assert.deepEqual(await historyOf(laptop), history);
    for (const device of [ann, ben, cleo]) await device.upgrade();
    assert.deepEqual([await historyOf(ben), await ben.encryption.recoveryKey()], [history, key]);
    assert.equal((await ann.encryption.safetyNumber(ben.userId)).digits, number.digits);
    // The upgraded members do not need the admin. A device that first reads the log now needs the admin's confirmation of the join.
    await assertVerified(group, ben, cleo, ann, laptop);
    await talk(direct, ann, ben, laptop);
    await talk(group, ann, ben, cleo, laptop);
  });
}

for (const [first, second] of PAIRS) {
  void test(`${first} and ${second} clients talk, and accept the changes that the other signs`, async (context) => {
    const [ann, cleo] = await usersOf(first, context, "ann", "cleo");
    const [ben, dan] = await usersOf(second, context, "ben", "dan");
    for (const device of [ann, ben]) await device.backUp();
    await talk(await ann.direct(ben), ann, ben);

    const group = await ann.group(ben);
    await new Groups(ann.messenger.api).setRole(group, ben.userId, "admin");
    await ben.add(group, cleo);
    const { code } = await new Invites(ann.messenger.api).create(group, { expires_in_seconds: 600 });
    await new Invites(dan.messenger.api).accept(code);
    await assertVerified(group, ann, ben, cleo, dan);
    await talk(group, ann, ben, cleo, dan);

    // The last admin leaves, and the successor adds a removed member again.
    await ben.remove(group, ann);
    await ben.remove(group, ben);
    await cleo.add(group, ann);
    await assertVerified(group, ann, cleo, dan);
    await talk(group, ann, cleo, dan);
  });

  void test(`a ${first} device links a ${second} one, and another restores its backup`, async (context) => {
    const [ann, ben] = await usersOf(first, context, "ann", "ben");
    const group = await ben.group(ann);
    await talk(group, ann, ben);
    const [restored, linked] = [await ben.restored(await ben.backUp(), second), await ben.another(second)];
    await ben.answerLink(linked);
    await linked.encryption.asked();
    await linked.encryption.confirmLink(true);
    assert.equal((await linked.encryption.asked()).state, "restored");
    for (const device of [ben, restored, linked]) {
      assert.deepEqual(await device.texts(group), await ann.texts(group));
      assert.deepEqual([await device.encryption.hasAccountKey(), await device.encryption.unverifiedDevices()], [true, []]);
    }
    await talk(group, ann, ben, restored, linked);
  });
}

for (const version of [...RELEASES, "current"] as const) {
  void test(`a ${LAST_RELEASE} sender reaches the backup device without a warning (backup created by ${version})`, async (context) => {
    const ann = await TestDevice.user(context, "ann", LAST_RELEASE);
    let ben = await TestDevice.user(context, "ben", version);
    const threads = [await ann.direct(ben), await ann.group(ben)];
    for (const id of threads) await talk(id, ann, ben);
    const key = await ben.backUp();
    if (version !== "current") await ben.upgrade();
    // The second round writes to the backup device that the first restore has replaced.
    for (const text of ["first absence", "second absence"]) {
      for (const id of threads) await ann.messenger.thread(id).edit((await ann.send(id, "original")).id, text);
      ben = await ben.restored(key);
      for (const id of threads) assert.deepEqual(await ben.rows(id), await ann.texts(id));
    }
    assert.deepEqual(ann.warnings(ben), []);
  });
}
