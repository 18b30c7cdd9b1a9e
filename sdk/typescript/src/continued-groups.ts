/**
 * Continues a signed group that its admins can no longer manage.
 *
 * Owns: which settings the new group inherits.
 * Must not know: who its members are, or how the continuation is signed.
 * Invariant: every step can be repeated, so a second call completes an interrupted one.
 */
import type { Api } from "./api.js";
import { isRetryable } from "./errors.js";
import { upload } from "./files/upload.js";
import { signingApi, type Signer } from "./signed-groups.js";
import { Groups } from "./team/groups.js";
import { Retention } from "./team/retention.js";

const PICTURE_MS = 60_000;

/** A group can use only an asset of the user who sets its picture, so the file is uploaded again. */
async function copyOfPicture(api: Api, picture: string): Promise<string | null> {
  if (!/^\/v1\/assets\/[\w-]+$/.test(picture)) return picture;
  const { file, headers } = await api.answer({ method: "GET", path: picture, isFile: true, signal: AbortSignal.timeout(PICTURE_MS) });
  if (!file) return null;
  const bytes = (from: number, to: number): Promise<Blob> => Promise.resolve(file.slice(from, to));
  return `/v1/assets/${await upload(api, { size: file.size, bytes }, { file_type: headers.get("Content-Type") ?? file.type })}`;
}

/** Skips a setting that the server permanently rejects, such as a picture that exceeds the user's quota. */
async function ifPermitted(copy: () => Promise<unknown>): Promise<void> {
  await copy().catch((error: unknown) => {
    if (isRetryable(error)) throw error;
  });
}

/** Copies the rules, description, maximum age, bans and picture of a group to its continuation. */
export async function copySettings(signer: Signer, from: string, to: string): Promise<void> {
  const { api } = signer;
  const path = { thread_id: to };
  const old = await api.get("/v1/threads/{thread_id}", { path: { thread_id: from } });
  const next = await api.get("/v1/threads/{thread_id}", { path });
  if (old.rules && JSON.stringify(old.rules) !== JSON.stringify(next.rules)) {
    // The server reports the old rules. It must not obtain a signature that lets every member add readers.
    const members = await signer.encryption?.signedMembers?.(from, false);
    const wasOpen = members?.some(({ canAdd, isAdmin }) => canAdd && !isAdmin);
    const { add_members, ...rules } = old.rules;
    await new Groups(signingApi(signer)).setRules(to, wasOpen ? { ...rules, add_members } : rules);
  }
  const { description, picture } = old;
  if (description && !next.description) await api.patch("/v1/threads/{thread_id}", { path, body: { description } });
  await ifPermitted(async () => {
    const retention = new Retention(api);
    const { max_age_seconds, pending } = await retention.ofThread(from);
    const seconds = pending?.max_age_seconds ?? max_age_seconds;
    if (seconds !== null) await retention.setForThread(to, seconds);
  });
  await ifPermitted(async () => {
    const groups = new Groups(api);
    for await (const { user_id } of groups.bans(from)) await ifPermitted(() => groups.ban(to, user_id));
  });
  if (!picture || next.picture) return;
  await ifPermitted(async () => api.patch("/v1/threads/{thread_id}", { path, body: { picture: await copyOfPicture(api, picture) } }));
}
