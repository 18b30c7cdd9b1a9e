// Compresses the built files once, as well as can be, so that no node does it for each visitor.
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join, relative, sep } from "node:path";
import { fileURLToPath } from "node:url";
import { brotliCompressSync, constants } from "node:zlib";

const dist = fileURLToPath(new URL("dist", import.meta.url));
const COMPRESSIBLE = /\.(?:html|js|css|svg|json|webmanifest|wasm)$/;
/** Bytes from which it is worth a second file. */
const SMALLEST = 512;
const page = await readFile(join(dist, "index.html"), "utf8");
/** What the sign-in form and the list need: the page, the files that it names (which include all static imports), and the encryption. */
const isLoadedFirst = (name) =>
  name === "index.html" || (name.startsWith("assets/") && page.includes(name)) || /^assets\/(?:worker|messenger_bg)-/.test(name);
/** Bytes of that, compressed. */
const LOADED_FIRST_MAX = 430_000;

let loadedFirst = 0;

for (const entry of await readdir(dist, { recursive: true, withFileTypes: true })) {
  const path = join(entry.parentPath, entry.name);
  if (!entry.isFile() || !COMPRESSIBLE.test(entry.name)) continue;
  const content = await readFile(path);
  const params = {
    [constants.BROTLI_PARAM_QUALITY]: 11,
    [constants.BROTLI_PARAM_LGBLOCK]: 16,
    [constants.BROTLI_PARAM_SIZE_HINT]: content.length,
  };
  // WebAssembly has many matches at short distances, so direct distance codes make it smaller.
  if (entry.name.endsWith(".wasm")) params[constants.BROTLI_PARAM_NDIRECT] = 15;
  const compressed = content.length < SMALLEST ? content : brotliCompressSync(content, { params });
  if (compressed !== content) await writeFile(`${path}.br`, compressed);
  if (isLoadedFirst(relative(dist, path).replaceAll(sep, "/"))) loadedFirst += compressed.length;
}
console.log(`a first visit loads ${String(loadedFirst)} bytes`);
if (loadedFirst > LOADED_FIRST_MAX) {
  throw new Error(
    `the first visit loads ${String(loadedFirst)} bytes, which exceeds the limit of ${String(LOADED_FIRST_MAX)} bytes; if the WebAssembly module is outdated, rebuild it with "make wasm"`,
  );
}
