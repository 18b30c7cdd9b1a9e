import { afterEach, expect, test, vi } from "vitest";
import type { Chat } from "../chat.js";
import { addBackupPasskey } from "./passkeys.js";

const [ELIGIBLE, SYNCED] = [0x08, 0x18];

function credential(secret: number | undefined, flags = SYNCED) {
  const results = secret === undefined ? undefined : { first: new Uint8Array(32).fill(secret) };
  return {
    rawId: Uint8Array.of(1).buffer,
    response: { authenticatorData: new Uint8Array(37).fill(flags, 32, 33).buffer },
    getClientExtensionResults: () => ({ prf: { enabled: true, results } }),
  };
}

/** Adds a passkey whose authenticator responds with `created`, and then with `used`. */
function add(created: object, used: object | null, isStored = true) {
  vi.stubGlobal("location", { hostname: "chat.example" });
  vi.stubGlobal("navigator", { credentials: { create: () => Promise.resolve(created), get: () => Promise.resolve(used) } });
  const entries = [{ name: "backup", value: "AAAA" }];
  const calls: string[] = [];
  const api = {
    get: (_: string, { query }: { query: { prefix: string } }) => ({
      entries: entries.filter(({ name }) => name.startsWith(query.prefix)),
    }),
    post: (_: string, { body }: { body: { entries: typeof entries } }) => isStored && entries.push(...body.entries),
  };
  const chat = { api, me: { peek: () => ({ id: "ann" }) }, call: (name: string) => (calls.push(name), "the key") };
  return { calls, added: addBackupPasskey(chat as unknown as Chat, "Backup") };
}

afterEach(() => void vi.unstubAllGlobals());

test.each([
  ["is cancelled", null, "passkey_not_used"],
  ["yields no secret", credential(undefined), "passkey_unsupported"],
  ["yields another secret", credential(2), "passkey_unsupported"],
])("a passkey is not added if its first unlock %s", async (_, used, code) => {
  const { calls, added } = add(credential(1), used);
  await expect(added).rejects.toMatchObject({ code });
  expect(calls).toEqual([]);
});

test("a passkey whose entry cannot be read back does not end the setup", async () => {
  const { calls, added } = add(credential(1), credential(1), false);
  await expect(added).rejects.toMatchObject({ code: "wrong_passkey" });
  expect(calls).toEqual(["beginBackup"]);
});

test.each([0, ELIGIBLE, SYNCED])("a passkey reports whether it is synced, and never marks the key as saved (flags: %i)", async (flags) => {
  const { calls, added } = add(credential(undefined), credential(1, flags));
  expect(await added).toEqual({ isSynced: flags === SYNCED });
  expect(calls).toEqual(["beginBackup", "backup"]);
});
