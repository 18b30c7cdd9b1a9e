/**
 * Continues a signed group that its admins can no longer manage.
 *
 * Owns: which settings the new group inherits, and closing the old group in its log and on the server.
 * Must not know: who its members are, or how the continuation is signed.
 * Invariants: every step can be repeated, so a second call completes an interrupted one. The settings are copied before the closing is
 * signed, and the rules change after that, so a second call does not copy the rules of a closed group.
 * `client/src/e2e/membership/handover.rs` has the same steps.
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

/** Skips a step that the server permanently rejects, such as a picture that exceeds the user's quota. */
async function ifPermitted(copy: () => Promise<unknown>): Promise<void> {
  await copy().catch((error: unknown) => {
    if (isRetryable(error)) throw error;
  });
}

/** Copies the rules, description, maximum age, bans and picture of a group to its continuation. */
async function copySettings(signer: Signer, from: string, to: string): Promise<void> {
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

/** Copies a group's settings to its continuation, and closes the group if the user is one of its admins. */
export async function handOver(signer: Signer, from: string, to: string): Promise<void> {
  const { api, user, encryption } = signer;
  const continuedIn = async (): Promise<string | undefined> => (await encryption?.groupStatus?.(from))?.continuedIn;
  const isSigned = (await continuedIn()) === to;
  if (!isSigned) await copySettings(signer, from, to);
  const { participants } = await api.get("/v1/threads/{thread_id}", { path: { thread_id: from } });
  const admins = participants.filter(({ role }) => role === "admin").map(({ user_id }) => user_id);
  if (!admins.includes(user)) return;
  if (!isSigned) {
    // A full log rejects the entry. The rules then still stop the other members.
    await ifPermitted(async () => encryption?.signMembership?.(from, "close", [to]));
    // Another admin's closing came first.
    if (((await continuedIn()) ?? to) !== to) return;
  }
  const groups = new Groups(api);
  await groups.setRules(from, { post: "admins", add_members: "admins", pin: "admins", edit_details: "admins" });
  for (const admin of admins) if (admin !== user) await ifPermitted(() => groups.setRole(from, admin, "member"));
}
