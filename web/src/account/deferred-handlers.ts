// The handlers that the conversation list does not need.

import type { Engine } from "#sdk/chat/engine";
import type { Handlers, HandlersOf } from "#sdk/chat/tabs/calls";
import { handlersOf, onDemand } from "#sdk/chat/tabs/handlers";
import type { AccountCalls } from "./calls";

const ACCOUNT = ["changePassword", "changeEmail", "verifyEmail", "deleteAccount", "wake", "removeDevice"] as const;

/** `deleting` ends the session if the request to delete the account succeeds. */
export function deferredHandlers(
  engine: Engine,
  deleting: (request: Promise<unknown>) => Promise<void>,
): Handlers & Omit<HandlersOf<AccountCalls>, "signOut"> {
  const base = handlersOf(engine);
  return { ...base, ...onDemand(ACCOUNT, async () => (await import("./handlers")).accountHandlers(engine, base, deleting)) };
}
