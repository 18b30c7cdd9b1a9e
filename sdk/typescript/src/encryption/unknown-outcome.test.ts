// A device receives no ciphertext of its own messages in a direct thread, so it must keep their text until it knows the outcome.

import { expect, onTestFinished, test } from "vitest";
import { openEncryption } from "./node.js";
import type { ClusterCall, FullEncryption } from "./types.js";

const THREAD = "00000000-0000-4000-8000-000000000001";
const ID = "0".repeat(25) + "2";
const MEMBERS = ["ann", "ben"];

interface Keys {
  registration_id: number;
  identity_key: string;
  attestation?: string;
}

/** A server with one direct thread and up to one message. `fate` decides what happens to a send or an edit. */
class Server {
  fate: "answered" | "request lost" | "response lost" | "rejected" = "answered";
  beforeResponse = (): Promise<void> => Promise.resolve();
  message = {
    id: ID,
    thread_id: THREAD,
    seq: 1,
    sender_id: "ann",
    sender_device_id: "phone",
    client_seq: 0,
    ciphertext: null,
    content_type: "text",
    reply_to_msg_id: null,
    created_at: "2030-01-01T10:00:00.000Z",
    deleted: false,
    edited_at: null as string | null,
    reactions: [],
  };
  readonly #keys = new Map<string, Keys>();
  #edits = 0;

  async device(userId: string): Promise<FullEncryption> {
    const device = await openEncryption({ userId, deviceId: "phone", call: (call) => this.#respond(userId, call) });
    onTestFinished(() => device.close());
    await device.publish();
    return device;
  }

  edit(): void {
    this.message.edited_at = `2030-01-01T10:00:0${String(++this.#edits)}.000Z`;
  }

  async #respond(user: string, call: ClusterCall): Promise<{ status: number; body: string }> {
    if (call.method !== "PATCH" && !call.path.endsWith("/messages")) return { status: 200, body: JSON.stringify(this.#other(user, call)) };
    if (this.fate === "request lost") throw new Error("offline");
    if (this.fate === "rejected") return { status: 403, body: JSON.stringify({ status: 403, code: "forbidden", title: "Forbidden" }) };
    if (call.method === "PATCH") this.edit();
    else this.message.client_seq = (JSON.parse(call.body ?? "") as { client_seq: number }).client_seq;
    await this.beforeResponse();
    if (this.fate === "response lost") throw new Error("offline");
    return { status: 200, body: JSON.stringify(this.message) };
  }

  #other(user: string, { method, path, body }: ClusterCall): object {
    if (method === "PUT") this.#keys.set(user, JSON.parse(body ?? "") as Keys);
    const users = [...this.#keys].map(([user_id, keys]) => {
      const devices = [{ device_id: "phone", ...keys }];
      return { user_id, devices, bundles: user_id === user ? [] : devices, devices_version: 1, blocks_you: false, blocked: false };
    });
    if (path.endsWith("/phone/prekeys")) return { one_time: 100, has_attestation: true };
    if (path === "/v1/prekeys") return { users };
    if (path === `/v1/threads/${THREAD}/devices`) return { type: "1_TO_1", device_list_version: "1", members: users };
    if (path === `/v1/messages/${ID}`) return this.message;
    if (path.startsWith("/v1/users/me/data")) return { entries: [], next_cursor: null };
    return users.find(({ user_id }) => path === `/v1/users/${user_id}/devices`) ?? { devices: [] };
  }
}

async function start() {
  const server = new Server();
  await server.device("ben");
  const ann = await server.device("ann");
  const number = await ann.queue(THREAD, "first");
  /** Passes the message's current frame to the device, and returns the texts that it displays. */
  const receive = async (t: "msg" | "edit"): Promise<string[]> => {
    await ann.take({ t, ...server.message });
    return (await ann.history(THREAD, 10)).map(({ text }) => text);
  };
  return {
    server,
    ann,
    receive,
    number,
    send: () => ann.deliver(number, MEMBERS),
    edit: (text: string) => ann.edit(THREAD, ID, text, MEMBERS),
  };
}

test.each(["edit", "msg"] as const)("an edit whose response is lost gets its text with the %s frame", async (frame) => {
  const { server, receive, send, edit } = await start();
  await send();
  server.fate = "response lost";
  await expect(edit("second")).rejects.toThrow("offline");
  expect(await receive(frame)).toEqual(["second"]);
});

test("an edit that never arrives does not replace one whose response was lost", async () => {
  const { server, receive, send, edit } = await start();
  await send();
  server.fate = "response lost";
  await expect(edit("second")).rejects.toThrow("offline");
  server.fate = "request lost";
  await expect(edit("third")).rejects.toThrow("offline");
  expect(await receive("edit")).toEqual(["second"]);
});

test("the text of a rejected edit is never displayed", async () => {
  const { server, receive, send, edit } = await start();
  await send();
  server.fate = "rejected";
  await expect(edit("second")).rejects.toMatchObject({ code: "forbidden" });
  server.edit();
  expect(await receive("edit")).toEqual(["first"]);
});

test("a message that is discarded in flight keeps its text if the server accepts it", async () => {
  const { server, ann, number, send } = await start();
  server.beforeResponse = () => ann.giveUp(number);
  expect(await send()).toMatchObject({ kind: "encrypted", text: "first" });
});

test("a message that is discarded after a lost response gets its text with its frame", async () => {
  const { server, ann, receive, number, send } = await start();
  server.fate = "response lost";
  await expect(send()).rejects.toThrow("offline");
  await ann.giveUp(number);
  expect(await ann.waiting()).toEqual([]);
  await ann.take({ t: "caught_up" });
  expect(await receive("msg")).toEqual(["first"]);
});
