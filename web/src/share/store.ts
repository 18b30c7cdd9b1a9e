// The text and files that other apps have shared, until the user chooses a chat. The service worker adds them, and a page removes them.
//
// Owns: their limits and their expiry.
// Must not know: accounts and chats.
// Invariant: a share is stored completely or not at all. Any website can submit one, so its content is not trusted.

import { rowsIn, type Tables } from "#sdk/storage/tables";
import { withTables } from "../account/tables";

export const SHARES_MAX = 5;
/** The most that one message can have. */
export const FILES_MAX = 16;
export const TEXT_MAX = 65_536;
/** The limit on the files of all shares together. */
export const BYTES_MAX = 200_000_000;
export const KEPT_MS = 86_400_000;

export interface Share {
  /** When it was received, in milliseconds. It is unique. */
  at: number;
  text: string;
  files: File[];
}

export type Outcome = "stored" | "too_large" | "failed";

const withStore = <T>(use: (tables: Tables<"shares">) => Promise<T>): Promise<T> => withTables("messenger-shares", { shares: "at" }, use);
const bytesOf = (shares: readonly Share[]): number => shares.flatMap(({ files }) => files).reduce((sum, { size }) => sum + size, 0);

export function removeShares(shares: readonly Share[]): Promise<void> {
  return withStore((tables) => tables.write(shares.map(({ at }) => ["shares", at])));
}

/** Returns the shares, newest first, after deleting those that have expired or exceed the limits. */
export async function loadShares(now = Date.now()): Promise<Share[]> {
  const all = (await withStore((tables) => rowsIn<Share, "shares">(tables, "shares"))).reverse();
  const recent = all.filter(({ at }) => Math.abs(now - at) < KEPT_MS).slice(0, SHARES_MAX);
  const kept = recent.filter((_, index) => bytesOf(recent.slice(0, index + 1)) <= BYTES_MAX);
  await removeShares(all.filter((share) => !kept.includes(share)));
  return kept;
}

/** Joins the text fields. Apps often repeat the title or the URL in the text. */
function textOf(form: FormData): string {
  const values = ["title", "text", "url"].map((name) => form.get(name));
  const parts = [...new Set(values.map((value) => (typeof value === "string" ? value.replaceAll("\r\n", "\n").trim() : "")))];
  return parts.filter((part) => !parts.some((other) => other !== part && other.includes(part))).join("\n");
}

/** Stores the form that the manifest's `share_target` describes. Calls must not overlap. */
export async function storeShare(form: FormData, now = Date.now()): Promise<Outcome> {
  // A form without files has one nameless, empty file.
  const files = form.getAll("files").filter((file): file is File => typeof file !== "string" && (file.name !== "" || file.size > 0));
  const [latest] = await loadShares(now);
  const share = { at: Math.max(now, (latest?.at ?? 0) + 1), text: textOf(form), files };
  if (share.text === "" && files.length === 0) return "failed";
  if (files.length > FILES_MAX || share.text.length > TEXT_MAX || bytesOf([share]) > BYTES_MAX) return "too_large";
  await withStore((tables) => tables.write([["shares", share.at, share]], true));
  await loadShares(now);
  return "stored";
}
