// A user's name with their status and labels, and what opens their profile card.

import { useContext, type ReactElement, type ReactNode } from "react";
import { useUi } from "../shared/context.js";
import { AppearanceContext } from "../shared/surface.js";
import people from "../strings/generated/people.js";
import { stringsOf } from "../strings/index.js";
import { useProfileCard } from "./open.js";
import { StatusEmoji } from "./status.js";

interface TriggerProps {
  user: string;
  /** The name beside it opens the same card, so the keyboard and screen readers skip this one. */
  isRedundant?: boolean;
  children: ReactNode;
}

/** Makes its content open a profile card, if the application has turned them on. */
export function ProfileTrigger({ user, isRedundant, children }: TriggerProps): ReactElement {
  const open = useProfileCard();
  if (!useContext(AppearanceContext).profileCards) return <>{children}</>;
  return (
    <button
      type="button"
      className="profile-trigger"
      {...(isRedundant ? { tabIndex: -1, "aria-hidden": true } : { "aria-haspopup": "dialog" as const })}
      onClick={(event) => open(event, user)}
    >
      {children}
    </button>
  );
}

/** Labels an account that is a bot, a guest or deactivated. */
export function AccountLabels({ user }: { user: string }): ReactElement {
  const { chat, t } = useUi();
  const person = chat.people.peek().get(user);
  return (
    <>
      {(["service", "bot", "guest", "deactivated"] as const).map(
        (label) =>
          person?.[label] && (
            <span key={label} className="bot">
              {stringsOf(t, people)[label]}
            </span>
          ),
      )}
    </>
  );
}

/** What follows a name: the status emoji and the account's labels. */
export function NameMarks({ user }: { user: string }): ReactElement {
  return (
    <>
      <StatusEmoji user={user} />
      <AccountLabels user={user} />
    </>
  );
}

export function AuthorName({ user }: { user: string }): ReactElement {
  return (
    <>
      <ProfileTrigger user={user}>
        <bdi className="clip">{useUi().nameOf(user)}</bdi>
      </ProfileTrigger>
      <NameMarks user={user} />
    </>
  );
}
