// The files of a device: those that it sends, and copies of those that it has sent or shown.
//
// Owns: where a file comes from, and how long a copy stays. It is loaded when a file is first needed.
// Invariants: a copy has the same bytes as the upload, so it is encrypted unless its thread is readable. It is deleted with its message.

import { blobOf, downloadFile, fileStream, openStored, safeType, type KeptMessage, type MessageFile, type StoredFile } from "../../index.js";
import type { Message } from "../model.js";
import { CallError, type Args } from "../tabs/calls.js";
import type { Engine } from "../engine.js";
import type { Outgoing } from "../messages/messages.js";
import { sendsOf } from "../messages/sends.js";
import { FileStore, surplus, type Copy, type Sending } from "./store.js";
import { Turns } from "./turns.js";
import { copiesOf, Uploads, type NewMessage } from "./uploads.js";
import { isGone } from "../../messages/cleartext.js";

/** Bytes of all copies at most, and the share of the browser's room that they may take. */
const COPIES_MAX = 500_000_000;
const COPIES_SHARE = 0.25;
/** Files that are downloaded at once: browsers have six connections to a server, and calls need some. */
const AT_ONCE = 3;
/** Messages that are looked through for one that a crash came between. */
const LOOKED_AT = 100;
const SWEEP_MS = 10 * 60_000;

function missing(): CallError {
  return new CallError("not_found", "file not found in this message");
}

function noneIfMissing(error: unknown): readonly MessageFile[] {
  if (error instanceof CallError) return [];
  throw error;
}

export class DeviceFiles {
  private readonly uploads: Uploads;
  private readonly downloads = new Map<string, Promise<Blob>>();
  private readonly turns = new Turns(AT_ONCE);
  private readonly sweeping: ReturnType<typeof setInterval>;

  private constructor(
    private readonly engine: Engine,
    private readonly store: FileStore,
  ) {
    const { api, user, device } = engine;
    this.uploads = new Uploads(api, store, {
      user,
      device,
      isReadable: engine.isReadable,
      lacksKeys: (thread) => engine.keyStoreError !== null && !engine.isReadable(thread),
      follows: (thread, other) => thread === other || engine.pending.continues(thread, other),
      ttl: (thread) => engine.thread(thread).ttl,
      changed: (message) => engine.waits(message),
      gone: (thread, id) => engine.gone(thread, id),
      ready: (sending, files) => this.queue(sending, files),
    });
    this.sweeping = setInterval(() => void this.sweep().catch(() => undefined), SWEEP_MS);
  }

  static async open(engine: Engine): Promise<DeviceFiles> {
    const files = new DeviceFiles(engine, new FileStore(engine.database));
    for (const sending of await files.store.sending()) {
      if (await files.isQueued(sending)) await files.store.sent(sending, copiesOf(sending));
      else files.uploads.resume(sending);
    }
    void files.sweep().catch(() => undefined);
    return files;
  }

  /** Whether the encryption took a message, and only the note of it was lost. */
  private async isQueued({ thread, files }: Sending): Promise<boolean> {
    const asset = files[0]?.file.asset ?? null;
    if (asset === null || files.some(({ file }) => file.done === null)) return false;
    const { contents } = this.engine;
    const known = [...(await contents.waiting()), ...(await contents.history(thread, LOOKED_AT))];
    return known.some((message) => message.files?.some(({ id }) => id === asset));
  }

  private async queue(sending: Sending, files: MessageFile[]): Promise<void> {
    const { id, call, thread, text, replyTo, extras, ttl } = sending;
    const { pending } = this.engine;
    await pending.track(sendsOf(this.engine).once({ key: call, thread, text }, () => pending.add(thread, text, replyTo, { files, ttl, as: id }, extras)));
    // If this is lost, the next start sees that the message was queued.
    await this.store.sent(sending, copiesOf(sending)).catch(() => undefined);
  }

  send(message: NewMessage): Promise<void> {
    return this.uploads.add(message);
  }

  /** Whether a new message of the thread must wait for an upload. */
  holds(thread: string): boolean {
    return this.uploads.holds(thread);
  }

  sendNow(thread: string, id: string): Promise<void> {
    return this.uploads.sendNow(thread, id);
  }

  /** Returns the messages of a thread that are not in the outbox yet. */
  of(thread: string): Message[] {
    return this.uploads.of(thread);
  }

  /** Goes on with a message that failed; one that was queued lacks files, which the cluster deletes after a day, and is uploaded again. */
  async resend(id: string, queued?: Outgoing): Promise<void> {
    if (queued === undefined) return this.uploads.resend(id);
    const { pending } = this.engine;
    const blobs = await this.store.tables.keys("blobs");
    const copies = new Map((await this.store.copies()).filter(({ blob }) => blobs.includes(blob)).map((copy) => [copy.asset, copy]));
    const sending = this.uploads.again(queued, copies);
    if (sending === null) return pending.resend(queued);
    await this.store.again(sending);
    await pending.discard(queued.threadId, id);
    this.uploads.resume(sending);
  }

  discard(id: string): Promise<void> {
    return this.uploads.discard(id);
  }

  /** A connection stands again. */
  run(): void {
    this.uploads.run();
  }

  /** A file as it was before it was encrypted. */
  async file(args: Args<"file">): Promise<Blob> {
    const found = await this.find(args);
    if (found.blob !== undefined) return found.blob;
    if (found.stored !== undefined) {
      try {
        return await open(found.stored, found.file);
      } catch (error) {
        // The browser has spoilt the copy of what the cluster has, too.
        if (found.isOwn) throw error;
      }
    }
    return this.download(args.thread, args.message, found.file);
  }

  /** Some bytes of a file, without the others: a film begins before all of it is here. */
  async part({ from, to, ...args }: Args<"part">): Promise<Blob> {
    const { blob, stored, file } = await this.find({ ...args, thumbnail: false });
    if (blob !== undefined) return blob.slice(from, to);
    const range = { from, to: Math.min(to, file.size) };
    const stream = stored === undefined ? fileStream(this.engine.api, file, range) : openStored((from, to) => stored.slice(from, to).stream(), file, range);
    return blobOf(await stream, "");
  }

  /** Where a file is: as it was chosen, as it is stored here, or in the cluster alone. */
  private async find({ thread, message, id, thumbnail }: Args<"file">): Promise<{ file: StoredFile; blob?: Blob; stored?: Blob | undefined; isOwn?: true }> {
    const own = this.uploads.find(message, id, thumbnail);
    if (own !== undefined) {
      const file = { ...own.part, id };
      if (own.blob !== undefined) return { file, blob: own.blob };
      const stored = await this.store.blob(own.part.blob);
      if (stored === undefined) throw missing();
      return { file, stored, isOwn: true };
    }
    const named = (await this.filesOf(thread, message)).find((file) => file.id === id);
    const file = thumbnail ? named?.thumbnail : named;
    if (file === undefined) throw missing();
    return { file, stored: await this.store.find(file.id).catch(() => undefined) };
  }

  private async filesOf(thread: string, id: string): Promise<readonly MessageFile[]> {
    const waiting = this.engine.pending.find(thread, id);
    if (waiting !== undefined) return waiting.files ?? [];
    const attached = this.uploads.attachedTo(id);
    if (attached !== undefined) return attached;
    const kept = await this.engine.contents.message(thread, id);
    // It may have disappeared, and nobody told the encryption yet.
    if (kept === undefined || isGone(kept) || this.engine.shown(kept).content === "expired") throw missing();
    return kept.files ?? [];
  }

  private download(thread: string, message: string, file: StoredFile): Promise<Blob> {
    const known = this.downloads.get(file.id);
    if (known !== undefined) return known;
    const download = this.turns
      .take(async () => {
        const sealed = await downloadFile(this.engine.api, { id: file.id, size: file.size, type: "" });
        const opened = file.key === undefined ? sealed.slice(0, sealed.size, safeType(file.type)) : await open(sealed, file);
        // Without room for a copy it is loaded again next time.
        await this.keepCopy({ asset: file.id, blob: file.id, size: sealed.size, used: Date.now(), thread, message }, sealed).catch(() => undefined);
        return opened;
      })
      .finally(() => this.downloads.delete(file.id));
    this.downloads.set(file.id, download);
    return download;
  }

  private async keepCopy(copy: Copy, blob: Blob): Promise<void> {
    if (copy.size > (await this.most())) return;
    await this.store.put([copy], blob);
    await this.trim();
  }

  private async most(): Promise<number> {
    const { quota = Infinity } = (await globalThis.navigator?.storage?.estimate()) ?? {};
    return Math.min(COPIES_MAX, quota * COPIES_SHARE);
  }

  private async trim(): Promise<void> {
    await this.store.forget(surplus(await this.store.copies(), await this.most()));
  }

  /** A message of this device has its place in the thread: its files go with it from now on. */
  async sent({ id, files = [] }: KeptMessage): Promise<void> {
    const own = new Set(files.flatMap((file) => [file.id, file.thumbnail?.id]));
    const copies = (await this.store.copies()).filter(({ asset }) => own.has(asset));
    await this.store.put(copies.map((copy) => ({ ...copy, message: id })));
    await this.trim();
  }

  /** These messages are no more. */
  async forget(messages: readonly string[]): Promise<void> {
    const gone = new Set(messages);
    await this.store.forget((await this.store.copies()).filter(({ message }) => gone.has(message)));
  }

  /** Lets go of copies whose messages went while nobody looked. */
  private async sweep(): Promise<void> {
    const gone: Copy[] = [];
    const waiting = new Set((await this.engine.contents.waiting()).flatMap(({ files = [] }) => files.flatMap((file) => [file.id, file.thumbnail?.id])));
    for (const copy of await this.store.copies()) {
      if (waiting.has(copy.asset)) continue;
      const files = copy.message === "" ? [] : await this.filesOf(copy.thread, copy.message).catch(noneIfMissing);
      if (!files.some((file) => file.id === copy.asset || file.thumbnail?.id === copy.asset)) gone.push(copy);
    }
    await this.store.forget(gone);
  }

  close(): void {
    clearInterval(this.sweeping);
    this.uploads.close();
    this.store.tables.close();
  }
}

/** What a blob of the cluster's says. */
async function open(stored: Blob, file: Pick<StoredFile, "key" | "size" | "type">): Promise<Blob> {
  return blobOf(await openStored(() => stored.stream(), file), safeType(file.type));
}
