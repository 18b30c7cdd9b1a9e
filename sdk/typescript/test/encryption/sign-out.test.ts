/** An application that calls `chat.signOut()` without `prepareSignOut`. */
import assert from "node:assert/strict";
import { createChat } from "messenger-sdk/chat";
import { tokenOf, unique, users } from "../support/devices.js";
import { until, type Addresses } from "../support/place.js";
import { test } from "../support/test.js";

const { servers } = JSON.parse(process.env["SDK_TEST"] ?? "") as Addresses;

void test("a chat sends and backs up its last message before it signs out", async (context) => {
  const [ann, ben] = await users(context, "ann", "ben");
  const [id, key, token] = [await ann.direct(ben), await ann.backUp(), tokenOf(ann.userId, unique("chat"))];
  const chat = createChat({ server: servers, token: () => token, encryption: () => import("messenger-sdk/encryption") });
  context.after(() => chat.close());
  chat.open();
  await until("the chat offers a restore", () => chat.offer.peek() === "new" && chat.connection.peek() === "online");
  await chat.call("restore", { key });
  await chat.send(id, "goodbye");
  await chat.signOut();
  assert.deepEqual(await ben.sync(id), ["goodbye"]);
  assert.equal((await ann.messenger.api.get("/v1/users/me/data", { query: { prefix: "message." } })).entries.length, 1);
});
