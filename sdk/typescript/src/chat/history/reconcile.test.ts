// A device keeps and marks the messages that the server has lost, and otherwise agrees with a new device.

import { afterEach, beforeAll, beforeEach, describe, expect, test, vi } from "vitest";
import { AccountModel } from "../../../test/support/account-model.js";
import { Device, settle } from "../../../test/support/model-device.js";
import { MessengerError } from "../../index.js";
import { messagingHandlers } from "../messages/messaging.js";

// Fake timers do not wait for a module that is loaded on demand.
beforeAll(async () => {
  await Promise.all([
    import("./expiry.js"),
    import("./reconcile.js"),
    import("./reset.js"),
    import("../threads/followed-list.js"),
    import("../threads/unlisted.js"),
  ]);
});
beforeEach(() => void vi.useFakeTimers({ now: Date.parse("2026-06-01T00:00:00Z") }));
afterEach(() => void vi.useRealTimers());

const isPage = (path: string) => path.endsWith("/messages");

/** Returns a device that has stored two threads, and the function that restores the server to that state. */
async function synced(count = 3) {
  const model = new AccountModel("me");
  const [thread, quiet] = [model.create(), model.create()];
  for (let sent = 0; sent < count; sent++) thread.send("ben");
  quiet.send("ben");
  const device = await new Device(model).start();
  await device.wake();
  const lostIds = async (id = thread.id) => (await device.messages(id)).filter(({ lost }) => lost).map((message) => message.id);
  return { model, thread, device, lostIds, restore: model.copy() };
}

describe.each([true, false])("with a known branch point: %s", (isKnown) => {
  const reload = (device: Device, at: number) => device.reload(isKnown ? at : null);

  test("lost messages are marked, and new ones with the same numbers arrive", async () => {
    const { thread, device, lostIds, restore } = await synced();
    const lost = [thread.send("ben"), thread.send("me"), thread.send("ben")].map(({ id }) => id);
    thread.readUpTo(lost[2]!);
    await device.wake();
    await reload(device, restore());
    const added = thread.send("ben");
    device.changes.length = 0;
    await device.wake();

    const marked = device.changes.flatMap((change) => (change.t === "message" && change.message.lost ? change.message.id : []));
    expect(marked).toEqual(lost);
    await device.expectCurrent();
    await device.restart(true);
    expect(await lostIds()).toEqual(lost);
    const messages = await device.messages(thread.id);
    expect(messages.map(({ seq }) => seq)).toEqual([2, 3, 4, 5, 6, 7, 5]);
    expect(messages.at(-1)!.id).toBe(added.id);
  });

  test("the comparison requests only the lost range, and resumes after a crash", async () => {
    const { thread, device, lostIds, restore } = await synced(450);
    const lost = Array.from({ length: 250 }, () => thread.send("ben").id);
    await device.wake();
    await reload(device, restore());
    await device.restart(true);
    let pages = 0;
    device.beforeResponse = (path) => isPage(path) && ++pages > 1 && Promise.reject(new MessengerError("", { code: "unavailable" }));
    await device.wake();
    expect(lost.filter((id) => device.engine.lost.has(id))).toEqual(lost.slice(150));

    await device.restart(true);
    device.beforeResponse = () => undefined;
    expect((await device.wake()).filter(isPage)).toEqual(Array(isKnown ? 2 : 3).fill(`/v1/threads/${thread.id}/messages`));
    expect((await device.wake()).filter(isPage)).toEqual([]);
    expect(await lostIds()).toEqual(lost);
  });

  test("a lost edit is undone, but a deleted message stays deleted", async () => {
    const { thread, device, lostIds, restore } = await synced();
    const [first, , third] = await device.texts(thread.id);
    thread.edit(thread.messages[0]!);
    thread.remove(thread.messages[1]!);
    const reaction = { t: "reaction", thread_id: thread.id, id: thread.messages[2]!.id, op: "added", emoji: "👍", by: "ben" };
    await device.wake();
    await device.take([reaction]);
    expect(await device.messages(thread.id)).toMatchObject([
      { edited: expect.any(Number) as number },
      {},
      { reactions: [{ emoji: "👍" }] },
    ]);
    await reload(device, restore());
    await device.restart(true);
    await device.wake();
    expect(await device.messages(thread.id)).toMatchObject([
      { text: first, edited: null },
      { text: "", content: "deleted" },
      { text: third, reactions: [] },
    ]);
    expect(await lostIds()).toEqual([]);
  });

  test("a lost thread keeps its messages", async () => {
    const { model, device, lostIds, restore } = await synced();
    const created = model.create();
    const { id } = created.send("ben");
    await device.wake();
    await reload(device, restore());
    await device.wake();
    expect(
      model.threads
        .concat(created)
        .map(({ id }) => device.engine.thread(id))
        .map(({ left, unread }) => [left, unread]),
    ).toEqual([
      [false, 3],
      [false, 1],
      [true, 0],
    ]);
    expect(device.engine.thread(created.id).last).toMatchObject({ id, lost: true });
    expect(await lostIds(created.id)).toEqual([id]);
  });

  test("erased messages and those of a blocked user are not lost", async () => {
    const { model, thread, device, lostIds } = await synced();
    const [erased, blocked] = [thread.send("ben"), thread.send("eve")];
    await device.wake();
    await device.engine.setBlocks((model.blocks = ["eve"]));
    erased.deleted = true;
    thread.messages.pop();
    await reload(device, erased.at);
    await device.wake();
    expect((await device.messages(thread.id)).slice(-2)).toMatchObject([{ content: "deleted" }, { id: blocked.id }]);
    expect(await lostIds()).toEqual([]);
  });
});

test("a message that a second restore brings back is no longer lost", async () => {
  const { model, thread, device, lostIds, restore } = await synced();
  const { id } = thread.send("ben");
  await device.wake();
  const restoreLater = model.copy();
  await device.reload(restore());
  await device.wake();
  expect(await lostIds()).toEqual([id]);
  await device.reload(restoreLater());
  await device.wake();
  expect(await lostIds()).toEqual([]);
  await device.restart();
  expect(await lostIds()).toEqual([]);
});

test("a lost message is not sent as a read marker or as a deletion, even before the comparison", async () => {
  const { thread, device, restore } = await synced();
  const lost = thread.send("ben");
  await device.wake();
  await device.reload(restore());
  await device.engine.reading.read(thread.id, lost.id);
  await settle();
  expect(device.posted).toEqual([]);
  await device.wake();
  await messagingHandlers(device.engine).deleteForMe({ thread: thread.id, ids: [lost.id] });
  expect(device.posted).toEqual([{ up_to_msg_id: thread.messages[2]!.id }]);
  expect((await device.messages(thread.id)).at(-1)).toMatchObject({ id: lost.id, hidden: true });
});

test("a group's changes are applied and noted if their numbers are used again", async () => {
  const { thread, device, restore } = await synced();
  thread.rename("First lost");
  thread.rename("Second lost");
  await device.wake();
  await device.reload(restore());
  thread.rename("New");
  await device.take(device.model.replay());
  const { title, notes } = device.engine.thread(thread.id);
  expect([title, notes.map((note) => note.title)]).toEqual(["New", ["First lost", "Second lost", "New"]]);
});

describe("the server cannot erase a lost message, so the device does", () => {
  const HOUR = 3_600_000;

  /** Returns a device that has received a message, which a restore then removes from the server. */
  async function withLost(lifetime?: number) {
    const { thread, device, restore } = await synced();
    const { id } = thread.send("ben");
    const expiry = lifetime && { expires_at: new Date(Date.now() + lifetime).toISOString() };
    await device.wake(device.model.replay().map((frame) => ({ ...frame, ...expiry })));
    await device.reload(restore());
    const stored = () => device.engine.contents.message(thread.id, id);
    const setMaxAge = (seconds: number | null) => {
      const { seq } = device.engine.thread(thread.id);
      const frame = { t: "thread", op: "updated", thread_id: thread.id, seq: seq + 1, by: "ben", at: new Date().toISOString() };
      return device.take([{ ...frame, max_age_seconds: seconds }]);
    };
    return { thread, device, id, stored, setMaxAge };
  }

  test.each([false, true])("at its expiry time; after a restart without a connection: %s", async (isRestarted) => {
    const { device, id, stored } = await withLost(3 * HOUR);
    await device.wake();
    if (isRestarted) await device.restart(true);
    await settle(3 * HOUR - 10_000);
    expect(await stored()).toMatchObject({ kind: "plain" });
    device.changes.length = 0;
    await settle(10_000);
    expect(await stored()).toMatchObject({ kind: "expired", text: "" });
    expect(device.changes).toContainEqual({ t: "message", message: expect.objectContaining({ id, content: "expired" }) as object });
  });

  test("if it expired before the comparison", async () => {
    const { device, stored } = await withLost(HOUR);
    await settle(2 * HOUR);
    await device.wake();
    expect(await stored()).toMatchObject({ kind: "expired", text: "" });
  });

  test("at the thread's current maximum age", async () => {
    const { thread, device, stored, setMaxAge } = await withLost();
    await device.wake();
    await setMaxAge(3600);
    await setMaxAge(null);
    await settle(2 * HOUR);
    expect(await stored()).toMatchObject({ kind: "plain" });
    await setMaxAge(3600);
    await settle();
    expect(await stored()).toMatchObject({ kind: "expired", text: "" });
    // The server erases the others, unless a legal hold applies.
    expect((await device.engine.contents.history(thread.id, 10)).map(({ kind }) => kind)).toEqual(["plain", "plain", "plain", "expired"]);
  });
});
