/** Compiles the runner, its tests and the TypeScript drivers into .build/, with the sources and the tools of the TypeScript SDK. */
import { cp } from "node:fs/promises";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";

const at = (path) => fileURLToPath(new URL(path, import.meta.url));
const { build } = createRequire(at("../typescript/"))("esbuild");

await build({
  entryPoints: {
    runner: at("runner/main.ts"),
    driver: at("typescript/driver.ts"),
    chat: at("chat/driver.ts"),
    "display.test": at("chat/display.test.ts"),
    "checks.test": at("runner/checks.test.ts"),
    "scenario.test": at("runner/scenario.test.ts"),
  },
  outdir: at(".build"),
  outExtension: { ".js": ".mjs" },
  tsconfig: at("tsconfig.json"),
  bundle: true,
  platform: "node",
  format: "esm",
  logLevel: "warning",
  // `ws` is a CommonJS module.
  banner: { js: 'import { createRequire } from "node:module"; const require = createRequire(import.meta.url);' },
});
await cp(at("../typescript/src/encryption/wasm/messenger_bg.wasm"), at(".build/wasm/messenger_bg.wasm"));
