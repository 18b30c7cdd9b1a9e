import { MessengerError, problemOf, type KeptMessage } from "../../index.js";
import { expect, test, vi } from "vitest";
import { engineOf } from "../../../test/support/engine.js";
import type { StoredThread } from "../storage/database.js";
import type { Pending } from "./pending.js";

/** An outbox whose deliveries go as `fate` says, and the texts that were sent. */
function outboxOf(fate: (text: string) => void, threads: Partial<StoredThread>[] = []): { outbox: Pending; sent: string[] } {
  const texts: string[] = [];
  const sent: string[] = [];
  const keep = {
    queue: (_thread: string, text: string) => Promise.resolve(texts.push(text) - 1),
    deliver: async (clientSeq: number) => {
      await Promise.resolve();
      const text = texts[clientSeq] as string;
      fate(text);
      return { text } as KeptMessage;
    },
  };
  const engine = engineOf({ encryption: { ...keep, giveUp: vi.fn(), close: vi.fn() } });
  for (const thread of threads as StoredThread[]) engine.threads.set(thread.id, thread);
  engine.recipients = () => Promise.resolve([]);
  engine.sent = ({ text }) => Promise.resolve(void sent.push(text));
  return { outbox: engine.pending, sent };
}

test("a message that can't go yet holds up its own conversation alone", async () => {
  let hasDevice = false;
  const { outbox, sent } = outboxOf((text) => {
    if (text === "to nobody" && !hasDevice) throw Object.assign(new Error("nobody has a device"), { retryable: true });
  });
  await outbox.add("new", "to nobody", null);
  await outbox.add("new", "after it", null);
  await outbox.add("old", "one", null);
  await outbox.add("old", "two", null);
  await vi.waitFor(() => expect(sent).toEqual(["one", "two"]));

  hasDevice = true;
  outbox.run();
  await vi.waitFor(() => expect(sent).toEqual(["one", "two", "to nobody", "after it"]));
});

test("a message that will be retried says why it waits, unless the connection is lost", async () => {
  let code = "changing";
  const { outbox } = outboxOf(() => {
    throw new MessengerError("not now", { code, retryable: true });
  });
  await outbox.add("t", "later", null);
  await vi.waitFor(() => expect(outbox.of("t")).toMatchObject([{ outgoing: "waiting", error: "changing" }]));
  code = "unreachable";
  outbox.run();
  await vi.waitFor(() => expect(outbox.of("t")).toMatchObject([{ outgoing: "waiting", error: null }]));
});

test("a rejected message has the server's reason", async () => {
  const problems: Record<string, object> = {
    secret: { code: "forbidden", detail: "It contains a password." },
    "/deploy": { code: "invalid_request", errors: [{ field: "content", message: "use /deploy@a or /deploy@b" }] },
    late: { code: "not_a_member", detail: "not translated" },
  };
  const { outbox } = outboxOf((text) => {
    throw problemOf(403, JSON.stringify(problems[text]));
  });
  for (const text of Object.keys(problems)) await outbox.add("t", text, null);
  await vi.waitFor(() => expect(outbox.of("t").map(({ outgoing }) => outgoing)).toEqual(["failed", "failed", "failed"]));
  expect(outbox.of("t").map(({ reason }) => reason)).toEqual(["It contains a password.", "use /deploy@a or /deploy@b", undefined]);
});

const GROUPS = [
  { id: "old", created: 1, continuedIn: "next" },
  { id: "next", created: 2, continues: "old" },
  { id: "unconfirmed", created: 3, metadata: { continues: "next" } },
];

test.each(["sent", "rejected", "discarded"])("messages of a continued group wait until the old group's message is %s", async (fate) => {
  let error: MessengerError | undefined = new MessengerError("not now", { code: "unreachable", retryable: true });
  const { outbox, sent } = outboxOf((text) => {
    if (text === "1" && error) throw error;
  }, GROUPS);
  await outbox.add("old", "1", null);
  await outbox.add("unconfirmed", "2", null);
  await outbox.add("unrelated", "other", null);
  await vi.waitFor(() => expect(sent).toContain("other"));
  expect([sent, outbox.of("unconfirmed")]).toMatchObject([["other"], [{ outgoing: "waiting", error: null }]]);

  if (fate === "discarded") await outbox.discard("old", outbox.of("old")[0]?.id ?? "");
  else error = fate === "sent" ? undefined : new MessengerError("no", { code: "forbidden" });
  outbox.run();
  await vi.waitFor(() => expect(sent).toEqual(fate === "sent" ? ["other", "1", "2"] : ["other", "2"]));
});

test("a group's messages do not wait for a later group, or for one that is not older", async () => {
  const cycle = [GROUPS, { id: "a", metadata: { continues: "b" } }, { id: "b", metadata: { continues: "a" } }].flat();
  const { outbox, sent } = outboxOf((text) => {
    if (text === "stuck") throw new MessengerError("not now", { code: "unreachable", retryable: true });
  }, cycle);
  for (const thread of ["next", "a"]) await outbox.add(thread, "stuck", null);
  for (const thread of ["old", "b"]) await outbox.add(thread, thread, null);
  await vi.waitFor(() => expect(sent).toEqual(["old", "b"]));
});
