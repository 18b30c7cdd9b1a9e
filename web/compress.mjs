// Compresses the built files once, as well as can be, so that no node does it for each visitor.
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { brotliCompressSync, constants } from "node:zlib";

const dist = fileURLToPath(new URL("dist", import.meta.url));
const COMPRESSIBLE = /\.(?:html|js|css|svg|json|webmanifest|wasm)$/;
/** Bytes from which it is worth a second file. */
const SMALLEST = 1024;
/** What every visit loads, the encryption included. The rest comes when it is first used. */
const LOADED_FIRST = /^(?:index|worker|messenger_bg)\b.*\.(?:html|js|css|wasm)$/;
/** Bytes of that, compressed. */
const LOADED_FIRST_MAX = 350_000;

let loadedFirst = 0;

for (const entry of await readdir(dist, { recursive: true, withFileTypes: true })) {
  const path = join(entry.parentPath, entry.name);
  if (!entry.isFile() || !COMPRESSIBLE.test(entry.name)) continue;
  const content = await readFile(path);
  if (content.length < SMALLEST) continue;
  const params = { [constants.BROTLI_PARAM_QUALITY]: 11, [constants.BROTLI_PARAM_SIZE_HINT]: content.length };
  const compressed = brotliCompressSync(content, { params });
  await writeFile(`${path}.br`, compressed);
  if (LOADED_FIRST.test(entry.name)) loadedFirst += compressed.length;
}
console.log(`a first visit loads ${String(loadedFirst)} bytes`);
if (loadedFirst > LOADED_FIRST_MAX) {
  throw new Error(`the first visit exceeds the limit of ${String(LOADED_FIRST_MAX)} bytes; if the WebAssembly module is outdated, rebuild it with "make wasm"`);
}
