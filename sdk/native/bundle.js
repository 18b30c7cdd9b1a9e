/** Prepares the three programs of the tests: the entry point for Metro, the simulated native side, and the cluster helper. */
import { cpSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";

const require = createRequire(new URL("../typescript/", import.meta.url));
const { buildSync } = require("esbuild");
const ts = require("typescript");

/** Returns the ranges of each Unicode property that the SDK names, in the syntax of a character class. */
function unicodeRanges() {
  const files = readdirSync("../typescript/dist", { recursive: true }).filter((name) => name.endsWith(".js"));
  const names = new Set(files.flatMap((name) => readFileSync(`../typescript/dist/${name}`, "utf8").match(/(?<=\\[pP]\{)[\w=]+/g) ?? []));
  // This property matches sequences. It needs the `v` flag, which Hermes rejects.
  names.delete("RGI_Emoji");
  const all = Array.from({ length: 0x110000 }, (_, point) => String.fromCodePoint(point)).join("");
  const escape = (character) => `\\u{${character.codePointAt(0).toString(16)}}`;
  const rangesOf = (name) => all.match(new RegExp(`\\p{${name}}+`, "gu")).map((run) => `${escape(run)}-${escape([...run].at(-1))}`);
  return Object.fromEntries([...names].map((name) => [name, rangesOf(name).join("")]));
}

cpSync("project", "../examples/expo/.test", { recursive: true });
// Metro resolves and transforms the external packages, as it does in an app.
buildSync({
  entryPoints: ["app/index.js"],
  outfile: "../examples/expo/.test/index.js",
  external: ["expo", "react", "react-native", "whatwg-fetch", "messenger-sdk", "messenger-react"],
  define: { "process.env.NODE_ENV": '"production"' },
  tsconfigRaw: {},
  jsx: "automatic",
  format: "cjs",
  bundle: true,
});

const [device] = buildSync({ entryPoints: ["device/index.js"], bundle: true, write: false }).outputFiles;
const { outputText } = ts.transpileModule(device.text, { compilerOptions: { target: "ES5", downlevelIteration: true } });

buildSync({ entryPoints: ["../typescript/test/support/cluster.ts"], outdir: ".build", platform: "node", format: "esm", bundle: true });
writeFileSync(".build/device.js", `globalThis.unicodeRanges = ${JSON.stringify(unicodeRanges())};\n${outputText}`);
