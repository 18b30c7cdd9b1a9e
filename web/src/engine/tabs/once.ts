// Calls that are not made a second time when the tab that took them on has closed: it may have done them.

import type { CallName } from "./calls";

export const ONCE: ReadonlySet<CallName> = new Set<CallName>([
  "changePassword",
  "changeEmail",
  "verifyEmail",
  "deleteAccount",
  "export",
  "report",
  "leave",
  "endSession",
  "endApp",
  "restore",
  "askForMessages",
  "confirmLink",
  "resetAccountKey",
  "offerMessages",
  "giveMessages",
  "signOut",
]);
