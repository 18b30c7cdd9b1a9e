/** A program that supplies its own `Encryption`, with the members that release 0.5.0 requires. `npm run check` verifies that it still compiles. */
import assert from "node:assert/strict";
import { Messenger, type Encryption, type EncryptionOptions, type KeptMessage } from "messenger-sdk";
import { openEncryption } from "messenger-sdk/encryption";
import { readableUsers, tokenOf, unique } from "../support/devices.js";
import { until, type Addresses } from "../support/place.js";
import { test } from "../support/test.js";

const { servers } = JSON.parse(process.env["SDK_TEST"] ?? "") as Addresses;

const RELEASED = [
  "isPersistent", "publish", "publishIfGone", "connected", "take", "takeMessages", "recover", "queue", "waiting", "deliver", "giveUp", "edit",
  "history", "latest", "search", "readUpTo", "safetyNumber", "agreeToResend", "recoveryKey", "backupState", "beginBackup", "backUp",
  "restoreBackup", "resumeRestore", "endBackup", "askForKey", "asked", "askingDevices", "offerKey", "offered", "isShown", "giveKey", "close",
] as const;
type Released = Pick<Encryption, (typeof RELEASED)[number]>;

/** Returns an implementation that has only the members of that release. */
async function openCustom(options: EncryptionOptions): Promise<Encryption> {
  const full = await openEncryption(options);
  return Object.freeze(Object.fromEntries(RELEASED.map((name) => [name, full[name]])) as Released);
}

void test("a custom encryption without the optional methods chats, and sends no plain text", async (context) => {
  const [ben] = await readableUsers(context, "ben");
  const userId = unique("ann");
  let custom: Encryption | undefined;
  let recoveries = 0;
  const encryption = async (options: EncryptionOptions): Promise<Encryption> => {
    const opened = await openCustom(options);
    const recover = (): Promise<number | null> => ((recoveries += 1), opened.recover());
    return (custom = { ...opened, take: async (frame) => ({ ...(await opened.take(frame)), recover: true }), recover });
  };
  const ann = await Messenger.withTokens({ servers, encryption }, () => tokenOf(userId, "pc"));
  context.after(() => ann.close());
  assert.equal(ann.encryption, custom);
  const [received, errors] = [[] as KeptMessage[], [] as unknown[]];
  ann.on("message", (message) => void received.push(message));
  ann.on("error", (error) => void errors.push(error));
  await custom?.publish();
  ann.connect();
  await ben.connect();

  const thread = await ann.open(ben.userId);
  const sent = await thread.send("first");
  await ben.receives("first");
  await ben.send(thread.id, "reply");
  await until("the reply arrives", () => received.some(({ kind, text }) => kind === "encrypted" && text === "reply"));
  await thread.edit(sent.id, "second");
  assert.deepEqual((await thread.edits(sent.id)).map(({ text }) => text), [undefined, "second"]);
  await until("the recovery runs", () => recoveries > 0);

  const readable = await ben.messenger.open(userId, { encryption: "server" });
  await assert.rejects(ann.thread(readable.id).send("secret"), { code: "encryption_mismatch" });
  assert.deepEqual(await ben.fetchAll(readable.id), []);
  assert.deepEqual(errors, []);
});

void test("a custom encryption without pinEncryption cannot use readable threads", async () => {
  const opening = Messenger.withTokens({ servers, encryption: openCustom, allowReadable: true }, () => tokenOf(unique("ann"), "pc"));
  await assert.rejects(opening, { name: "TypeError", message: /pinEncryption/ });
});
