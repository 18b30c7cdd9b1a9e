/**
 * Compiles src/ into dist/. If no input has changed, it leaves dist/ untouched, because running tests may be reading it.
 * Arguments are passed to tsc.
 */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { copyFileSync, existsSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import { EMOJI_LANGUAGES } from "./catalogues.js";
import { emojiModule, namesModule } from "./emoji.js";
import "./strings.js";
import { stylesheet } from "./styles.js";

process.chdir(fileURLToPath(new URL("..", import.meta.url)));
const { resolve } = createRequire(import.meta.url);
const filesIn = (folder) =>
  readdirSync(folder, { recursive: true })
    .map((name) => `${folder}/${name}`)
    .sort();

function build(out) {
  if (!existsSync("../typescript/dist")) throw new Error('the SDK is not built: run "npm ci" in sdk/typescript');
  rmSync(out, { recursive: true, force: true });
  try {
    const options = ["--project", "tsconfig.build.json", "--outDir", out, ...process.argv.slice(2)];
    execFileSync(process.execPath, [resolve("typescript/bin/tsc"), ...options], { stdio: "inherit" });
  } catch {
    // The compiler has printed its errors.
    process.exit(1);
  }
  for (const path of filesIn(out).filter((path) => path.endsWith(".js") && !path.endsWith("jsx-runtime.js"))) {
    const top = "../".repeat(path.split(/[\\/]/).length - 2) || "./";
    const code = readFileSync(path, "utf8").replace('"react/jsx-runtime"', `"${top}jsx-runtime.js"`);
    writeFileSync(path, code.replace(/virtual:(emoji-[\w-]+)/g, `${top}emoji/$1.js`));
  }
  for (const language of EMOJI_LANGUAGES)
    writeFileSync(`${out}/emoji/emoji-${language}.js`, emojiModule(resolve(`emojibase-data/${language.toLowerCase()}/compact.json`)));
  writeFileSync(`${out}/emoji/emoji-names.js`, namesModule(resolve("emojibase-data/en/compact.json")));
  copyFileSync(resolve("emojibase-data/LICENSE"), `${out}/emoji/LICENSE.emojibase`);
  writeFileSync(`${out}/styles.css`, stylesheet());
}

const hash = createHash("sha256");
for (const path of [...filesIn("src"), ...filesIn("scripts"), "package-lock.json", "tsconfig.json", "tsconfig.build.json"]) {
  if (statSync(path, { throwIfNoEntry: false })?.isFile()) hash.update(`${path}\0`).update(readFileSync(path));
}
const wanted = hash.digest("hex");

if (!existsSync("dist") || !existsSync(".built") || readFileSync(".built", "utf8") !== wanted) {
  build(".building");
  rmSync("dist", { recursive: true, force: true });
  renameSync(".building", "dist");
  writeFileSync(".built", wanted);
}
