/** Downloads files, and opens them as they come. */
import type { Api } from "../api.js";
import { Backoff, sleep, USUAL_PAUSE } from "../backoff.js";
import type { MessageFile } from "../encryption/types.js";
import { MessengerError } from "../errors.js";
import { problemOf } from "../problem.js";
import { CHUNK, FileCipher, sealedSize } from "./sealed.js";

/** The properties needed to download a file or thumbnail. */
export type StoredFile = Pick<MessageFile, "id" | "key" | "size" | "type">;

export interface DownloadOptions {
  readonly signal?: AbortSignal;
  /** Called periodically with the progress in bytes. `of` is the size declared by the sender. */
  readonly onProgress?: (received: number, of: number) => void;
}

/** Tries in a row that bring nothing, after which a download ends. */
const FRUITLESS_MAX = 5;

/** Milliseconds without a byte after which a connection is taken for dead. */
const SILENCE = 8_000;

/** Types that a browser shows and runs nothing of. Senders choose the type, and a page may be one. */
const SHOWN = /^(?:image\/(?:png|jpeg|gif|webp|avif|bmp)|(?:audio|video)\/[\w.+-]+)(?:;|$)/i;

/** Returns `type` if a page can safely display it, and `application/octet-stream` otherwise. */
export function safeType(type: string): string {
  return SHOWN.test(type) ? type : "application/octet-stream";
}

function broke(detail: string, cause?: unknown): MessengerError {
  return new MessengerError("The download was interrupted", { code: "unreachable", retryable: true, detail, cause });
}

/** React Native's `Blob` can neither be streamed nor be created from bytes. */
const hasBlobStreams = (): boolean => "stream" in Blob.prototype;
const unsupported = (): MessengerError => new MessengerError("This platform can download only whole files", { code: "unsupported" });

type Reader = ReadableStreamDefaultReader<Uint8Array>;

/** The next bytes; rejects if none come for too long, or when the signal says so. */
function next(reader: Reader, signal: AbortSignal | undefined): ReturnType<Reader["read"]> {
  return new Promise((resolve, reject) => {
    const end = (error: Error): void => {
      reader.cancel().catch(() => undefined);
      reject(error);
    };
    const abort = (): void => {
      end(signal?.reason as Error);
    };
    const timer = setTimeout(end, SILENCE, broke(`no data received for ${String(SILENCE / 1000)} s`));
    signal?.addEventListener("abort", abort, { once: true });
    const over = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", abort);
    };
    reader.read().then(resolve, reject).finally(over);
  });
}

/** Streams a file's stored bytes, without decrypting them, from `from` up to `to`. An interrupted download resumes on another node. */
export function storedBytes(api: Api, id: string, from = 0, to = Infinity, signal?: AbortSignal): ReadableStream<Uint8Array> {
  if (typeof ReadableStream === "undefined") throw unsupported();
  const path = `/v1/assets/${encodeURIComponent(id)}`;
  const backoff = new Backoff(USUAL_PAUSE, api.servers.count);
  let reader: Reader | undefined;
  let tag: string | null = null;
  let end = to;
  let at = from;
  let fruitless = 0;

  const open = async (): Promise<Reader | undefined> => {
    const isWhole = at === 0 && to === Infinity;
    const range = { Range: `bytes=${String(at)}-${to === Infinity ? "" : String(to - 1)}` };
    const answer = await api.answer({ method: "GET", path, headers: isWhole ? {} : range, isStream: true, signal });
    if (answer.status >= 300) throw problemOf(answer.status, answer.body, answer.retryAfter);
    const found = answer.headers.get("ETag");
    if ((!isWhole && answer.status !== 206) || (tag !== null && tag !== found)) throw broke("the file changed on the server");
    tag = found;
    const length = answer.headers.get("Content-Length");
    if (end === Infinity && length !== null) end = at + Number(length);
    return answer.stream?.getReader();
  };

  return new ReadableStream<Uint8Array>({
    async pull(controller) {
      for (;;) {
        const server = api.servers.favourite;
        let problem: unknown;
        try {
          if (signal?.aborted) throw signal.reason;
          reader ??= await open();
          const read = reader && (await next(reader, signal));
          if (read?.done === false) {
            at += read.value.length;
            fruitless = 0;
            controller.enqueue(read.value);
            return;
          }
          if (at >= end || end === Infinity) {
            controller.close();
            return;
          }
        } catch (error) {
          if (signal?.aborted) throw new MessengerError("The download was aborted", { code: "aborted", cause: signal.reason });
          // What `open` could not get was tried everywhere.
          if (reader === undefined) throw error;
          problem = error;
        }
        reader = undefined;
        fruitless += 1;
        if (fruitless > FRUITLESS_MAX) throw broke(`${String(at)} bytes received`, problem);
        api.servers.moveOn(server);
        await sleep(backoff.next(), signal).catch(() => undefined);
      }
    },
    async cancel(reason) {
      await reader?.cancel(reason);
    },
  });
}

/** Reads a file's stored bytes from `from` up to `to`, or to the end if `to` is omitted. */
export type ReadStored = (from?: number, to?: number) => ReadableStream<Uint8Array>;

/** Streams and decrypts a byte range of a file. Only the chunks that contain the range are read. */
export async function openStored(
  read: ReadStored,
  { key, size }: Pick<StoredFile, "key" | "size">,
  { from = 0, to = size }: { readonly from?: number; readonly to?: number } = {},
): Promise<ReadableStream<Uint8Array>> {
  const isWhole = from === 0 && to >= size;
  if (key === undefined) return isWhole ? read() : read(from, to);
  const cipher = await FileCipher.of(key, size);
  if (isWhole) return read().pipeThrough(cipher.opening());
  const [first, end] = [Math.floor(from / CHUNK), Math.ceil(Math.min(to, size) / CHUNK)];
  const chunks = read(cipher.placeOf(first), Math.min(cipher.placeOf(end), sealedSize(size)));
  return chunks.pipeThrough(cipher.opening(first, end)).pipeThrough(between(from - first * CHUNK, to - first * CHUNK));
}

/** Streams and decrypts a file, or a byte range of it, from the server. */
export function fileStream(
  api: Api,
  file: StoredFile,
  { signal, ...range }: { readonly from?: number; readonly to?: number; readonly signal?: AbortSignal } = {},
): Promise<ReadableStream<Uint8Array>> {
  return openStored((from, to) => storedBytes(api, file.id, from, to, signal), file, range);
}

/** Lets through the bytes from one place to another. */
function between(from: number, to: number): TransformStream<Uint8Array, Uint8Array> {
  let at = 0;
  return new TransformStream<Uint8Array, Uint8Array>({
    transform(bytes, controller) {
      const part = bytes.subarray(Math.max(from - at, 0), Math.max(to - at, 0));
      at += bytes.length;
      if (part.length > 0) controller.enqueue(part);
    },
  });
}

/** Collects a stream into a `Blob`. Browsers keep large blobs on disk. */
export async function blobOf(stream: ReadableStream<Uint8Array>, type: string, onBytes?: (count: number) => void): Promise<Blob> {
  if (!hasBlobStreams()) return stream.cancel().then(() => Promise.reject(unsupported()));
  const GATHERED = 4 * 1024 * 1024;
  const parts: Blob[] = [];
  let gathered: Uint8Array<ArrayBuffer>[] = [];
  let waiting = 0;
  let count = 0;
  const gather = (): void => {
    parts.push(new Blob(gathered));
    gathered = [];
    waiting = 0;
  };
  const reader = stream.getReader();
  for (;;) {
    const { done, value } = await reader.read();
    if (done) break;
    gathered.push(value as Uint8Array<ArrayBuffer>);
    waiting += value.length;
    count += value.length;
    if (waiting >= GATHERED) gather();
    onBytes?.(count);
  }
  gather();
  return new Blob(parts, { type });
}

/** Downloads an attachment or its thumbnail. */
export async function downloadFile(api: Api, file: StoredFile, { signal, onProgress }: DownloadOptions = {}): Promise<Blob> {
  if (!hasBlobStreams() && file.key === undefined) {
    // The transfer may take 20 ms per kB.
    const extra = Math.ceil(file.size / 50);
    const limit = AbortSignal.any([AbortSignal.timeout(30_000 + extra), ...(signal ? [signal] : [])]);
    const answer = await api.answer({
      method: "GET",
      path: `/v1/assets/${encodeURIComponent(file.id)}`,
      isFile: true,
      extra,
      signal: limit,
    });
    if (!answer.file) throw problemOf(answer.status, answer.body, answer.retryAfter);
    return answer.file.slice(0, answer.file.size, safeType(file.type));
  }
  const stream = await fileStream(api, file, signal === undefined ? {} : { signal });
  return blobOf(stream, safeType(file.type), (count) => onProgress?.(count, file.size));
}
