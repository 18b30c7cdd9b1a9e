/** The standard streams and the storage of the drivers that run in Node.js. The README describes the protocol. */
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { EncryptionOptions, FullEncryption, Storage } from "messenger-sdk";
import { openEncryption } from "messenger-sdk/encryption";
import { fileStorage } from "messenger-sdk/node";
import type { Command, DriverEvent, Location } from "../runner/protocol.js";

export interface DeviceOptions {
  readonly servers: readonly string[];
  readonly storage: Storage;
  readonly encryption: (options: EncryptionOptions) => Promise<FullEncryption>;
}

export function deviceAt({ servers, store }: Location): DeviceOptions {
  return {
    servers,
    storage: fileStorage(join(store, "storage.json")),
    encryption: (options) => openEncryption({ ...options, directory: join(store, "encryption") }),
  };
}

export function write(line: DriverEvent | { ok: object } | { error: object }): void {
  process.stdout.write(`${JSON.stringify(line)}\n`);
}

export function codeOf(error: unknown): string {
  return error instanceof Error && "code" in error ? String(error.code) : "unknown";
}

/** Executes commands until the input ends, and then closes the client and exits. */
export async function serve(execute: (command: Command) => Promise<object>, close: () => Promise<void> | undefined): Promise<never> {
  for await (const line of createInterface({ input: process.stdin })) {
    try {
      write({ ok: await execute(JSON.parse(line) as Command) });
    } catch (error) {
      write({ error: { code: codeOf(error), message: String(error) } });
    }
  }
  await close();
  // Idle HTTP connections would keep the process alive for a few more seconds.
  process.exit(0);
}
