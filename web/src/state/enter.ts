// The steps that all sign-in methods share: choosing the storage and the device id, and opening the account.

import { Api, tokensOf, type Session, type SessionOptions } from "messenger-sdk";
import { SERVERS } from "../account";
import { failureOf } from "messenger-sdk/chat";
import { storageOf, TOKEN } from "../account/identity";
import { databases, isInMemory, keepInMemory } from "../account/databases";
import { hasIndexedDb } from "../account/tables";
import { retainedDevices } from "../account/retained";
import { openAccount } from "./accounts";
import { parse } from "./address";
import { land } from "./landing";
import { preference } from "./preferences";
import { go, route } from "./route";

/** Starts a session. `device` is the id to sign in with, or `null` for a new one. */
export type Begin = (options: SessionOptions, device: string | null) => Promise<Session>;

/** Returns the id of a new account in this browser. */
async function newAccount(): Promise<string> {
  // If an account is stored in IndexedDB, a failure is temporary, and a replacement would hide that account's data.
  if (preference.accounts.peek().every((account) => account.isInMemory) && !(await hasIndexedDb())) await keepInMemory();
  return crypto.getRandomValues(new Uint32Array(2)).join("");
}

/** The key under which a tab keeps its address during a sign-in at a provider. */
const LINK = "messenger.link";

/** A provider sends the browser back without the fragment, which may be a link to a message. */
export function keepLink(): void {
  if (route.peek().page === "thread") sessionStorage.setItem(LINK, location.hash);
}

/** Opens the account, at the conversation or message that the tab was opened with. */
async function show(id: string, name: string): Promise<void> {
  const linked = [route.peek(), parse(sessionStorage.getItem(LINK) ?? "")].find(({ page }) => page === "thread");
  sessionStorage.removeItem(LINK);
  const isInvited = route.peek().page === "invite" || "isClaim" in route.peek();
  go(linked ?? { page: "list" });
  await openAccount({ id, name, isInMemory: isInMemory() });
  if (!linked) land(isInvited);
}

/** Asks for a second factor if the sign-in needs one. That step chooses the device id itself. */
function complete(session: Promise<Session>, options: SessionOptions): Promise<Session> {
  return session.catch(async (error: unknown) => {
    if (failureOf(error).code !== "two_factor_required") throw error;
    return (await import("../ui/two-factor/sign-in")).secondStep(error, options);
  });
}

/** Signs in with a new device, or with the one that `begin` chooses. */
export async function enter(begin: (options: SessionOptions) => Promise<Session>, name = ""): Promise<void> {
  const id = await newAccount();
  const options = { servers: SERVERS, storage: storageOf(id) };
  const session = await complete(begin(options), options);
  await show(id, name || (session.username ?? session.userId));
}

/**
 * Signs in as the device whose messages this browser has retained for the user, or as a new device if there is none.
 *
 * The user is known only after the sign-in, so `begin` first uses the newest retained device. If that was wrong, the session is ended and
 * `again` signs in with the right one.
 */
export async function reenter(begin: Begin, again: Begin = begin): Promise<void> {
  const id = await newAccount();
  const options = { servers: SERVERS, storage: storageOf(id) };
  const retained = await retainedDevices();
  const guess = retained[0]?.device ?? null;
  let session = await complete(begin(options, guess), options);
  const own = retained.find(({ user }) => user === session.userId)?.device ?? null;
  if (own === null ? session.deviceId === guess : session.deviceId !== own) {
    await session.signOut();
    await databases.delete(`messenger.${id}.session`);
    session = await complete(again(options, own), options);
  }
  await show(id, session.username ?? session.userId);
}

/** Stores a pasted token, after the cluster has accepted it. */
async function adoptToken(account: string, token: string): Promise<string> {
  const user = await new Api({ servers: SERVERS, tokens: tokensOf(() => token) }).get("/v1/users/me");
  await storageOf(account).set(TOKEN, token);
  return user.display_name ?? user.username ?? user.user_id;
}

export async function enterByToken(token: string): Promise<void> {
  const id = await newAccount();
  await show(id, await adoptToken(id, token));
}
