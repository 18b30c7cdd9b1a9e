import { FileCipher, MessengerError, type Api, type MessageFile } from "../../index.js";
import { afterEach, expect, test, vi } from "vitest";
import type { Message } from "../model.js";
import type { FileToSend } from "../tabs/calls.js";
import { attachmentOf } from "../messages/messages.js";
import { surplus, type Copy, type FileStore, type Sending } from "./store.js";
import { copiesOf, Uploads } from "./uploads.js";

const offline = new MessengerError("No answer", { code: "unreachable", retryable: true });

/** A cluster that takes uploads. */
class Cluster {
  readonly assets = new Map<string, { size: number; bytes: Uint8Array }>();
  /** Says whether a request gets through. */
  passes: (method: string, asset: string) => boolean = () => true;

  readonly api = { answer: (call: Parameters<Api["answer"]>[0]) => this.answer(call) } as unknown as Api;

  private async answer({ method, path, headers = {}, body }: Parameters<Api["answer"]>[0]): ReturnType<Api["answer"]> {
    const known = path.split("/")[3] ?? "";
    if (!this.passes(method, known)) throw offline;
    const said = (status: number, more: Record<string, string> = {}, text = ""): Awaited<ReturnType<Api["answer"]>> => ({
      status,
      body: text,
      headers: new Headers(more),
      retryAfter: null,
    });
    const bytes = body === undefined ? new Uint8Array() : new Uint8Array(await new Blob([body]).arrayBuffer());
    if (method === "POST") {
      const id = `asset-${this.assets.size}`;
      this.assets.set(id, { size: Number(headers["Upload-Length"] ?? bytes.length), bytes });
      return path === "/v1/media" ? said(201, { Location: `/v1/media/${id}` }) : said(201, {}, JSON.stringify({ id }));
    }
    const asset = this.assets.get(known);
    if (asset === undefined) return said(404);
    if (method === "DELETE") this.assets.delete(known);
    if (method === "PATCH") {
      expect(headers["Upload-Offset"]).toBe(String(asset.bytes.length));
      asset.bytes = new Uint8Array([...asset.bytes, ...bytes]);
    }
    return said(204, { "Upload-Offset": String(asset.bytes.length) });
  }
}

/** What a device keeps over a restart. */
function storeOf(): { store: FileStore; sending: Map<string, Sending>; blobs: Map<string, Blob> } {
  const sending = new Map<string, Sending>();
  const blobs = new Map<string, Blob>();
  const store = {
    save: (row: Sending, added: Map<string, Blob> = new Map()) => {
      sending.set(row.id, structuredClone(row));
      for (const [key, blob] of added) blobs.set(key, blob);
      return Promise.resolve();
    },
    drop: (row: Sending) => Promise.resolve(void sending.delete(row.id)),
    blob: (key: string) => Promise.resolve(blobs.get(key)),
  };
  return { store: store as unknown as FileStore, sending, blobs };
}

const open: Uploads[] = [];
afterEach(() => open.splice(0).forEach((uploads) => uploads.close()));

function uploadsOf(cluster: Cluster, store: FileStore, isReadable = (): boolean => false): { uploads: Uploads; ready: Map<string, MessageFile[]>; shown: Map<string, Message> } {
  const ready = new Map<string, MessageFile[]>();
  const shown = new Map<string, Message>();
  const uploads = new Uploads(cluster.api, store, {
    user: "me",
    device: "phone",
    isReadable,
    lacksKeys: () => false,
    follows: (thread, other) => thread === other || (thread === "continued" && other === "t"),
    ttl: () => 0,
    changed: (message) => void shown.set(message.text, message),
    gone: (_thread, id) => [...shown].forEach(([text, message]) => message.id === id && shown.delete(text)),
    ready: (sending, files) => Promise.resolve(void ready.set(sending.text, files)),
  });
  open.push(uploads);
  return { uploads, ready, shown };
}

const made = (size: number): Blob => new Blob([Uint8Array.from({ length: size }, (_, at) => at % 251)]);
const file = (blob: Blob, more: Partial<FileToSend> = {}): FileToSend => ({
  blob,
  name: "a.jpg",
  type: "image/jpeg",
  width: 4,
  height: 3,
  duration: null,
  voice: false,
  waveform: null,
  preview: null,
  thumbnail: null,
  ...more,
});
const message = (text: string, files: FileToSend[]): Parameters<Uploads["add"]>[0] => ({ thread: "t", key: text, text, replyTo: null, files });

async function opened(cluster: Cluster, { id, key = "", size }: Pick<MessageFile, "id" | "key" | "size">): Promise<Uint8Array> {
  const cipher = await FileCipher.of(key, size);
  const bytes = cluster.assets.get(id)?.bytes as Uint8Array<ArrayBuffer>;
  return new Uint8Array(await new Response(new Blob([bytes]).stream().pipeThrough(cipher.opening())).arrayBuffer());
}

test("a file in a readable thread is uploaded unchanged and without a key", async () => {
  const cluster = new Cluster();
  const { uploads, ready } = uploadsOf(cluster, storeOf().store, () => true);
  const photo = made(300);
  await uploads.add(message("photo", [file(photo, { thumbnail: made(10) })]));
  await vi.waitFor(() => expect(ready.size).toBe(1));
  const [sent] = ready.get("photo") as [MessageFile];
  expect(JSON.stringify(sent)).not.toContain("key");
  expect(cluster.assets.get(sent.id)?.bytes).toEqual(new Uint8Array(await photo.arrayBuffer()));
});

test("an unencrypted upload stops when its thread turns out to be encrypted", async () => {
  const cluster = new Cluster();
  let isReadable = true;
  const { uploads, shown } = uploadsOf(cluster, storeOf().store, () => isReadable);
  const added = uploads.add(message("photo", [file(made(300))]));
  isReadable = false;
  await added;
  await vi.waitFor(() => expect(shown.get("photo")).toMatchObject({ outgoing: "failed", error: "kind_changed" }));
  expect(cluster.assets.size).toBe(0);
});

test("an upload that broke off goes on after a restart, and what its message says opens it", async () => {
  const cluster = new Cluster();
  const { store, sending } = storeOf();
  const first = uploadsOf(cluster, store);
  let patches = 0;
  cluster.passes = (method) => method !== "PATCH" || ++patches <= 1;
  const film = made(900_000);
  await first.uploads.add(message("film", [file(film, { thumbnail: made(10), preview: "data:image/webp;base64,UklGRg==" })]));
  await vi.waitFor(() => expect(patches).toBe(2));
  expect(first.shown.get("film")).toMatchObject({ outgoing: "waiting", error: null, files: [{ hasThumbnail: true, preview: "data:image/webp;base64,UklGRg==" }] });
  expect(first.shown.get("film")?.files[0]?.progress).toBeGreaterThan(0);
  first.uploads.close();

  cluster.passes = () => true;
  const next = uploadsOf(cluster, store);
  for (const row of sending.values()) next.uploads.resume(row);
  await vi.waitFor(() => expect(next.ready.size).toBe(1));
  const [sent] = next.ready.get("film") as [MessageFile];
  expect(cluster.assets.size).toBe(2);
  expect(sent).toMatchObject({ size: 900_000, type: "image/jpeg", name: "a.jpg", width: 4, preview: "UklGRg==", thumbnail: { size: 10 } });
  const bytes = new Uint8Array(await film.arrayBuffer());
  expect((await opened(cluster, sent)).every((byte, at) => byte === bytes[at])).toBe(true);
  expect((await opened(cluster, sent.thumbnail as MessageFile)).length).toBe(10);
});

test("an upload that is stuck does not delay another thread, and one that is cancelled is forgotten here and in the cluster", async () => {
  const cluster = new Cluster();
  const { store, sending } = storeOf();
  const { uploads, ready, shown } = uploadsOf(cluster, store);
  cluster.passes = (method, asset) => method !== "PATCH" || asset !== "asset-0";
  await uploads.add(message("stuck", [file(made(300_000))]));
  await vi.waitFor(() => expect(cluster.assets.size).toBe(1));
  await uploads.add({ ...message("quick", [file(made(5))]), thread: "other" });
  await vi.waitFor(() => expect([...ready.keys()]).toEqual(["quick"]));

  await uploads.discard(shown.get("stuck")?.id ?? "");
  expect([shown.has("stuck"), [...sending.values()].some(({ text }) => text === "stuck"), uploads.of("t")]).toEqual([false, false, []]);
  await vi.waitFor(() => expect([...cluster.assets.keys()]).toEqual(["asset-1"]));
});

test("messages enter the outbox in the order in which they were written, also after a restart", async () => {
  const cluster = new Cluster();
  const { store, sending } = storeOf();
  const first = uploadsOf(cluster, store);
  cluster.passes = () => false;
  await Promise.all([message("1", [file(made(300_000))]), message("2", []), message("3", [file(made(5))]), message("4", [])].map((it) => first.uploads.add(it)));
  await vi.waitFor(() => expect(first.shown.get("4")?.error).toBe("behind_upload"));
  expect([first.ready.size, first.uploads.holds("t"), first.uploads.holds("other")]).toEqual([0, true, false]);
  first.uploads.close();

  cluster.passes = () => true;
  const next = uploadsOf(cluster, store);
  for (const row of [...sending.values()].reverse()) next.uploads.resume(row);
  await vi.waitFor(() => expect([...next.ready.keys()]).toEqual(["1", "2", "3", "4"]));
});

test("a forward keeps its position while its files are copied", async () => {
  const { uploads, ready, shown } = uploadsOf(new Cluster(), storeOf().store);
  let copied: (files: FileToSend[]) => void = () => undefined;
  void uploads.add({ ...message("forward", []), files: () => new Promise((resolve) => (copied = resolve)) });
  await uploads.add(message("text", []));
  await vi.waitFor(() => expect(shown.get("text")?.error).toBe("behind_upload"));
  copied([file(made(5))]);
  await vi.waitFor(() => expect([...ready.keys()]).toEqual(["forward", "text"]));
});

test.each(["overtaken", "discarded", "rejected"])("the messages behind an upload that is %s are sent in order", async (fate) => {
  const cluster = new Cluster();
  const { uploads, ready, shown } = uploadsOf(cluster, storeOf().store);
  cluster.passes = () => false;
  for (const it of [message("video", [file(made(5))]), message("a", []), message("b", [])]) await uploads.add(it);
  await vi.waitFor(() => expect(shown.get("b")?.error).toBe("behind_upload"));
  if (fate === "overtaken") await uploads.sendNow("t", shown.get("b")?.id ?? "");
  else if (fate === "discarded") await uploads.discard(shown.get("video")?.id ?? "");
  else {
    cluster.passes = () => {
      throw new MessengerError("Too large", { code: "too_large", status: 413 });
    };
    uploads.run();
  }
  await vi.waitFor(() => expect([[...ready.keys()], uploads.holds("t")]).toEqual([["a", "b"], false]));
});

test("a file that waits for its turn can be sent past the running upload", async () => {
  const cluster = new Cluster();
  const { uploads, ready, shown } = uploadsOf(cluster, storeOf().store);
  const stalled = vi.spyOn(cluster.api, "answer").mockReturnValueOnce(new Promise(() => undefined));
  await uploads.add(message("video", [file(made(5))]));
  await vi.waitFor(() => expect(stalled).toHaveBeenCalled());
  await uploads.add(message("document", [file(made(5))]));
  await vi.waitFor(() => expect(shown.get("document")?.error).toBe("behind_upload"));
  await uploads.sendNow("t", shown.get("document")?.id ?? "");
  await vi.waitFor(() => expect([...ready.keys()]).toEqual(["document"]));
});

test.each(["finished", "overtaken"])("a message in a continued group waits until the old group's upload is %s", async (fate) => {
  const cluster = new Cluster();
  const { uploads, ready, shown } = uploadsOf(cluster, storeOf().store);
  cluster.passes = () => false;
  await uploads.add(message("video", [file(made(5))]));
  expect([uploads.holds("continued"), uploads.holds("unrelated")]).toEqual([true, false]);
  await uploads.add({ ...message("text", []), thread: "continued" });
  await vi.waitFor(() => expect(shown.get("text")?.error).toBe("behind_upload"));
  if (fate === "overtaken") await uploads.sendNow("continued", shown.get("text")?.id ?? "");
  else {
    cluster.passes = () => true;
    uploads.run();
  }
  await vi.waitFor(() => expect([...ready.keys()]).toEqual(fate === "finished" ? ["video", "text"] : ["text"]));
});

test("a refusal is shown, and another try goes through; a call that is made twice sends once", async () => {
  const cluster = new Cluster();
  const { store } = storeOf();
  const { uploads, ready, shown } = uploadsOf(cluster, store);
  cluster.passes = () => {
    throw new MessengerError("No room", { code: "storage_full", status: 507, retryable: true });
  };
  await Promise.all([uploads.add(message("photo", [file(made(5))])), uploads.add(message("photo", [file(made(5))]))]);
  await vi.waitFor(() => expect(shown.get("photo")).toMatchObject({ outgoing: "failed", error: "storage_full", files: [{ error: "storage_full" }] }));
  expect(uploads.of("t").length).toBe(1);
  cluster.passes = () => true;
  await uploads.resend(shown.get("photo")?.id ?? "");
  await vi.waitFor(() => expect(ready.size).toBe(1));
  expect(cluster.assets.size).toBe(1);
});

test("what was uploaded too long ago for the cluster to have it is uploaded again", async () => {
  const cluster = new Cluster();
  const { store, blobs } = storeOf();
  const { uploads, ready } = uploadsOf(cluster, store);
  blobs.set("b", made(16));
  const part = { blob: "b", key: "", size: 0, type: "", asset: "asset-old", done: Date.now() - 21 * 3_600_000 };
  uploads.resume({ id: "~~1", call: "c", thread: "t", text: "late", replyTo: null, ttl: 0, at: 0, files: [{ file: part, thumbnail: null, about: {} }], error: null });
  await vi.waitFor(() => expect(ready.get("late")?.[0]?.id).toBe("asset-0"));
});

test("a message whose files the cluster deleted before it was sent is uploaded again from the copies, if all are here", async () => {
  const cluster = new Cluster();
  const { store, sending } = storeOf();
  const { uploads, ready } = uploadsOf(cluster, store);
  await uploads.add(message("late", [file(made(5), { thumbnail: made(3) })]));
  await vi.waitFor(() => expect(ready.size).toBe(1));
  const files = ready.get("late") as [MessageFile];
  const copies = new Map([...sending.values()].flatMap(copiesOf).map((copy) => [copy.asset, copy]));
  cluster.assets.clear();
  const queued = { clientSeq: 1, threadId: "t", text: "late", files, at: 0, error: "not_found" };
  expect(uploads.again(queued, new Map([...copies].slice(1)))).toBeNull();
  const again = uploads.again(queued, copies) as Sending;
  ready.clear();
  uploads.resume(again);
  await vi.waitFor(() => expect(ready.get("late")).toEqual(files));
  expect(cluster.assets.size).toBe(2);
});

test("copies go by their last use once there are too many bytes", () => {
  const copy = (asset: string, size: number, used: number): Copy => ({ asset, blob: asset, size, used, thread: "t", message: "m" });
  const copies = [copy("new", 50, 9), copy("old", 30, 1), copy("middle", 30, 5)];
  expect(surplus(copies, 110)).toEqual([]);
  expect(surplus(copies, 100).map(({ asset }) => asset)).toEqual(["old"]);
  expect(surplus(copies, 49).map(({ asset }) => asset)).toEqual(["old", "middle", "new"]);
});

test("a preview is a picture, whatever its sender says", () => {
  const previewOf = (preview: string): string | null => attachmentOf({ id: "a", size: 1, type: "image/png", preview }).preview;
  expect(previewOf("/9j/4AAQ")).toBe("data:image/jpeg;base64,/9j/4AAQ");
  expect(previewOf("UklGRiQ=")).toBe("data:image/webp;base64,UklGRiQ=");
  for (const wrong of ["", "PHN2Zz4=", '/9j/"), url(https://example.org/', "UklGR\n"]) expect(previewOf(wrong)).toBeNull();
  expect(attachmentOf({ id: "a", size: 1, type: "audio/ogg", waveform: "AP8=" }).waveform).toEqual([0, 255]);
  expect(attachmentOf({ id: "a", size: 1, type: "audio/ogg", waveform: "???" }).waveform).toBeNull();
});

test.each(["copied", "encrypted", "stored", "not added yet"])("closing rejects a message whose files are %s", async (moment) => {
  const { store } = storeOf();
  const { uploads } = uploadsOf(new Cluster(), store);
  store.save = () => {
    uploads.close();
    return Promise.reject(new Error("the database is closed"));
  };
  if (moment === "not added yet") uploads.close();
  const files = [file(made(300))];
  const adding = uploads.add({ ...message("photo", []), files: moment === "copied" ? () => Promise.resolve(files) : files });
  if (moment === "copied" || moment === "encrypted") uploads.close();
  await expect(adding).rejects.toMatchObject({ code: "interrupted" });
});

test("a message that is cancelled while it is encrypted is not rejected by a later close", async () => {
  const { store, sending } = storeOf();
  const { uploads, shown } = uploadsOf(new Cluster(), store);
  const adding = uploads.add(message("photo", [file(made(300))]));
  void uploads.discard(shown.get("photo")?.id ?? "");
  uploads.close();
  await adding;
  expect(sending.size).toBe(0);
});
