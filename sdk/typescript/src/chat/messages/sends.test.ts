import type { QueuedMessage } from "../../index.js";
import { expect, test } from "vitest";
import { Database } from "../storage/database.js";
import { Sends } from "./sends.js";
import { inMemory } from "../../../test/support/engine.js";
import type { Contents } from "../../messages/contents.js";

test.each(["before queueing", "after queueing", "after delivery"])("a repeated call sends once if the first engine stopped %s", async (moment) => {
  const database = new Database(inMemory(), "test");
  const messages: QueuedMessage[] = [];
  const isSent = moment === "after delivery";
  const keep = {
    waiting: () => Promise.resolve(isSent ? [] : messages),
    history: () => Promise.resolve(isSent ? messages.map((message) => ({ ...message, senderDeviceId: "d" })) : []),
  } as unknown as Contents;
  const queue = (): Promise<number> => {
    const clientSeq = Date.now() * 1000 + messages.length;
    messages.push({ clientSeq, threadId: "t", text: "ok" });
    return Promise.resolve(clientSeq);
  };
  // An earlier message with the same text must not be mistaken for the interrupted one.
  const [earlier, interrupted] = [{ key: "a", thread: "t", text: "ok" }, { key: "b", thread: "t", text: "ok" }];
  const first = new Sends(database, keep, "d");
  await first.once(earlier, queue);
  await new Promise<void>((stopped) => {
    void first.once(interrupted, () => {
      if (moment !== "before queueing") void queue();
      stopped();
      return new Promise(() => undefined);
    });
  });

  const second = new Sends(database, keep, "d");
  await Promise.all([earlier, interrupted, interrupted].map((message) => second.once(message, queue)));
  expect(messages).toHaveLength(2);
});
