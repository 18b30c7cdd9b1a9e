// Reads and writes the user's private data entries, as strings with one character per byte. The server can read and change them.

import type { Api } from "../../index.js";

/** Returns up to 100 entries whose names start with `prefix`. */
export async function readEntries(api: Api, prefix: string): Promise<Map<string, string>> {
  const { entries } = await api.get("/v1/users/me/data", { query: { prefix, page_size: 100 } });
  return new Map(entries.map(({ name, value }) => [name, atob(value)]));
}

export async function readEntry(api: Api, name: string): Promise<string | undefined> {
  return (await readEntries(api, name)).get(name);
}

/** `undefined` deletes the entry. */
export async function writeEntry(api: Api, name: string, value: string | undefined): Promise<void> {
  await api.post("/v1/users/me/data", { body: { entries: [value === undefined ? { name } : { name, value: btoa(value) }] } });
}
