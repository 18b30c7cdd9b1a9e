/**
 * Runs all tests (`npm test`), or writes the types of the API (`npm run generate`). MESSENGER_BIN names the program whose cluster is
 * used for it. Options go to Node's test runner.
 */
import { readdir, rm } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

const here = fileURLToPath(new URL(".", import.meta.url));
const out = fileURLToPath(new URL("../.test/", import.meta.url));
const files = (await readdir(here, { recursive: true })).filter((name) => name.endsWith(".ts"));
await rm(out, { recursive: true, force: true });

const common = { absWorkingDir: here, bundle: true, format: "esm", target: "es2022", sourcemap: "inline", logLevel: "warning" };
await build({
  ...common,
  entryPoints: files.filter((name) => name.endsWith(".test.ts") || name === "support/with-cluster.ts"),
  outdir: out,
  // The tests resolve paths relative to this one directory.
  entryNames: "[name]",
  outExtension: { ".js": ".mjs" },
  platform: "node",
  packages: "external",
});
const isTest = !process.argv.includes("--generate");
if (isTest) await build({ ...common, entryPoints: ["support/page.ts"], outdir: out, platform: "browser" });

process.setSourceMapsEnabled(true);
await import(`${out}with-cluster.mjs`);
