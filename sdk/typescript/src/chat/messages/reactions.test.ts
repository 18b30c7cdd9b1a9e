import { expect, test, vi } from "vitest";
import { engineOf, inMemory } from "../../../test/support/engine.js";
import { MessengerError } from "../../index.js";
import { handlersOf } from "../tabs/handlers.js";
import { threadOf } from "../threads/threads.js";
import { takeFetched } from "./fetched.js";

const TIME = "2026-01-01T00:00:00.000Z";
const target = { thread: "t", id: "1".padStart(26, "0") };
const THREAD = { id: "t", encryption: "server", type: "GROUP", participants: [], last_seq: 0, me: { muted_until: null } };
const MESSAGE = { id: target.id, thread_id: "t", created_at: TIME, content: "Hi", ciphertext: null, attachments: [], reactions: [] };

/** Starts a device that has one message. Its server fails with `server.error`, unless that is empty. */
async function start(error: string, databases = inMemory()) {
  const server = { error, accepted: [] as string[] };
  const respond = (change: string) =>
    server.error
      ? Promise.reject(new MessengerError("failed", { code: server.error, retryable: server.error === "unreachable" }))
      : Promise.resolve(server.accepted.push(change));
  const api = {
    get: () => Promise.resolve({ users: [] }),
    post: (_: string, { body }: { body: { emoji: string } }) => respond(`+${body.emoji}`),
    delete: (_: string, { path }: { path: { emoji: string } }) => respond(`-${path.emoji}`),
  };
  const engine = engineOf({ api, databases });
  await engine.load(await engine.database.known());
  if (!engine.threads.has("t")) {
    engine.set(threadOf(THREAD as never, undefined));
    await takeFetched(engine, "t", [MESSAGE as never]);
  }
  const calls = handlersOf(engine);
  const react = async (emoji: string, on = true) => calls.react({ ...target, emoji, on });
  const shown = async () => {
    const message = await calls.message(target);
    return { emoji: message?.reactions.map(({ emoji }) => emoji), unsent: message?.unsentReactions?.map(({ error }) => error) };
  };
  return { engine, server, calls, react, shown, databases };
}

test("reactions wait across a restart, and the latest change of each is sent in order", async () => {
  const first = await start("unreachable");
  await Promise.all([first.react("👍"), first.react("🎉"), first.react("👀"), first.react("👍", false)]);
  expect(await first.shown()).toEqual({ emoji: ["🎉", "👀"], unsent: [null, null, null] });
  await first.engine.close();

  const { server, shown } = await start("", first.databases);
  await vi.waitFor(async () => expect(await shown()).toEqual({ emoji: ["🎉", "👀"] }));
  expect(server.accepted).toEqual(["+🎉", "+👀", "-👍"]);
});

test("a reaction that is rejected after waiting stays failed until the user retries or discards it", async () => {
  const first = await start("unreachable");
  await Promise.all([first.react("👍"), first.react("🎉")]);
  first.server.error = "forbidden";
  first.engine.core.wake();
  await vi.waitFor(async () => expect(await first.shown()).toEqual({ emoji: [], unsent: ["forbidden", "forbidden"] }));
  await first.engine.close();

  const { server, calls, react, shown } = await start("", first.databases);
  await react("🎉");
  expect(await shown()).toEqual({ emoji: ["🎉"], unsent: ["forbidden"] });
  await calls.discard({ ...target, emoji: "👍" });
  expect([await shown(), server.accepted]).toEqual([{ emoji: ["🎉"] }, ["+🎉"]]);
});

test("a rejection of the first attempt is returned to the caller", async () => {
  const { react, shown } = await start("too_many_reactions");
  await expect(react("👍")).rejects.toMatchObject({ code: "too_many_reactions" });
  expect(await shown()).toEqual({ emoji: [] });
});

test("a full queue rejects new reactions, but accepts a change of a waiting one", async () => {
  const { engine, react } = await start("unreachable");
  engine.setConnection("offline");
  for (let index = 0; index < 200; index++) await react(`:e${index}:`);
  await expect(react("👍")).rejects.toMatchObject({ code: "full" });
  await react(":e7:", false);
});

test("a sign-out reports the reactions that are waiting", async () => {
  const { engine, calls, react } = await start("unreachable");
  await Promise.all([react("👍"), react("🎉")]);
  expect(await calls.prepareSignOut({ send: false })).toMatchObject({ messages: 0, reactions: 2 });
  await engine.close();
});
