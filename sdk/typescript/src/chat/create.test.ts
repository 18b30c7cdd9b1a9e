// Sign-out and storage, with a real engine whose socket never opens.

import { expect, onTestFinished, test, vi } from "vitest";
import { EncryptionError } from "../encryption/types.js";
import { memoryStorage } from "../storage/memory.js";
import { createChat, type ChatOptions } from "./create.js";
import { identify } from "./identity.js";

vi.mock("#websocket", () => ({ openSocket: () => ({}) }));

const jwt = (sub: string, claims = {}) => `e30.${Buffer.from(JSON.stringify({ sub, did: "d", ...claims })).toString("base64url")}.x`;

function chatWith(options: Partial<ChatOptions>) {
  const chat = createChat({ server: "http://127.0.0.1", ...options });
  onTestFinished(() => chat.close());
  chat.open();
  return chat;
}

test("sign-out deletes the data of the chat's user, even if the token function now serves another one", async () => {
  const storage = memoryStorage();
  const keys = ["ann", "ben"].map((user) => `messenger.chat:${user}:d:cache/values/blocks`);
  await storage.write(keys.map((key) => [key, '["eve"]']));
  const chat = chatWith({ storage, token: vi.fn(() => jwt("ben")).mockReturnValueOnce(jwt("ann")) });
  expect((await chat.call("snapshot", {})).blocks).toEqual(["eve"]);
  await chat.close();
  await chat.signOut();
  expect((await storage.entries("messenger.")).map(([key]) => key)).toEqual([keys[1]]);
});

test("users with the same id in different tenants have separate stores", async () => {
  const storage = memoryStorage();
  await storage.write([
    ["messenger.chat:ann:d:cache/values/blocks", '["outside"]'],
    ["messenger.chat:north:ann:d:cache/values/blocks", '["north"]'],
  ]);
  const blocks = [];
  for (const messenger_tenant of [undefined, "north", "south"]) {
    const chat = chatWith({ storage, token: () => jwt("ann", { messenger_tenant }) });
    blocks.push((await chat.call("snapshot", {})).blocks);
    await chat.close();
  }
  expect(blocks).toEqual([["outside"], ["north"], []]);
});

test.each([
  ["north", "south"],
  ["north", undefined],
  [undefined, "south"],
])("a chat of the tenant %s rejects a token of the tenant %s", async (tenant, messenger_tenant) => {
  const { tokens } = await identify(() => jwt("ann", { messenger_tenant }), "d", "ann", tenant);
  await expect(tokens.token()).rejects.toMatchObject({ code: "signed_out" });
});

test("sign-out keeps an unsent message unless it is forced, whether the chat is open or closed", async () => {
  const storage = memoryStorage();
  const thread = { id: "t", readable: true, members: [], draft: "" };
  const queued = { clientSeq: 2 ** 52 + 1, threadId: "t", text: "unsent", key: "k" };
  await storage.write([
    ["messenger.chat:ann:d:cache/threads/t", JSON.stringify(thread)],
    [`messenger.chat:ann:d:cache.readable/values/readable_outbox/${queued.clientSeq}`, JSON.stringify(JSON.stringify(queued))],
  ]);
  const chat = chatWith({ storage, token: () => jwt("ann") });
  const rejection = { code: "unsent_messages", message: expect.stringContaining("(1)") as string };
  await expect(chat.signOut()).rejects.toMatchObject(rejection);
  await chat.close();
  await expect(chat.signOut()).rejects.toMatchObject(rejection);
  await chat.signOut({ force: true });
  expect(await storage.entries("messenger.")).toEqual([]);
});

test("a chat whose key store cannot be opened still reports its stored key warnings", async () => {
  const storage = memoryStorage();
  const notice = { kind: "new_device", user: "ben", device: "laptop", at: 1 };
  await storage.write([["messenger.chat:ann:d:cache/values/key_news", JSON.stringify([notice])]]);
  const damaged = new EncryptionError({ code: "store", message: "damaged", retryable: false, inStore: true });
  const encryption = () => Promise.resolve({ openEncryption: () => Promise.reject(damaged) });
  const snapshot = await chatWith({ storage, token: () => jwt("ann"), encryption }).call("snapshot", {});
  expect(snapshot).toMatchObject({ keyStoreError: "damaged", keyNews: [notice] });
});

test("sign-out rejects if the user is unknown", async () => {
  await expect(chatWith({ token: () => Promise.reject(new Error("down")) }).signOut()).rejects.toMatchObject({ code: "offline" });
});

test("a second chat on one storage starts only after the first has closed", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const options = { storage: memoryStorage(), token: () => jwt("ann") };
  const first = chatWith(options);
  await first.call("snapshot", {});
  const second = chatWith(options);
  await vi.advanceTimersByTimeAsync(11_000);
  expect(second.failure.peek()?.error.message).toBe("another chat is using this storage");
  await Promise.all([first.close(), vi.advanceTimersByTimeAsync(0)]);
  second.failure.peek()?.retry();
  expect((await second.call("snapshot", {})).me.id).toBe("ann");
});
