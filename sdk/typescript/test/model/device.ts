/** An app on one device: a chat, its storage, and its line to the node. */
import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import { createChat, type Chat, type EncryptionModule, type Message, type Timeline } from "../../src/chat/index.js";
import { openDevice } from "../../src/encryption/device.js";
import { memoryDisk } from "../../src/encryption/disk.js";
import { encryptionOf } from "../../src/encryption/methods.js";
import * as wasm from "../../src/encryption/wasm/messenger.js";
import { storageOf } from "../../src/storage/memory.js";
import { signToken } from "../support/tokens.js";
import { Line } from "./network.js";

export interface Node {
  readonly url: string;
  /** The cluster's data directory. */
  readonly folder: string;
}

await wasm.default({ module_or_path: await readFile(new URL("../../src/encryption/wasm/messenger_bg.wasm", import.meta.url)) });

/** Returns an encryption module whose store is in memory, and survives a reload of the app. */
function encryptionInMemory(): EncryptionModule {
  const [key, disk] = [randomBytes(32), memoryDisk()];
  return {
    openEncryption: ({ userId, deviceId, call, onNews = () => undefined }) =>
      Promise.resolve(encryptionOf(openDevice(wasm, { userId, deviceId, key, disk, call, onNews }), true)),
  };
}

export class Device {
  chat!: Chat;
  readonly line: Line;
  /** The messages that this device has displayed, which its user can act on. */
  readonly seen = new Map<string, Message>();
  /** The conversations that are on the screen, with the functions that close them. */
  readonly #open = new Map<string, () => void>();
  readonly #encryption: EncryptionModule | undefined;
  #stored = new Map<string, string>();
  #restarting = Promise.resolve();

  constructor(
    private readonly node: Node,
    readonly user: string,
    /** The device's id. */
    readonly name: string,
    readonly hasEncryption: boolean,
    trace: (event: string) => void,
  ) {
    this.line = new Line(node.url, (event) => {
      trace(`${name} ${event}`);
    });
    this.#encryption = hasEncryption ? encryptionInMemory() : undefined;
    this.#start();
  }

  get isOnline(): boolean {
    return this.chat.ready.peek() && this.chat.connection.peek() === "online";
  }

  /** Displays a conversation, and returns its messages. */
  open(thread: string): Timeline {
    const timeline = this.chat.timeline(thread);
    const remember = ({ messages }: Timeline): void => {
      this.#remember(messages);
    };
    if (!this.#open.has(thread)) this.#open.set(thread, timeline.subscribe(remember));
    return timeline.peek();
  }

  closeConversations(): void {
    for (const close of this.#open.values()) close();
    this.#open.clear();
  }

  /** Starts the app again. After a crash, it lacks the writes that an orderly stop would have made. */
  reload(isCrash: boolean): Promise<void> {
    return (this.#restarting = this.#restarting.then(async () => {
      // The key store has no copy that would match.
      const stored = isCrash && !this.hasEncryption ? new Map(this.#stored) : this.#stored;
      this.line.cut();
      this.closeConversations();
      await this.chat.close();
      this.#stored = stored;
      this.line.repair();
      this.#start();
    }));
  }

  async close(): Promise<void> {
    await this.#restarting;
    this.closeConversations();
    this.line.cut();
    await this.chat.close();
    this.line.close();
  }

  #start(): void {
    const encryption = this.#encryption;
    this.chat = createChat({
      server: this.line.url,
      token: () => signToken(this.node.folder, this.user, this.name),
      storage: storageOf(this.#stored, () => Promise.resolve()),
      activity: this.name.endsWith("-2") ? "watched" : "all",
      encryption: encryption && (() => Promise.resolve(encryption)),
    });
    this.chat.onMessages((messages) => {
      this.#remember(messages);
    });
    this.chat.open();
  }

  #remember(messages: readonly Message[]): void {
    for (const message of messages) if (message.outgoing === null) this.seen.set(message.id, message);
  }
}
