// Uploads the files of messages, and passes the messages to the outbox in the order in which they were written.
//
// Owns: the messages whose files are not uploaded yet, and those that follow them in their thread.
// Invariants: a message is stored before its call returns, and an upload resumes after a restart. A message overtakes an earlier one
// only if that one has failed, or if the user has chosen not to wait for it. Uploads themselves run in any order.

import { FileCipher, freshFileKey, giveUpUpload, MessengerError, upload, type About, type Api, type MessageFile, type StoredFile } from "../../index.js";
import { pendingId, type Attachment, type Message } from "../model.js";
import { CallError, type FileToSend } from "../tabs/calls.js";
import { failureOf } from "../failure.js";
import { extrasOf, messageToSend, type Outgoing } from "../messages/messages.js";
import { Retry } from "../retry.js";
import type { Copy, FileStore, Part, Sending, SendingFile } from "./store.js";
import { Turns } from "./turns.js";
import { aboutOf, descriptionOf, isTransient } from "../../files/files.js";
import { plainSource, withoutLocation } from "../../files/location/index.js";

/** Bytes of a message's files from which it waits for other large ones alone: photos don't wait for films. */
const LARGE = 8_000_000;
/** The cluster deletes files that no message names after a day. */
const KEPT_MS = 20 * 3_600_000;

export interface NewMessage {
  thread: string;
  key: string;
  text: string;
  replyTo: string | null;
  extras?: Sending["extras"];
  /** A function is called once the message has its position, so a slow download does not let later messages overtake it. */
  files: readonly FileToSend[] | (() => Promise<FileToSend[]>);
  attached?: Sending["attached"];
  /** Default: the thread's current lifetime. */
  ttl?: number;
}

export interface UploadsOwner {
  readonly user: string;
  readonly device: string;
  isReadable(thread: string): boolean;
  /** Whether the thread is encrypted and the key store is unavailable. */
  lacksKeys(thread: string): boolean;
  /** Whether a message of `thread` must follow an earlier one of `other`: the same thread, or a group that it continues. */
  follows(thread: string, other: string): boolean;
  /** Seconds after which what is written in a thread now disappears. */
  ttl(thread: string): number;
  changed(message: Message): void;
  gone(thread: string, id: string): void;
  /** All files are there: the message is to be queued. */
  ready(sending: Sending, files: MessageFile[]): Promise<void>;
}

interface Active {
  readonly sending: Sending;
  readonly retry: Retry;
  readonly stop: AbortController;
  /** What was chosen, for as long as this engine runs: it need not be opened to be shown. */
  readonly chosen: Map<string, Blob>;
  /** The same encrypted, where the browser's store did not take it. */
  readonly sealed: Map<string, Blob>;
  /** How much of each file is there, 0 to 1. */
  readonly progress: Map<SendingFile, number>;
  /** Set while its upload waits for another one. It starts the upload immediately. */
  skipTurn?: (() => void) | undefined;
  /** `behind` means that its files are uploaded, and it waits for an earlier message. Pages do not display it while `copying` or `queueing`. */
  stage: "copying" | "storing" | "uploading" | "behind" | "queueing";
}

const interrupted = (): CallError => new CallError("interrupted", "the chat was closed or restarted before the message was stored");

function partsOf({ file, thumbnail }: SendingFile): Part[] {
  // The larger one last: what goes wrong shows early.
  return thumbnail === null ? [file] : [thumbnail, file];
}

function storedOf({ asset, key, size, type }: Part): StoredFile {
  return { id: asset ?? "", size, type, ...(key === undefined ? {} : { key }) };
}

/** Returns the blob to store. An unencrypted one loses its GPS position during the upload instead. */
async function blobToStore({ key, size, keepLocation }: Part, blob: Blob): Promise<Blob> {
  if (key === undefined) return blob;
  return (await FileCipher.of(key, size)).sealAll(keepLocation ? blob : await withoutLocation(blob));
}

/** Returns the metadata of an upload request. An encrypted file has none. */
function metadataOf({ file, thumbnail, about }: SendingFile, part: Part): About {
  if (part.key !== undefined) return { encrypted: true };
  return part === file ? aboutOf({ ...about, ...file }, thumbnail?.asset ?? undefined) : aboutOf(part);
}

function isUploaded({ done }: Part): boolean {
  return done !== null && Date.now() - done < KEPT_MS;
}

function isDisplayed({ stage }: Active): boolean {
  return stage !== "copying" && stage !== "queueing";
}

/** What a message says of its files. */
function filesOf(sending: Sending): MessageFile[] {
  if (sending.attached?.length) return [...sending.attached];
  return sending.files.map(({ file, thumbnail, about }) => ({
    ...storedOf(file),
    ...about,
    ...(thumbnail === null ? {} : { thumbnail: storedOf(thumbnail) }),
  }));
}

export class Uploads {
  private readonly active = new Map<string, Active>();
  /** One each at a time: browsers have six connections to a server, and calls need some. */
  private readonly small = new Turns(1);
  private readonly large = new Turns(1);
  private last = 0;
  private isClosed = false;
  /** The keys of all calls that this engine has accepted or resumed. A repeat may arrive after its upload has finished. */
  private readonly calls = new Set<string>();

  constructor(
    private readonly api: Api,
    private readonly store: FileStore,
    private readonly owner: UploadsOwner,
  ) {}

  /** Goes on with what was kept. */
  resume(sending: Sending): void {
    const active = this.begin(sending, "uploading");
    this.tell(active);
    active.retry.start();
  }

  private begin(sending: Sending, stage: Active["stage"]): Active {
    const active: Active = {
      sending,
      retry: new Retry(() => this.work(active)),
      stop: new AbortController(),
      chosen: new Map(),
      sealed: new Map(),
      progress: new Map(),
      stage,
    };
    // After a restart, the clock may be behind the stored ids.
    this.last = Math.max(this.last, parseInt(sending.id.slice(2), 36));
    this.active.set(sending.id, active);
    this.calls.add(sending.call);
    return active;
  }

  /** Gives a message its position at once, and resolves when it is stored or cancelled. Rejects with `interrupted` if `close` comes first. */
  async add({ thread, key, text, replyTo, extras, files, attached, ttl = this.owner.ttl(thread) }: NewMessage): Promise<void> {
    if (this.isClosed) throw interrupted();
    if (this.calls.has(key)) return;
    const id = this.freshId();
    const active = this.begin({ id, call: key, thread, text, replyTo, extras, ttl, at: Date.now(), files: [], attached, error: null }, "copying");
    const { signal } = active.stop;
    // The rejection must not wait for the files, because another tab repeats an unanswered call for the next engine.
    const closing = new Promise<never>((_, reject) => signal.addEventListener("abort", () => signal.reason instanceof CallError && reject(signal.reason)));
    try {
      await Promise.race([closing, typeof files === "function" ? files().then((copies) => this.take(active, copies)) : this.take(active, files)]);
    } catch (error) {
      this.active.delete(id);
      this.calls.delete(key);
      this.owner.gone(thread, id);
      this.advance();
      throw error;
    }
    if (signal.reason instanceof CallError) throw signal.reason;
    // The user has cancelled it.
    if (signal.aborted) return;
    try {
      await this.store.save(active.sending, active.sealed);
      active.sealed.clear();
    } catch {
      if (signal.reason instanceof CallError) throw signal.reason;
      // The browser has no free space, so the message is sent only while this tab is open.
    }
    active.stage = "uploading";
    active.retry.start();
  }

  /** Displays a new message with its files, and encrypts them. */
  private async take(active: Active, files: readonly FileToSend[]): Promise<void> {
    const { sending, chosen, sealed } = active;
    const { id, thread } = sending;
    const partOf = (blob: Blob, name: string, type: string, keepLocation = false): Part => {
      chosen.set(name, blob);
      return { blob: name, ...(this.owner.isReadable(thread) ? {} : { key: freshFileKey() }), size: blob.size, type, keepLocation, asset: null, done: null };
    };
    sending.files = files.map((file, index) => ({
      file: partOf(file.blob, `${id}.${index}`, file.type, file.keepLocation),
      thumbnail: file.thumbnail === null ? null : partOf(file.thumbnail, `${id}.${index}.thumbnail`, file.thumbnail.type),
      about: descriptionOf({ ...file, durationMs: file.duration, voice: file.voice || null, preview: file.preview?.split(",").at(-1) }),
    }));
    active.stage = "storing";
    this.tell(active);
    try {
      for (const part of sending.files.flatMap(partsOf)) sealed.set(part.blob, await blobToStore(part, chosen.get(part.blob) as Blob));
    } catch (error) {
      throw error instanceof MessengerError ? error : new MessengerError("Cannot read the file", { code: "unreadable_file", cause: error });
    }
  }

  /** Returns the messages that one with the id `before` must wait for. Without an id, those that a new message must wait for. */
  private holding(thread: string, before?: string): Active[] {
    return [...this.active.values()].filter(
      ({ sending: { id, thread: other, error, mayBeOvertaken } }) =>
        error === null && !mayBeOvertaken && (before === undefined || id < before) && this.owner.follows(thread, other),
    );
  }

  holds(thread: string): boolean {
    return this.holding(thread).length > 0;
  }

  /** Continues the messages that are no longer held. */
  private advance(): void {
    for (const { sending, stage, retry } of this.active.values()) {
      if (stage === "behind" && this.holding(sending.thread, sending.id).length === 0) retry.start();
    }
  }

  /** Lets messages overtake the unfinished uploads before the message `id`. */
  async sendNow(thread: string, id: string): Promise<void> {
    const unfinished = this.holding(thread, id).filter(
      ({ sending, stage }) => stage === "copying" || !sending.files.flatMap(partsOf).every(isUploaded),
    );
    for (const { sending } of unfinished) sending.mayBeOvertaken = true;
    this.active.get(id)?.skipTurn?.();
    this.advance();
    for (const active of unfinished) if (active.stage === "uploading") await this.save(active);
  }

  /** The messages of a thread, oldest first. */
  of(thread: string): Message[] {
    return [...this.active.values()].filter((it) => it.sending.thread === thread && isDisplayed(it)).map((it) => this.shown(it));
  }

  private shown({ sending, progress, stage, skipTurn }: Active): Message {
    const { id, thread, text, replyTo, extras, at, error } = sending;
    const delay = stage === "behind" || skipTurn ? "behind_upload" : undefined;
    const outgoing = { ...extras, clientSeq: 0, threadId: thread, text, at, error, delay, files: filesOf(sending), as: id };
    const message = messageToSend(outgoing, this.owner.user, this.owner.device);
    const files = message.files.map((attachment, index): Attachment => {
      const file = sending.files[index];
      if (file === undefined) return attachment;
      return { ...attachment, id: file.file.blob, progress: file.file.done === null ? (progress.get(file) ?? 0) : null, error };
    });
    return { ...message, id, replyTo, files };
  }

  private tell(active: Active): void {
    if (this.active.has(active.sending.id) && isDisplayed(active)) this.owner.changed(this.shown(active));
  }

  /** Keeps how far it is. If that fails, some of it is uploaded again after a restart. */
  private async save({ sending, sealed }: Active): Promise<void> {
    if (sealed.size === 0 && this.active.has(sending.id)) await this.store.save(sending).catch(() => undefined);
  }

  /** Makes one attempt, and rejects if a retry may succeed. */
  private async work(active: Active): Promise<void> {
    const { sending, stop } = active;
    const { id, thread, files } = sending;
    if (stop.signal.aborted || sending.error !== null || !["uploading", "behind"].includes(active.stage)) return;
    // The engine that opens the key store resumes the message.
    if (this.owner.lacksKeys(thread)) return;
    active.stage = "uploading";
    try {
      if (!files.flatMap(partsOf).every(isUploaded)) await this.uploadInTurn(active);
      if (!this.active.has(id)) return;
      active.stage = this.holding(thread, id).length > 0 ? "behind" : "queueing";
      if (active.stage === "behind") return this.tell(active);
      // It stays listed until the outbox has it, so that a new message cannot overtake it.
      await this.owner.ready(sending, filesOf(sending));
      this.active.delete(id);
      // A repeated call was already queued, and has left its echo.
      this.owner.gone(thread, id);
    } catch (error) {
      if (!this.active.has(id)) return;
      active.stage = "uploading";
      if (isTransient(error)) throw error;
      sending.error = failureOf(error).code;
      await this.save(active);
      this.tell(active);
    }
    this.advance();
  }

  private uploadInTurn(active: Active): Promise<void> {
    const { files } = active.sending;
    const size = files.reduce((sum, { file }) => sum + file.size, 0);
    let uploading: Promise<void> | undefined;
    const uploadAll = async (): Promise<void> => {
      active.skipTurn = undefined;
      this.tell(active);
      for (const file of files) for (const part of partsOf(file)) if (!active.stop.signal.aborted) await this.upload(active, file, part);
    };
    return new Promise((resolve, reject) => {
      const start = (): Promise<void> => (uploading ??= uploadAll().then(resolve, reject));
      void (size < LARGE ? this.small : this.large).take(start);
      if (uploading) return;
      active.skipTurn = () => void start();
      this.tell(active);
    });
  }

  private async upload(active: Active, file: SendingFile, part: Part): Promise<void> {
    if (part.key === undefined && !this.owner.isReadable(active.sending.thread)) throw new MessengerError("The conversation is encrypted", { code: "kind_changed" });
    if (isUploaded(part)) return;
    if (part.done !== null) part.asset = part.done = null;
    const blob = active.sealed.get(part.blob) ?? (await this.store.blob(part.blob));
    if (blob === undefined) throw new MessengerError("The file is no longer available", { code: "unreadable_file" });
    const source = await plainSource(blob, part.key !== undefined || part.keepLocation);
    part.asset = await upload(this.api, source, metadataOf(file, part), {
      id: part.asset ?? undefined,
      signal: active.stop.signal,
      onBegin: (id) => {
        part.asset = id;
        return this.save(active);
      },
      onProgress: (sent) => {
        if (part !== file.file) return;
        active.progress.set(file, sent / source.size);
        this.tell(active);
      },
    });
    part.done = Date.now();
    await this.save(active);
  }

  /** Tries at once, as when a connection stands again. */
  run(): void {
    for (const { retry } of this.active.values()) retry.start();
  }

  /** Goes on with one that failed. */
  async resend(id: string): Promise<void> {
    const active = this.active.get(id);
    if (active === undefined) return;
    active.sending.error = null;
    await this.save(active);
    this.tell(active);
    active.retry.start();
  }

  /** A message to be uploaded again from the copies of its files; null if one is not here any more. */
  again({ threadId: thread, text, replyTo, files = [], ...rest }: Outgoing, copies: ReadonlyMap<string, Copy>): Sending | null {
    const partOf = ({ id, key, size, type }: StoredFile): Part | null => {
      const copy = copies.get(id);
      return copy === undefined ? null : { blob: copy.blob, ...(key === undefined ? {} : { key }), size, type, asset: null, done: null };
    };
    const again: SendingFile[] = [];
    for (const { id, key, size, type, thumbnail, ...about } of files) {
      const file = partOf({ id, size, type, ...(key === undefined ? {} : { key }) });
      const small = thumbnail === undefined ? null : partOf(thumbnail);
      if (file === null || (small === null && thumbnail !== undefined)) return null;
      again.push({ file, thumbnail: small, about });
    }
    const id = this.freshId();
    return { id, call: id, thread, text, replyTo: replyTo ?? null, extras: extrasOf(rest), ttl: this.owner.ttl(thread), at: Date.now(), files: again, error: null };
  }

  /** It follows those of all messages that are queued. */
  private freshId(): string {
    this.last = Math.max(Date.now(), this.last + 1);
    return `~${pendingId(this.last)}`;
  }

  async discard(id: string): Promise<void> {
    const active = this.active.get(id);
    if (active === undefined || active.stage === "queueing") return;
    this.active.delete(id);
    active.stop.abort();
    active.retry.close();
    this.owner.gone(active.sending.thread, id);
    this.advance();
    await this.store.drop(active.sending);
    for (const { asset } of active.sending.files.flatMap(partsOf)) {
      // What is left goes by itself after a day.
      if (asset !== null) giveUpUpload(this.api, asset).catch(() => undefined);
    }
  }

  /** A file of a message that is not uploaded yet, and what was chosen, if that was since this engine began. */
  find(id: string, file: string, isThumbnail: boolean): { part: Part; blob: Blob | undefined } | undefined {
    const active = this.active.get(id);
    const found = active?.sending.files.find((other) => other.file.blob === file);
    const part = isThumbnail ? found?.thumbnail : found?.file;
    return part == null ? undefined : { part, blob: active?.chosen.get(part.blob) };
  }

  attachedTo(id: string): Sending["attached"] {
    return this.active.get(id)?.sending.attached;
  }

  close(): void {
    this.isClosed = true;
    for (const { retry, stop } of this.active.values()) {
      retry.close();
      stop.abort(interrupted());
    }
    this.active.clear();
  }
}

/** The blobs of a message that was uploaded, as copies of its files. */
export function copiesOf({ thread, files }: Sending): Copy[] {
  return files.flatMap(partsOf).map(({ asset, blob, size }) => ({ asset: asset ?? "", blob, size, used: Date.now(), thread, message: "" }));
}
