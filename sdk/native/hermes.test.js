/** Ann uses the app in Hermes, and Ben uses the SDK in Node.js. Both connect to a local cluster. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { Messenger } from "../typescript/dist/index.js";
import { fit, isEmojiOnly, parse } from "../typescript/dist/text/index.js";
import { startCluster } from "./.build/cluster.js";
import { Device, patterns } from "./host/device.js";

const PNG = Buffer.from("iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==", "base64");
const PNG_URL = `data:image/png;base64,${PNG.toString("base64")}`;
const TEXTS = [
  "**bold _both_** `code` :smile: https://example.com/a?b=1 [label](https://example.com/b) https://user@example.com/",
  "```js\n@all\n```\n> Zoë @[Ben](ben) @here é@all 𠮷@all\n- ~~item~~",
  "👍🏽 👩‍👩‍👧 🇩🇪",
  "12",
];

const folder = mkdtempSync(join(tmpdir(), "messenger-native-"));
const cluster = await startCluster(join(folder, "cluster"));
const [server] = cluster.servers;
after(() => cluster.stop().then(() => rmSync(folder, { recursive: true })));

const unique = (prefix) => prefix + randomBytes(4).toString("hex");
const newAccount = (name) => ({ username: unique(name), password: "correct horse battery" });

/** Polls `read` until `select` finds something in its result. */
async function until(read, select) {
  for (const deadline = Date.now() + 30_000; ; await sleep(50)) {
    const value = await read();
    const found = select(value);
    if (found) return found;
    assert.ok(Date.now() < deadline, `timed out waiting for ${select} in ${JSON.stringify(value)}`);
  }
}

async function sees(device, ...wanted) {
  const screen = () => device.run("screen");
  return until(screen, (texts) => wanted.every((text) => texts.includes(text)) && texts);
}

async function press(device, label) {
  await sees(device, label);
  await device.run("press", label);
}

async function type(device, field, text) {
  await sees(device, `${field}: `);
  await device.run("type", field, text);
  await sees(device, `${field}: ${text}`);
}

function fileUri(bytes) {
  const path = join(folder, unique("file"));
  writeFileSync(path, bytes);
  return pathToFileURL(path).href;
}

async function setUp(t, platform) {
  const [account, partner] = [newAccount("ann"), newAccount("ben")];
  const [ann, ben] = await Promise.all([account, partner].map((each) => Messenger.register({ servers: server }, each)));
  const devices = [];
  t.after(async () => {
    await Promise.all([ann.close(), ben.close(), ...devices.map((device) => device.kill())]);
    for (const { crashes } of devices) assert.deepEqual(crashes, []);
  });
  async function boot(database = account.username) {
    const device = new Device(join(folder, database));
    devices.push(device);
    await device.run("setUp", platform);
    return device;
  }
  const thread = await ben.open(ann.userId, { encryption: "server" });
  await ann.thread(thread.id).send("First");
  ben.connect();
  const history = () => thread.history(50);
  const delivered = (matches) => until(history, (messages) => messages.find(matches));
  return { account, name: partner.username, ann, ben, thread, delivered, boot, device: await boot() };
}

async function openExample(t, platform) {
  const context = await setUp(t, platform);
  const { device, account, name } = context;
  await device.run("launch", server);
  await type(device, "Username", account.username);
  await type(device, "Password", account.password);
  await press(device, "SIGN IN");
  await sees(device, "online", name);
  return context;
}

for (const platform of ["Expo", "React Native"]) {
  test(`${platform}: the example sends, receives, and displays typing and images`, async (t) => {
    const { device, name, thread, delivered } = await openExample(t, platform);
    await thread.send("Grüße **👋**");
    await sees(device, "Grüße 👋", "1 unread");
    await type(device, "Find a username", name);
    await press(device, "CHAT");
    await type(device, "Message", "你好 👋");
    await press(device, "SEND");
    await delivered(({ text }) => text === "你好 👋");
    thread.typed();
    await sees(device, "你好 👋", `${name} is typing…`, "Message: ");
    await thread.send("Photo", { files: [new Blob([PNG], { type: "image/png" })] });
    await sees(device, PNG_URL);
    await press(device, "SIGN OUT");
    await sees(device, "SIGN IN");
  });

  test(`${platform}: the background closes the socket, and the foreground catches up`, async (t) => {
    const { device, thread } = await openExample(t, platform);
    assert.equal(device.sockets.size, 1);
    device.emit("appStateDidChange", { app_state: "background" });
    await until(
      () => device.sockets.size,
      (count) => count === 0,
    );
    await thread.send("While away");
    assert.equal(device.sockets.size, 0);
    device.emit("appStateDidChange", { app_state: "active" });
    await sees(device, "online", "While away");
  });

  test(`${platform}: a killed app restarts offline with its history, and sends its unsent message once`, async (t) => {
    const { device, name, thread, boot } = await openExample(t, platform);
    await press(device, name);
    await sees(device, "BACK", "First");
    device.disconnect();
    await type(device, "Message", "Unsent");
    await press(device, "SEND");
    await sees(device, "Unsent", "Sending…");
    await device.kill();

    const restarted = await boot();
    restarted.disconnect();
    await restarted.run("launch", server);
    await press(restarted, name);
    await sees(restarted, "offline", "First", "Unsent", "Sending…");
    restarted.isOnline = true;
    await until(
      () => sees(restarted, "online", "Unsent"),
      (texts) => !texts.includes("Sending…"),
    );
    assert.deepEqual(
      (await thread.history(50)).map(({ text }) => text),
      ["First", "Unsent"],
    );
  });

  test(`${platform}: a chat transfers files and profile pictures`, async (t) => {
    const { device, account, ben, thread, delivered, boot } = await setUp(t, platform);
    await device.run("openChat", server, account);
    await until(
      () => device.run("store", "conversations"),
      (threads) => threads.length === 1,
    );
    // This size needs a resumable upload of two requests.
    const bytes = randomBytes(300_000);
    await device.run("sendFile", thread.id, fileUri(bytes), { name: "Größe.bin" });
    const { id, files } = await delivered((message) => message.files?.length);
    assert.equal(files[0].name, "Größe.bin");
    assert.ok(bytes.equals(Buffer.from(await (await ben.files.download(files[0])).arrayBuffer())));
    await until(
      () => device.run("store", "conversations"),
      ([{ last }]) => last?.id === id,
    );
    const file = { thread: thread.id, message: id, id: files[0].id, thumbnail: false };
    assert.equal(await device.run("call", "file", file), `data:application/octet-stream;base64,${bytes.toString("base64")}`);
    await assert.rejects(device.run("call", "part", { ...file, from: 0, to: 4 }), { code: "unsupported" });
    await assert.rejects(device.run("sendFile", thread.id, pathToFileURL(join(folder, "missing"))), { code: "unreadable_file" });

    await device.run("setPicture", fileUri(PNG));
    const picture = await until(
      () => device.run("store", "me"),
      (me) => me.picture?.replace("/v1/assets/", ""),
    );
    const other = await boot(unique("other"));
    await other.run("openChat", server, account);
    assert.equal(await other.run("call", "picture", { id: picture }), PNG_URL);
    other.disconnect();
    assert.equal(await other.run("call", "picture", { id: picture }), PNG_URL);
  });

  test(`${platform}: Messenger sends, receives and downloads`, async (t) => {
    const { device, account, thread, delivered } = await setUp(t, platform);
    await assert.rejects(device.run("openMessenger", "no server", account), /not a valid server URL/);
    await device.run("openMessenger", server, account);
    await device.run("messengerSend", thread.id, "Ping", fileUri(PNG));
    const { files } = await delivered(({ text }) => text === "Ping");
    await thread.send("Pong");
    await until(
      () => device.run("messengerReceived"),
      (texts) => texts.includes("Pong"),
    );
    assert.equal(await device.run("messengerDownload", files[0]), PNG_URL);
    const streaming = device.run("messengerStream", files[0]);
    if (platform === "Expo") assert.deepEqual(await streaming, [...PNG.subarray(0, 4)]);
    else await assert.rejects(streaming, { code: "unsupported" });
    assert.deepEqual(await device.run("abortReasons"), ["TimeoutError", "first"]);
  });

  test(`${platform}: encryption fails with encryption_unavailable`, async (t) => {
    const { device, account, ann, ben } = await setUp(t, platform);
    const unavailable = { code: "encryption_unavailable", message: /WebAssembly/ };
    await assert.rejects(device.run("openMessenger", server, account, true), unavailable);
    await assert.rejects(device.run("openChat", server, account, true), unavailable);
    const encrypted = await ann.createGroup("Encrypted", [ben.userId]);
    await device.run("openChat", server, account);
    await until(
      () => device.run("store", "conversations"),
      (threads) => threads.some(({ id }) => id === encrypted.id),
    );
    await assert.rejects(device.run("send", encrypted.id, "Secret"), unavailable);
    assert.deepEqual(await encrypted.history(50), []);
  });

  test(`${platform}: text is parsed as in Node.js, with patterns that the example's Hermes accepts`, async (t) => {
    const { device } = await setUp(t, platform);
    for (const text of TEXTS) {
      assert.deepEqual(await device.run("analyze", text), JSON.parse(JSON.stringify([parse(text), isEmojiOnly(text), fit(text, "zoe")])));
    }
    const compiler = "../examples/expo/node_modules/hermes-compiler/hermesc/linux64-bin/hermesc";
    const compile = (literals) =>
      execFileSync(compiler, ["-emit-binary", "-out", join(folder, "patterns"), "-"], { input: `print(${literals})`, stdio: "pipe" });
    assert.throws(() => compile("/\\p{Unknown}/u"), /Invalid regular expression/);
    assert.ok(patterns.size > 0);
    compile([...patterns].join());
  });
}
