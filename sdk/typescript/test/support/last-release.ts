/** The SDK of release 0.4.0 with its encryption module (see tests/released/README.md). */
import { execFileSync } from "node:child_process";
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { Messenger } from "messenger-sdk";
import type { openEncryption } from "messenger-sdk/encryption";

interface Sdk {
  Messenger: typeof Messenger;
  openEncryption: typeof openEncryption;
}

let loading: Promise<Sdk> | undefined;

function load(): Promise<Sdk> {
  // The module is unpacked beside the bundled tests, where it can import `ws`.
  const directory = mkdtempSync(fileURLToPath(new URL("release-", import.meta.url)));
  const archive = fileURLToPath(new URL("../../../tests/released/559b8c6c/sdk-code.tar.gz", import.meta.url));
  execFileSync("tar", ["-xzf", archive, "-C", directory]);
  return import(pathToFileURL(join(directory, "sdk.mjs")).href) as Promise<Sdk>;
}

export const lastRelease = (): Promise<Sdk> => (loading ??= load());
