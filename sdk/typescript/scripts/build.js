/**
 * Compiles src/ into dist/. If no input has changed, it leaves dist/ untouched, because running tests may be reading it.
 * Arguments are passed to tsc.
 */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";

process.chdir(fileURLToPath(new URL("..", import.meta.url)));

const sources = readdirSync("src", { recursive: true }).map((name) => `src/${name}`);
const hash = createHash("sha256");
for (const path of [...sources.sort(), "package.json", "package-lock.json", "tsconfig.json", "tsconfig.build.json", "scripts/build.js"]) {
  if (statSync(path, { throwIfNoEntry: false })?.isFile()) hash.update(`${path}\0`).update(readFileSync(path));
}
const wanted = hash.digest("hex");

if (!existsSync("dist") || !existsSync(".built") || readFileSync(".built", "utf8") !== wanted) {
  for (const path of [".built", "dist"]) rmSync(path, { recursive: true, force: true });
  const compiler = createRequire(import.meta.url).resolve("typescript/bin/tsc");
  try {
    execFileSync(process.execPath, [compiler, "--project", "tsconfig.build.json", ...process.argv.slice(2)], { stdio: "inherit" });
  } catch {
    // The compiler has printed its errors.
    process.exit(1);
  }
  cpSync("src/encryption/wasm", "dist/encryption/wasm", { recursive: true });
  writeFileSync(".built", wanted);
}
