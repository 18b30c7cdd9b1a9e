// The built files of the released web clients. tests/released/README.md describes the archives.

import { execFile } from "node:child_process";
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import "../support/cleanup.mjs";

/** Returns a directory with the build, which is deleted when this process ends. */
export async function unpackRelease(release) {
  const archive = fileURLToPath(new URL(`../../../tests/released/${release}/web.tar.gz`, import.meta.url));
  const directory = await mkdtemp(join(tmpdir(), "released-"));
  await promisify(execFile)("tar", ["-xzf", archive, "-C", directory]);
  return directory;
}
