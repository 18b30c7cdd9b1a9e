/** The package as others install it, and the README's example in it. */
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Addresses } from "./support/place.js";
import { until } from "./support/place.js";
import { test } from "./support/test.js";

const { folder, servers } = JSON.parse(process.env["SDK_TEST"] ?? "") as Addresses;
const root = fileURLToPath(new URL("..", import.meta.url));
const elsewhere = join(folder, "elsewhere");

interface Manifest {
  readonly version: string;
  readonly dependencies: object;
  readonly devDependencies: Readonly<Record<string, string>>;
  readonly peerDependencies: Readonly<Record<string, string>>;
  readonly exports: object;
}

const read = async (path: string): Promise<Manifest> => JSON.parse(await readFile(join(root, path), "utf8")) as Manifest;

void test("the package of a git URL combines this package and the React components", async () => {
  const [own, react, outer] = [await read("package.json"), await read("../react/package.json"), await read("../../package.json")];
  assert.deepEqual([outer.version, outer.dependencies], [own.version, { ...react.dependencies, ...own.dependencies }]);
  // A narrower range would stop an application with an older React from installing the SDK alone.
  assert.deepEqual(outer.peerDependencies, { react: "*" });
  const tools = { ...react.devDependencies, ...own.devDependencies };
  for (const [name, version] of Object.entries(outer.devDependencies)) assert.equal(version, tools[name], name);
  const moved = ({ exports }: Manifest, directory: string): Record<string, unknown> =>
    JSON.parse(JSON.stringify(exports).replaceAll("./dist/", `./sdk/${directory}/dist/`)) as Record<string, unknown>;
  const expected = moved(own, "typescript");
  for (const [path, target] of Object.entries(moved(react, "react"))) {
    if (path !== "./package.json") expected[`./react${path.slice(1)}`] = target;
  }
  assert.deepEqual(outer.exports, expected);
});

void test("the packed package installs elsewhere, with types, and the README's chat runs there", { timeout: 180_000 }, async () => {
  await mkdir(elsewhere);
  const packed = execFileSync("npm", ["pack", "--silent", "--ignore-scripts", "--pack-destination", folder], { cwd: root, encoding: "utf8" }).trim();
  await writeFile(join(elsewhere, "package.json"), '{ "type": "module" }');
  execFileSync("npm", ["install", "--prefer-offline", "--no-audit", "--no-fund", join(folder, packed)], { cwd: elsewhere, stdio: "pipe" });

  await writeFile(
    join(elsewhere, "typed.ts"),
    `import { Messenger, type KeptMessage } from "messenger-sdk";
     import { fileStorage } from "messenger-sdk/node";
     export const resumed: Promise<Messenger | undefined> = Messenger.resume({ servers: "http://localhost", storage: fileStorage("x") });
     export const texts = (messages: KeptMessage[]): string[] => messages.map(({ text }) => text);`,
  );
  const compiler = join(root, "node_modules/typescript/bin/tsc");
  const options = ["--strict", "--noEmit", "--module", "nodenext", "--lib", "es2022,dom", "typed.ts"];
  execFileSync(process.execPath, [compiler, ...options], { cwd: elsewhere, stdio: "inherit" });

  const examples = [...(await readFile(join(root, "README.md"), "utf8")).matchAll(/```js\n(.*?)```/gs)];
  const [example = "", sendPhoto = ""] = examples.map(([, code = ""]) => code);
  assert.ok(example.trim().split("\n").filter(Boolean).length <= 20, "it is as short as it says");
  await writeFile(join(elsewhere, "chat.mjs"), example.replace("http://127.0.0.1:7401", servers[0] ?? ""));
  const chat = (...names: string[]): { say: (line: string) => void; heard: () => string; end: () => Promise<unknown[]> } => {
    const run = spawn(process.execPath, ["chat.mjs", ...names], { cwd: elsewhere, stdio: ["pipe", "pipe", "inherit"] });
    let heard = "";
    run.stdout.setEncoding("utf8").on("data", (text: string) => (heard += text));
    const ended = once(run, "exit");
    return {
      say: (line) => run.stdin.write(`${line}\n`),
      heard: () => heard,
      end: () => {
        run.stdin.end();
        return ended;
      },
    };
  };
  const suffix = Date.now().toString(36);
  const [ann, ben] = [`ann${suffix}`, `ben${suffix}`];
  const [first, second] = [chat(ann, ben), chat(ben, ann)];
  first.say("Hi Ben");
  await until("Ben hears Ann", () => second.heard() === `${ann}: Hi Ben\n`);
  second.say("Hi Ann");
  await until("Ann hears Ben", () => first.heard() === `${ben}: Hi Ann\n`);
  assert.deepEqual(await Promise.all([first.end(), second.end()]), [
    [0, null],
    [0, null],
  ]);

  await writeFile(join(elsewhere, "photo.mjs"), sendPhoto.replace("http://127.0.0.1:7401", servers[0] ?? ""));
  await writeFile(join(elsewhere, "beach.jpg"), "not quite a picture");
  execFileSync(process.execPath, ["photo.mjs", ann, ben, "beach.jpg"], { cwd: elsewhere, stdio: "pipe" });
  assert.equal(await readFile(join(elsewhere, "copy.jpg"), "utf8"), "not quite a picture");
});
