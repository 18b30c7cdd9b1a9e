/** Resumable uploads by a client that others wrote. */
import assert from "node:assert/strict";
import { Messenger } from "messenger-sdk";
import { Upload, type UploadOptions } from "tus-js-client";
import type { Addresses } from "./support/place.js";
import { test } from "./support/test.js";

const { servers } = JSON.parse(process.env["SDK_TEST"] ?? "") as Addresses;
const [first = "", second = ""] = servers;
const CHUNK = 1_000_000;

void test("tus-js-client uploads, and goes on through another node", { timeout: 120_000 }, async () => {
  const username = `ann-${Date.now().toString(36)}`;
  const ann = await Messenger.register({ servers }, { username, password: "correct horse battery" });
  const file = Buffer.from(Uint8Array.from({ length: 5 * CHUNK + 17 }, (_, at) => (at * 7) % 253));
  const headers = { Authorization: `Bearer ${(await ann.session?.token()) ?? ""}` };
  const metadata = { filename: "Tagebuch – März.txt", filetype: "application/x-diary" };
  const options = { headers, metadata, chunkSize: CHUNK, storeFingerprintForResuming: false, retryDelays: [0, 200, 500, 1_000] };

  const begun = await new Promise<string>((resolve, reject) => {
    const onChunkComplete: UploadOptions["onChunkComplete"] = (_size, accepted) => {
      if (accepted < 2 * CHUNK) return;
      void upload.abort().then(() => {
        resolve(upload.url ?? "");
      });
    };
    const upload = new Upload(file, { ...options, endpoint: `${first}/v1/media`, onChunkComplete, onError: reject });
    upload.start();
  });
  const id = new URL(begun).pathname.split("/").at(-1) ?? "";

  let came = 0;
  await new Promise<void>((resolve, reject) => {
    const onProgress = (sent: number): void => {
      came ||= sent;
    };
    const done = (): void => {
      resolve();
    };
    const upload = new Upload(file, { ...options, uploadUrl: `${second}/v1/media/${id}`, onProgress, onError: reject, onSuccess: done });
    upload.start();
  });
  assert.ok(came >= 2 * CHUNK, `it went on from ${String(came)}`);

  const stored = await ann.files.download({ id, size: file.length, type: "" });
  assert.ok(Buffer.from(await stored.arrayBuffer()).equals(file));
  await ann.close();
});
