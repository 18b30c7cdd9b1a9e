// Runs the browser tests: the files that the arguments name, or all of them. TEST_CONCURRENCY sets how many files run at a time.

import { setMaxListeners } from "node:events";
import { appendFileSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { basename, join, resolve } from "node:path";
import { run } from "node:test";
import { spec } from "node:test/reporters";
import { fileURLToPath } from "node:url";
import { FILE_MS } from "./support/limits.mjs";
import { reportTime } from "./support/report.mjs";

/** The longest files start first, so that none of them runs alone at the end. */
const LONGEST = [
  ...[
    "push",
    "working-day",
    "first-week",
    "files",
    "upgrade",
    "element",
    "keys",
    "earlier",
    "recovery",
    "readable",
    "looks",
    "replies",
    "messaging",
    "links",
    "history",
    "uploads",
  ],
  ...["managing", "firefox", "lost", "trust", "door", "chat", "channels", "group", "states", "pictures", "two-factor"],
];

const folder = fileURLToPath(new URL(".", import.meta.url));
const named = process.argv.slice(2).map((path) => resolve(path));
const all = (await readdir(folder, { recursive: true })).filter((path) => path.endsWith(".test.mjs")).map((path) => join(folder, path));
const rank = (path) => [...LONGEST, basename(path, ".test.mjs")].indexOf(basename(path, ".test.mjs"));
const files = (named.length > 0 ? named : all).sort((a, b) => rank(a) - rank(b) || a.localeCompare(b));

// Files often wait for timers, so it takes more than one to keep a core busy.
const concurrency = Number(process.env.TEST_CONCURRENCY ?? Math.min(2 * availableParallelism(), 8));

// Aborting sends SIGTERM to the files' processes, which then clean up.
const ending = new globalThis.AbortController();
setMaxListeners(0, ending.signal);
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.once(signal, () => ending.abort());

/** Adds the cause to the final report of .ci/test, because a long log may be truncated. */
function reportFailure({ name, details: { error } }) {
  process.exitCode = 1;
  if (!process.env.RUN_DIRECTORY) return;
  const lines = String(error.cause?.stack ?? error).split("\n");
  const summary = [name, ...lines.slice(0, 6), ...lines.slice(6).filter((line) => line.includes(".test.mjs"))];
  appendFileSync(join(process.env.RUN_DIRECTORY, "failures"), summary.map((line) => `  ${line.slice(0, 300)}\n`).join(""));
}

run({ files, concurrency, timeout: FILE_MS, signal: ending.signal })
  .on("test:fail", reportFailure)
  .on("test:pass", ({ name, details }) => reportTime("browser", name, details.duration_ms))
  .compose(new spec())
  .pipe(process.stdout);
