/** The format of encrypted files, by the vectors that the Rust client has too, and what is made of files that lie. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { safeType, type MessageFile } from "messenger-sdk";
import { attachmentOf, filesOf } from "../src/files/attachments.js";
import { blobOf } from "../src/files/download.js";
import { cleanFileName } from "../src/files/name.js";
import { FileCipher, freshFileKey, sealedSize } from "../src/files/sealed.js";
import { test } from "./support/test.js";

interface Vector {
  readonly key: string;
  readonly plain?: string;
  readonly sealed?: string;
  readonly length?: number;
  readonly sha256?: string;
}

const CHUNK = 65_536;
const vectors = JSON.parse(await readFile(new URL("../../../client/testdata/files.json", import.meta.url), "utf8")) as Vector[];
const made = (length: number): Uint8Array<ArrayBuffer> => Uint8Array.from({ length }, (_, at) => at % 251);
const bytesOf = async (blob: Blob): Promise<Buffer<ArrayBuffer>> => Buffer.from(await blob.arrayBuffer());
const opened = async (cipher: FileCipher, sealed: Blob, first?: number, end?: number): Promise<Buffer> =>
  bytesOf(await blobOf(sealed.stream().pipeThrough(cipher.opening(first, end)), ""));

void test("files are encrypted as the vectors have it, and open again", async () => {
  assert.ok(vectors.length > 5);
  for (const { key, plain, sealed, length = 0, sha256 } of vectors) {
    const file = plain === undefined ? made(length) : Buffer.from(plain, "base64");
    const cipher = await FileCipher.of(key, file.length);
    const all = await cipher.sealAll(new Blob([file]));
    const bytes = await bytesOf(all);
    if (sealed !== undefined) assert.equal(bytes.toString("base64"), sealed);
    else assert.equal(createHash("sha256").update(bytes).digest("hex"), sha256, String(length));
    assert.equal(bytes.length, sealedSize(file.length));
    assert.ok((await opened(cipher, all)).equals(file));
  }
});

void test("any range is the same when it is encrypted by itself, and its chunks open by themselves", async () => {
  const file = new Blob([made(3 * CHUNK + 5)]);
  const cipher = await FileCipher.of(freshFileKey(), file.size);
  const all = await bytesOf(await cipher.sealAll(file));
  for (const [from, to] of [[0, 1], [CHUNK + 15, CHUNK + 17], [CHUNK, 3 * CHUNK], [all.length - 1, all.length], [5, all.length]] as const) {
    assert.ok(Buffer.from(await cipher.seal(file, from, to)).equals(all.subarray(from, to)), `${String(from)}-${String(to)}`);
  }
  const middle = new Blob([all.subarray(cipher.placeOf(1), cipher.placeOf(3))]);
  assert.ok((await opened(cipher, middle, 1, 3)).equals(await bytesOf(file.slice(CHUNK, 3 * CHUNK))));
});

void test("a file that was cut, lengthened, changed or reordered does not open, nor with a size that lies", async () => {
  const file = new Blob([made(2 * CHUNK)]);
  const key = freshFileKey();
  const cipher = await FileCipher.of(key, file.size);
  const all = await bytesOf(await cipher.sealAll(file));
  const sealedChunk = cipher.placeOf(1);
  const changed = Buffer.from(all);
  changed[CHUNK + 40] = (changed[CHUNK + 40] ?? 0) ^ 1;
  const swapped = Buffer.concat([all.subarray(sealedChunk), all.subarray(0, sealedChunk)]);
  for (const wrong of [all.subarray(0, -1), all.subarray(0, sealedChunk), Buffer.concat([all, Buffer.of(0)]), changed, swapped]) {
    await assert.rejects(opened(cipher, new Blob([new Uint8Array(wrong)])), { code: "damaged" });
  }
  // The first chunk alone, said to be the whole.
  await assert.rejects(opened(await FileCipher.of(key, CHUNK), new Blob([all.subarray(0, sealedChunk)])), { code: "damaged" });
  for (const size of [-1, 0.5, NaN, 2 ** 53]) await assert.rejects(FileCipher.of(key, size), { code: "damaged" });
  for (const wrong of ["", "x", "AAAA"]) await assert.rejects(FileCipher.of(wrong, 1), { code: "damaged" });
});

void test("what a page runs is never the type of a file", () => {
  for (const type of ["image/png", "video/mp4", "audio/webm;codecs=opus"]) assert.equal(safeType(type), type);
  for (const type of ["text/html", "image/svg+xml", "application/xhtml+xml", "image/png+xml", "", "x image/png"]) {
    assert.equal(safeType(type), "application/octet-stream", type);
  }
});

void test("files of messages that are not encrypted are attachments, without what is too long", () => {
  const file: MessageFile = {
    id: "asset-1",
    size: 5,
    type: "audio/ogg",
    name: "ü.ogg",
    durationMs: 7,
    voice: true,
    thumbnail: { id: "asset-2", size: 1, type: "image/webp" },
  };
  assert.deepEqual(filesOf([attachmentOf(file)]), [file]);
  const long = attachmentOf({ ...file, preview: "x".repeat(1_000) });
  assert.deepEqual(filesOf([long]), [file]);
  const lies = { id: "asset-3", size: "7", type: 7, name: {}, width: "9", thumbnail: { id: 7 } };
  assert.deepEqual(filesOf([{ id: "other" }, lies]), [{ id: "asset-3", size: 0, type: "application/octet-stream" }]);
});

void test("file names are shortened, keep their extension and lose direction overrides", () => {
  assert.equal(cleanFileName(`${"写".repeat(88)}.jpeg`), `${"写".repeat(83)}.jpeg`);
  assert.equal(cleanFileName(`${"😀".repeat(70)}.tar.gz`), `${"😀".repeat(62)}.tar.gz`);
  assert.equal(cleanFileName(`a.${"b".repeat(300)}`), `a.${"b".repeat(253)}`);
  assert.equal(cleanFileName(" photo\u202egpj.exe"), "photogpj.exe");
  assert.equal(cleanFileName("👩\u200d💻.png"), "👩\u200d💻.png");
});
