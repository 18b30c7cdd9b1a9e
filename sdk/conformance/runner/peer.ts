/**
 * Owns: a device of the user with whom the client under test talks. It uses the TypeScript SDK, directly on the nodes.
 * Must not know: faults.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { Messenger, type KeptMessage, type Message } from "messenger-sdk";
import { openEncryption } from "messenger-sdk/encryption";
import type { Journal } from "./journal.js";
import type { Signer } from "./tokens.js";

const KEYS_POLL_MS = 200;

export class Peer {
  readonly messenger: Messenger;
  /** The texts of the other user's messages, in the order of their arrival. */
  readonly received: string[] = [];

  private constructor(messenger: Messenger, journal: Journal) {
    this.messenger = messenger;
    messenger.on("message", ({ senderId, kind, text }) => {
      if (senderId === messenger.userId) return;
      // A device has no key for the messages from before it was added.
      if (kind !== "absent") this.received.push(text);
      if (kind === "unreadable") journal.fail(`the peer cannot decrypt a message: ${text}`);
    });
    messenger.on("error", (error) => {
      journal.log(`peer: ${String(error)}`);
    });
  }

  /** Creates a device and publishes its keys. */
  static async open(servers: readonly string[], signer: Signer, user: string, device: string, journal: Journal): Promise<Peer> {
    const messenger = await Messenger.withTokens({ servers, encryption: openEncryption, allowReadable: true }, () => signer.token(user, device));
    await messenger.encryption?.publish();
    return new Peer(messenger, journal);
  }

  send(thread: string, text: string): Promise<KeptMessage> {
    return this.messenger.thread(thread).send(text);
  }

  /** Whether a user has a device with published keys. It pauses before it returns `false`, because callers poll it. */
  async hasKeys(thread_id: string, user: string): Promise<boolean> {
    const { members } = await this.messenger.api.get("/v1/threads/{thread_id}/devices", { path: { thread_id } });
    if (members.some(({ user_id, devices }) => user_id === user && devices.length > 0)) return true;
    await sleep(KEYS_POLL_MS);
    return false;
  }

  /** Returns all messages that the cluster stores in a thread, oldest first. */
  async committed(thread_id: string): Promise<Message[]> {
    const messages: Message[] = [];
    let cursor: string | null = null;
    do {
      const query: { page_size: number; cursor?: string } = { page_size: 100, ...(cursor === null ? {} : { cursor }) };
      const page = await this.messenger.api.get("/v1/threads/{thread_id}/messages", { path: { thread_id }, query });
      messages.push(...page.messages);
      cursor = page.next_cursor;
    } while (cursor !== null);
    return messages.reverse();
  }
}
