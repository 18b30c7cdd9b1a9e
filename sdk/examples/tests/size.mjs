// Measures what the packed components and SDK add to a Vite application, without React and encryption, and enforces the limit.

import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { join } from "node:path";
import { brotliCompressSync, gzipSync } from "node:zlib";

const LIMIT_BYTES = 96_000;
const ENTRY = `import "messenger-react/styles.css";
  import { ChatProvider, ConversationList, Conversation, MessageList, Composer, ReplyThread } from "messenger-react";
  globalThis.used = [ChatProvider, ConversationList, Conversation, MessageList, Composer, ReplyThread];`;

const { build } = await import(createRequire(new URL("../../../web/", import.meta.url)).resolve("vite"));
const root = join(import.meta.dirname, "../next");
const input = join(root, "entry.js");
const { output } = await build({
  root,
  configFile: false,
  logLevel: "error",
  plugins: [{ name: "entry", resolveId: (id) => (id === input ? id : null), load: (id) => (id === input ? ENTRY : null) }],
  build: { write: false, rolldownOptions: { input, external: /^react($|\/)/ } },
});

const initial = new Set(output.filter((file) => file.isEntry || file.fileName.endsWith(".css")));
assert.equal(initial.size, 2, "the build has one entry and one stylesheet");
for (const { imports = [] } of initial) for (const file of output) if (imports.includes(file.fileName)) initial.add(file);

const files = output.map((file) => {
  const content = file.code ?? file.source;
  return {
    name: file.fileName,
    isInitial: initial.has(file),
    gzip: gzipSync(content, { level: 9 }).length,
    brotli: brotliCompressSync(content).length,
  };
});

function report(title, includes) {
  const [gzip, brotli] = ["gzip", "brotli"].map((format) => files.filter(includes).reduce((sum, file) => sum + file[format], 0));
  console.log(`${title}: ${(gzip / 1000).toFixed(1)} KB gzip, ${(brotli / 1000).toFixed(1)} KB Brotli`);
  return gzip;
}

const bytes = report("Initial JavaScript and CSS", (file) => file.isInitial);
report("With all on-demand code", (file) => !/\/(?:emoji|language)-/.test(file.name));
report("With all on-demand code, languages and emoji data", () => true);
if (bytes > LIMIT_BYTES) console.table(files);
assert.ok(bytes <= LIMIT_BYTES, `the initial size is ${bytes} bytes with gzip, but the limit is ${LIMIT_BYTES}`);
