// Decides whether to remind the user to confirm their email address, without which they cannot reset a forgotten password.

import { signal } from "@preact/signals";
import { keepLoaded } from "messenger-sdk/chat";
import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import { preference } from "../../state/preferences";
import { account, chat, me } from "../../state/store";
import { useLoaded } from "../shared/loaded";

/** The address that awaits its confirmation. */
export const unconfirmedEmail = signal<string | null>(null);

export function EmailReminder(): JSX.Element | null {
  const id = `email.${account.value}`;
  // Only built-in accounts have a username.
  const isWanted = typeof me.value?.username === "string" && !preference.dismissed.value.includes(id);
  const current = chat.value;
  useEffect(() => void (unconfirmedEmail.value = null), [id]);
  useEffect(() => {
    if (!isWanted) return undefined;
    return keepLoaded(current, "account", async () => {
      const { email, verified, can_verify } = await current.api.get("/v1/auth/email");
      unconfirmedEmail.value = can_verify && !verified ? email : null;
    });
  }, [current, id, isWanted]);
  return isWanted && unconfirmedEmail.value !== null ? <Loaded address={unconfirmedEmail.value} id={id} /> : null;
}

function Loaded(props: { address: string; id: string }): JSX.Element | null {
  const pages = useLoaded(() => import("../pages"));
  return pages && <pages.EmailBanner {...props} />;
}
