// The invite link to a group or channel that this tab was opened with.
//
// Owns: keeping the code until the user has answered, across sign-in, a provider's redirect and reloads.
// Must not know: what the code is for, or whether it is valid.
// Invariant: the code is kept in this tab's session storage only, and does not remain in the address bar.

import { signal } from "@preact/signals";
import { parse, type Route } from "./address";

const KEY = "messenger.invite";
/** Any other code in an `#invite=` link is an invitation to create an account. */
const PREFIX = "ti_";

export const invite = signal(sessionStorage.getItem(KEY));

export function dismissInvite(): void {
  sessionStorage.removeItem(KEY);
  invite.value = null;
}

/** Returns the route of the current address, after moving an invite code out of it. */
export function currentRoute(): Route {
  const route = parse(location.hash);
  if (route.page !== "invite" || !route.code.startsWith(PREFIX)) return route;
  sessionStorage.setItem(KEY, (invite.value = route.code));
  history.replaceState(history.state, "", "#/");
  return { page: "list" };
}
