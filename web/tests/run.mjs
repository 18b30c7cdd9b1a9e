// Runs the browser tests: the files that the arguments name, or all of them. TEST_CONCURRENCY sets how many files run at a time.

import { setMaxListeners } from "node:events";
import { readdir } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { basename, join, resolve } from "node:path";
import { run } from "node:test";
import { spec } from "node:test/reporters";
import { fileURLToPath } from "node:url";
import "./support/cleanup.mjs";
import { FILE_MS } from "./support/limits.mjs";

/** The longest files start first, so that none of them runs alone at the end. */
const LONGEST = ["push", "files", "keys", "earlier", "readable", "looks", "replies", "messaging", "history", "uploads", "managing", "firefox"];

const folder = fileURLToPath(new URL(".", import.meta.url));
const named = process.argv.slice(2).map((path) => resolve(path));
const all = (await readdir(folder, { recursive: true })).filter((path) => path.endsWith(".test.mjs")).map((path) => join(folder, path));
const rank = (path) => [...LONGEST, basename(path, ".test.mjs")].indexOf(basename(path, ".test.mjs"));
const files = (named.length > 0 ? named : all).sort((a, b) => rank(a) - rank(b) || a.localeCompare(b));

// A file spends about half of its time waiting for timers, so two files keep one core busy.
const concurrency = Number(process.env.TEST_CONCURRENCY ?? Math.min(2 * availableParallelism(), 8));

// Ends the files' processes with SIGTERM if this process ends early.
const ending = new globalThis.AbortController();
setMaxListeners(0, ending.signal);
process.prependOnceListener("exit", () => ending.abort());

run({ files, concurrency, timeout: FILE_MS, signal: ending.signal })
  .on("test:fail", () => (process.exitCode = 1))
  .compose(new spec())
  .pipe(process.stdout);
