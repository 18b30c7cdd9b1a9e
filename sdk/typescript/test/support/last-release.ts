/** The SDKs of recent releases, with their encryption modules (see tests/released/README.md). */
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

const COMMITS = { "0.4.0": "559b8c6c", "0.5.0": "a5212f19" } as const;

export type Release = keyof typeof COMMITS;

export const LAST_RELEASE: Release = "0.5.0";

const loading: Partial<Record<Release, Promise<Sdk>>> = {};

function load(release: Release): Promise<Sdk> {
  // The module is unpacked beside the bundled tests, where it can import `ws`.
  const directory = mkdtempSync(fileURLToPath(new URL("release-", import.meta.url)));
  const archive = fileURLToPath(new URL(`../../../tests/released/${COMMITS[release]}/sdk-code.tar.gz`, import.meta.url));
  execFileSync("tar", ["-xzf", archive, "-C", directory]);
  return import(pathToFileURL(join(directory, "sdk.mjs")).href) as Promise<Sdk>;
}

export const sdkOf = (release: Release): Promise<Sdk> => (loading[release] ??= load(release));

export const lastRelease = (): Promise<Sdk> => sdkOf(LAST_RELEASE);
