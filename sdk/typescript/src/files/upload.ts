/** Uploads the bytes of one file, in one request or, larger ones, by the tus protocol, which goes on where it broke off. */
import type { Api, RawAnswer } from "../api.js";
import { MessengerError } from "../errors.js";
import type { Asset } from "../generated/schema.js";
import { problemOf } from "../problem.js";
import type { Bytes } from "./sealed.js";

/** Bytes up to which a file goes in one request. */
const ONE_REQUEST = 256 * 1024;
/** Bytes of a piece at least and at most; the node keeps whole ones of 2 MiB as they are. */
const PIECE_MIN = 64 * 1024;
const PIECE_MAX = 8 * 1024 * 1024;
/** Milliseconds in which a piece should be there: progress shows, and what breaks off costs little. */
const PIECE_MS = 2_000;
/** Bytes in a millisecond that come of a whole file at least, or it is tried again. */
const SLOWEST = 10;
/** Milliseconds that a piece has beyond the usual limit; what came of it by then is kept. */
const PIECE_EXTRA_MS = 5_000;
/** Times that nothing more may have come in a row. */
const FRUITLESS_MAX = 5;

/** The data to upload. */
export interface Source {
  readonly size: number;
  /** Returns a byte range. Repeated calls must return the same bytes. */
  bytes(from: number, to: number): Promise<Blob | Bytes>;
}

/** File metadata that is sent to the server. */
export interface About {
  readonly encrypted?: boolean;
  readonly file_name?: string | undefined;
  readonly file_type?: string | undefined;
  readonly width?: number | undefined;
  readonly height?: number | undefined;
  readonly duration_ms?: number | undefined;
  readonly thumbnail_id?: string | undefined;
}

export interface Progress {
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((sent: number) => void) | undefined;
  /** The id of an interrupted upload to resume. */
  readonly id?: string | undefined;
  /** Called with the upload's id, which can be used to resume it. */
  readonly onBegin?: ((id: string) => void | Promise<void>) | undefined;
}

const TUS = { "Tus-Resumable": "1.0.0" };
const MORE = { ...TUS, "Content-Type": "application/offset+octet-stream" };
const isGone = (status: number): boolean => status === 404 || status === 410;

/** Uploads a file and returns its id. After a retryable error, call it again with the id that was passed to `onBegin`. */
export async function upload(api: Api, source: Source, about: About, progress: Progress = {}): Promise<string> {
  const { id, onBegin } = progress;
  if (id === undefined && source.size <= ONE_REQUEST) return uploadAtOnce(api, source, about, progress);
  const came = id === undefined ? undefined : await offsetOf(api, id, progress.signal);
  if (id !== undefined && came !== undefined) return goOn(api, id, source, came, progress);
  // One that was given up a day ago is no more.
  const begun = await begin(api, source, about, progress.signal);
  await onBegin?.(begun);
  return goOn(api, begun, source, 0, progress);
}

async function uploadAtOnce(api: Api, source: Source, { file_type, ...about }: About, { signal, onProgress }: Progress): Promise<string> {
  const said = Object.entries(about).filter(([, value]) => value !== undefined);
  const query = new URLSearchParams(said.map(([name, value]) => [name, String(value)])).toString();
  const answer = await api.answer({
    method: "POST",
    path: query === "" ? "/v1/assets" : `/v1/assets?${query}`,
    headers: { "Content-Type": file_type ?? "application/octet-stream" },
    body: await source.bytes(0, source.size),
    extra: source.size / SLOWEST,
    signal,
  });
  const { id } = JSON.parse(expect(answer).body) as Asset;
  onProgress?.(source.size);
  return id;
}

/** `Upload-Metadata`: names, and values in base64 of their UTF-8. */
function metadataOf({ file_name, file_type, ...about }: About): string {
  const said = Object.entries({ filename: file_name, filetype: file_type, ...about }).filter(([, value]) => value !== undefined);
  const encoded = (value: unknown): string => btoa(String.fromCharCode(...new TextEncoder().encode(String(value))));
  return said.map(([name, value]) => `${name} ${encoded(value)}`).join(",");
}

async function begin(api: Api, source: Source, about: About, signal: AbortSignal | undefined): Promise<string> {
  const headers = { ...TUS, "Upload-Length": String(source.size), "Upload-Metadata": metadataOf(about) };
  const { headers: said } = expect(await api.answer({ method: "POST", path: "/v1/media", headers, signal }));
  const id = said.get("Location")?.split("/").at(-1);
  if (!id) throw new MessengerError("Invalid response", { code: "protocol", detail: "missing Location header" });
  return id;
}

function pathOf(id: string): string {
  return `/v1/media/${encodeURIComponent(id)}`;
}

/** How much of an upload has come; `undefined` if there is none any more. */
async function offsetOf(api: Api, id: string, signal: AbortSignal | undefined): Promise<number | undefined> {
  const answer = await api.answer({ method: "HEAD", path: pathOf(id), headers: TUS, signal });
  return isGone(answer.status) ? undefined : offsetIn(expect(answer));
}

function offsetIn({ headers }: RawAnswer): number {
  const offset = Number(headers.get("Upload-Offset") ?? NaN);
  if (Number.isSafeInteger(offset)) return offset;
  throw new MessengerError("Invalid response", { code: "protocol", detail: "missing or invalid Upload-Offset header" });
}

async function goOn(api: Api, id: string, source: Source, came: number, { signal, onProgress }: Progress): Promise<string> {
  let piece = ONE_REQUEST;
  let fruitless = 0;
  onProgress?.(came);
  for (let offset = came; offset < source.size; ) {
    const body = await source.bytes(offset, Math.min(offset + piece, source.size));
    const begun = Date.now();
    const headers = { ...MORE, "Upload-Offset": String(offset) };
    const answer = await api.answer({ method: "PATCH", path: pathOf(id), headers, body, extra: PIECE_EXTRA_MS, signal });
    // A try whose answer was lost, or which broke off, left something.
    const isElsewhere = answer.status === 409 || isGone(answer.status);
    const next = isElsewhere ? await offsetOf(api, id, signal) : offsetIn(expect(answer));
    if (next === undefined) throw gone();
    fruitless = next > offset ? 0 : fruitless + 1;
    if (fruitless > FRUITLESS_MAX) throw stuck();
    offset = next;
    onProgress?.(offset);
    const speed = PIECE_MS / Math.max(Date.now() - begun, 1);
    piece = Math.round(Math.min(Math.max(piece * Math.min(Math.max(speed, 0.25), 2), PIECE_MIN), PIECE_MAX));
  }
  return id;
}

function gone(): MessengerError {
  return new MessengerError("The upload no longer exists", { code: "not_found", status: 404, retryable: true, detail: "a retry restarts it" });
}

function stuck(): MessengerError {
  return new MessengerError("The upload stalled", { code: "unavailable", retryable: true, detail: "the server stored no new data" });
}

function expect(answer: RawAnswer): RawAnswer {
  if (answer.status < 300) return answer;
  throw problemOf(answer.status, answer.body, answer.retryAfter);
}

/** Deletes a partial or complete upload that no message references. */
export async function giveUpUpload(api: Api, id: string): Promise<void> {
  const answer = await api.answer({ method: "DELETE", path: pathOf(id), headers: TUS });
  if (answer.status >= 300 && !isGone(answer.status)) throw problemOf(answer.status, answer.body, answer.retryAfter);
}
