// Starts the encryption worker on a page whose origin is not the node's.

import wasmUrl from "#sdk/encryption/wasm/messenger_bg.wasm?url";
import workerUrl from "#sdk/encryption/worker.ts?worker&url";
import type { EncryptionModule } from "messenger-sdk/chat";
import { forgetEncryption, openEncryption } from "messenger-sdk/encryption";

/** During a rolling upgrade, a load balancer may first choose a node that has other files. */
const ROUNDS = 3;
const DOWNLOAD_MS = 30_000;

/** Loads a file into the browser's cache, where the worker finds it. */
async function preload(url: URL): Promise<void> {
  const response = await fetch(url, { signal: AbortSignal.timeout(DOWNLOAD_MS) });
  if (!response.ok) throw new Error(`${url.href} returned ${response.status}`);
  await response.arrayBuffer();
}

/** Returns the worker's URL on the first server that has the files of this build. */
async function locateWorker(servers: readonly string[]): Promise<URL> {
  let failure: unknown;
  for (let round = 0; round < ROUNDS; round++) {
    for (const server of new Set([new URL(workerUrl).origin, ...servers])) {
      const onServer = (url: string): URL => new URL(new URL(url).pathname, server);
      try {
        await Promise.all([workerUrl, wasmUrl].map(onServer).map(preload));
        return onServer(workerUrl);
      } catch (error) {
        failure = error;
      }
    }
  }
  const advice = "If the cluster was upgraded, reload the page.";
  throw new Error(`The encryption module could not be downloaded (${String(failure)}). ${advice}`);
}

export function encryptionFrom(servers: readonly string[]): EncryptionModule {
  return {
    forgetEncryption,
    async openEncryption(options) {
      // A worker's script must have the page's origin, but it can import from any origin.
      const script = new Blob([`import ${JSON.stringify(await locateWorker(servers))};`], { type: "text/javascript" });
      // The URL is not revoked, because the SDK starts another worker after a storage failure.
      const url = URL.createObjectURL(script);
      return openEncryption({ ...options, startWorker: () => new Worker(url, { type: "module" }) });
    },
  };
}
