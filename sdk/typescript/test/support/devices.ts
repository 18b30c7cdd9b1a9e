/**
 * Encrypting devices for tests, each behind a {@link NodeProxy}. A device receives nothing until the test calls `sync` or `connect`, so a
 * test can assert that something did not happen without waiting.
 */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { memoryStorage, Messenger, type DeviceNews, type FullEncryption, type KeptMessage, type Message, type OpenEncryption } from "messenger-sdk";
import { openEncryption } from "messenger-sdk/encryption";
import { memoryDisk } from "../../dist/encryption/disk.js";
import { sdkOf, type Release } from "./last-release.js";
import { NodeProxy, type NodeRequest } from "./node-proxy.js";
import { until, type Addresses } from "./place.js";
import { signToken } from "./tokens.js";
import { openReleasedEncryption } from "../released-device.js";

const { folder, servers } = JSON.parse(process.env["SDK_TEST"] ?? "") as Addresses;

/** What a device runs: `released` is the encryption module of 0.2.0 in the current SDK, and a release number is that whole SDK. */
export type Version = "current" | "released" | Release;

/** The body of a send or an edit. */
export interface Upload {
  readonly client_seq?: number;
  readonly ciphertext?: string | null;
  readonly envelopes?: readonly { readonly user_id: string; readonly device_id: string; readonly ciphertext: string }[] | null;
}

export function isUpload({ method, path }: NodeRequest): boolean {
  return (method === "POST" && path.endsWith("/messages")) || (method === "PATCH" && path.startsWith("/v1/messages/"));
}

/** Signs a token with the test cluster's key. A node can do the same for any user and device. */
export function tokenOf(userId: string, deviceId: string, scope?: string): string {
  return signToken(join(folder, "cluster"), userId, deviceId, scope);
}

export const unique = (name: string): string => `${name}-${randomBytes(4).toString("hex")}`;

export class TestDevice {
  readonly userId: string;
  readonly deviceId = unique("device");
  readonly node = new NodeProxy(servers[0] ?? "");
  readonly news: DeviceNews[] = [];
  /** The `message` and `changed` events, in order. */
  readonly events: KeptMessage[] = [];
  /** The store of a device that runs the current module. */
  readonly directory = join(folder, this.deviceId);
  /** These options apply from the next restart. */
  allowReadable = false;
  holdForVerified: boolean | undefined;
  storage = memoryStorage();
  messenger!: Messenger;
  encryption!: FullEncryption;
  readonly #context: TestContext;
  readonly #released = { disk: memoryDisk(), key: randomBytes(32) };
  #version: Version;
  #url = "";

  private constructor(context: TestContext, userId: string, version: Version) {
    this.#context = context;
    this.userId = userId;
    this.#version = version;
  }

  /** Creates a device of `userId` that has not published its keys. It is closed when the test ends. */
  static async unpublished(context: TestContext, userId: string, version: Version): Promise<TestDevice> {
    const device = new TestDevice(context, userId, version);
    device.#url = await device.node.listen();
    await device.#open();
    context.after(async () => {
      await device.messenger.close();
      device.node.close();
    });
    return device;
  }

  /** Creates the first device of a new user. */
  static async user(context: TestContext, name: string, version: Version = "current"): Promise<TestDevice> {
    const device = await TestDevice.unpublished(context, unique(name), version);
    await device.encryption.publish();
    return device;
  }

  /** Signs the same user in on another device, without linking it. */
  async another(version: Version = this.#version): Promise<TestDevice> {
    const device = await TestDevice.unpublished(this.#context, this.userId, version);
    await device.encryption.publish();
    return device;
  }

  /** Turns the backup on if necessary, updates it, and returns its recovery key. */
  async backUp(): Promise<string> {
    const key = await this.encryption.beginBackup();
    while (await this.encryption.backUp());
    return key;
  }

  /** Signs the same user in on another device, and restores the backup there. */
  async restored(key: string, version: Version = "current"): Promise<TestDevice> {
    const device = await this.another(version);
    await device.encryption.restoreBackup(key);
    return device;
  }

  /** Closes the device and opens its store again. */
  async restart(): Promise<void> {
    await this.messenger.close();
    await this.#open();
  }

  /** Opens the store of a released device with the current module. */
  async upgrade(): Promise<void> {
    await this.messenger.close();
    if (this.#version === "released") {
      const bytes = new Uint8Array(this.#released.disk.size());
      this.#released.disk.read(0, bytes);
      mkdirSync(this.directory);
      writeFileSync(join(this.directory, "store"), bytes);
      writeFileSync(join(this.directory, "key"), this.#released.key);
    }
    this.#version = "current";
    await this.#open();
    await this.encryption.publish();
  }

  /** Connects and waits for the replay. */
  async connect(): Promise<void> {
    let isCaughtUp = false;
    this.messenger.on("caughtUp", () => (isCaughtUp = true));
    this.messenger.connect();
    await until("the device has caught up", () => isCaughtUp);
  }

  /** Waits for an event with this text. */
  async receives(text: string): Promise<KeptMessage> {
    const find = (): KeptMessage | undefined => this.events.find((message) => message.kind === "encrypted" && message.text === text);
    await until(`${this.userId} receives "${text.slice(0, 40)}"`, find);
    return find() ?? assert.fail();
  }

  /** Returns the id of the direct conversation with another user. */
  async direct({ userId }: TestDevice): Promise<string> {
    return (await this.messenger.api.post("/v1/threads", { body: { type: "1_TO_1", participants: [userId] } })).id;
  }

  /** Creates a signed group with the users of these devices, and returns its id. */
  async group(...others: readonly TestDevice[]): Promise<string> {
    return (await this.messenger.createGroup("Test", others.map(({ userId }) => userId), { signed: true })).id;
  }

  send(threadId: string, text: string): Promise<KeptMessage> {
    return this.messenger.thread(threadId).send(text);
  }

  async add(threadId: string, { userId }: TestDevice): Promise<void> {
    await this.messenger.api.post("/v1/threads/{thread_id}/participants", { path: { thread_id: threadId }, body: { user_ids: [userId] } });
  }

  async remove(threadId: string, { userId }: TestDevice): Promise<void> {
    await this.messenger.api.delete("/v1/threads/{thread_id}/participants/{user_id}", { path: { thread_id: threadId, user_id: userId } });
  }

  /** Returns a message as the node serves it to this device. */
  fetch(messageId: string): Promise<Message> {
    return this.messenger.api.get("/v1/messages/{message_id}", { path: { message_id: messageId } });
  }

  /** Returns a thread's messages as the node serves them to this device, oldest first. */
  async fetchAll(threadId: string): Promise<Message[]> {
    const page = await this.messenger.api.get("/v1/threads/{thread_id}/messages", { path: { thread_id: threadId }, query: { page_size: 100 } });
    return page.messages.reverse();
  }

  /** Processes messages, ends the replay so that none stays deferred, and fetches the keys that they need. */
  async take(...messages: readonly object[]): Promise<void> {
    await this.encryption.takeMessages(messages);
    await this.encryption.take({ t: "caught_up" });
    await this.encryption.fetchKeys();
  }

  /** Processes all messages of a thread, and returns {@link texts}. */
  async sync(threadId: string): Promise<string[]> {
    await this.take(...(await this.fetchAll(threadId)));
    return this.texts(threadId);
  }

  /** Like {@link sync}, but also returns each placeholder, as its kind. */
  async rows(threadId: string): Promise<string[]> {
    await this.sync(threadId);
    return (await this.encryption.history(threadId, 1_000)).map(({ kind, text }) => (kind === "encrypted" ? text : `(${kind})`));
  }

  /** Returns the texts that this device displays in a thread. */
  async texts(threadId: string): Promise<string[]> {
    const history = await this.encryption.history(threadId, 1_000);
    return history.filter(({ kind }) => kind === "encrypted" || kind === "plain").map(({ text }) => text);
  }

  /** Returns the ids of another user's devices that this device has warned about. */
  warnings({ userId }: TestDevice): string[] {
    const isWarning = (type: string): boolean => ["new_device", "new_keys", "not_believed"].includes(type);
    return [...new Set(this.news.flatMap((news) => (isWarning(news.type) && news.userId === userId && "deviceId" in news ? [news.deviceId] : [])))];
  }

  /** Runs `action` and returns the requests that this device sent meanwhile. */
  async requestsOf(action: () => Promise<unknown>): Promise<NodeRequest[]> {
    const before = this.node.requests.length;
    await action();
    return this.node.requests.slice(before);
  }

  /** Answers the link request of `fresh` with the code that `fresh` displays. `fresh` has not confirmed the link yet. */
  async answerLink(fresh: TestDevice): Promise<void> {
    await fresh.encryption.askForKey();
    await this.encryption.offerKey(fresh.deviceId);
    const request = await fresh.encryption.asked();
    assert.equal(request.state, "code");
    assert.deepEqual(await this.encryption.offered(), { state: "shown" });
    assert.equal(await this.encryption.giveKey(request.code), true);
  }

  async #open(): Promise<void> {
    const sdk = this.#version === "current" || this.#version === "released" ? { Messenger, openEncryption } : await sdkOf(this.#version);
    const encryption: OpenEncryption = (options) =>
      this.#version === "released" ? openReleasedEncryption({ ...options, ...this.#released }) : sdk.openEncryption({ ...options, directory: this.directory });
    const { allowReadable, storage } = this;
    // The module of 0.2.0 cannot hold messages.
    const holdForVerified = this.#version === "released" ? false : this.holdForVerified;
    this.messenger = await sdk.Messenger.withTokens({ servers: this.#url, encryption, allowReadable, storage, ...(holdForVerified !== undefined && { holdForVerified }) }, () => tokenOf(this.userId, this.deviceId));
    this.encryption = this.messenger.encryption ?? assert.fail();
    this.messenger.on("devices", (news) => this.news.push(news));
    for (const name of ["message", "changed"] as const) this.messenger.on(name, (message) => this.events.push(message));
  }
}

type Devices<N> = Promise<{ [K in keyof N]: TestDevice }>;

/** Creates one user for each name, with a device of the given version. */
export function usersOf<const N extends readonly string[]>(version: Version, context: TestContext, ...names: N): Devices<N> {
  return Promise.all(names.map((name) => TestDevice.user(context, name, version))) as Devices<N>;
}

/** Creates one user for each name, with a current device. */
export function users<const N extends readonly string[]>(context: TestContext, ...names: N): Devices<N> {
  return usersOf("current", context, ...names);
}

/** Like {@link users}, with the `allowReadable` option. */
export async function readableUsers<const N extends readonly string[]>(context: TestContext, ...names: N): Devices<N> {
  const devices = await users(context, ...names);
  for (const device of devices) {
    device.allowReadable = true;
    await device.restart();
  }
  return devices;
}

/** Lets `requester` request the messages that it cannot read from `sender`, and returns the texts that it displays afterward. */
export async function requestResend(requester: TestDevice, sender: TestDevice, threadId: string): Promise<string[]> {
  await requester.encryption.recover();
  await sender.sync(threadId);
  await sender.encryption.recover();
  return requester.sync(threadId);
}
