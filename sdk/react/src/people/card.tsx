// The card that introduces a user.

import { useLayoutEffect, useRef } from "react";
import { Emoji } from "../emoji/emoji.js";
import { usePerson, usePresence } from "../hooks/people.js";
import { useStatus } from "../hooks/stores.js";
import { Avatar } from "../shared/avatar.js";
import { useUi } from "../shared/context.js";
import { focus } from "../shared/dom.js";
import { replaceable } from "../shared/parts.js";
import people from "../strings/generated/people.js";
import { stringsOf } from "../strings/index.js";
import { AccountLabels } from "./name.js";
import { useStatusDialog } from "./edit-status.js";

export interface ProfileCardProps {
  user: string;
  /** Adds a button that starts a conversation with the user. */
  onMessage?: ((user: string) => void) | undefined;
}

export const ProfileCard = /* @__PURE__ */ replaceable("ProfileCard", function ProfileCard({ user, onMessage }) {
  const { t, me, nameOf, moment, when, closeMenu } = useUi();
  const words = stringsOf(t, people);
  const person = usePerson(user);
  const status = useStatus(user);
  const isGone = person?.deleted || person?.deactivated;
  // A guest receives neither the profile nor the presence of a former member.
  const presence = usePresence(user === me || !person || person.bot || isGone ? null : user);
  const editStatus = useStatusDialog();
  const card = useRef<HTMLDivElement>(null);
  // The panel around the card is displayed after this effect, and a hidden element cannot take the focus.
  useLayoutEffect(() => queueMicrotask(() => focus(card.current)), []);
  const lastSeen = presence?.lastSeen ? t.lastSeen(moment(presence.lastSeen)) : "";
  const action = user === me ? editStatus : onMessage && !isGone && (() => onMessage(user));
  return (
    <div ref={card} className="profile-card" tabIndex={-1}>
      <div className="row">
        <Avatar id={user} name={nameOf(user)} here />
        <span className="lines">
          <span className="row">
            <bdi className="name">{nameOf(user)}</bdi>
            <AccountLabels user={user} />
          </span>
          {person?.username && <bdi className="clip quiet small">@{person.username}</bdi>}
          <span className="quiet small">{presence?.status === "online" ? t.online : presence?.status === "away" ? t.away : lastSeen}</span>
        </span>
      </div>
      {status && (
        <p className="row">
          {status.emoji && <Emoji text={status.emoji} />}
          <span className="lines">
            <bdi>{status.text}</bdi>
            {status.expires !== null && <span className="quiet small">{words.until(when(status.expires))}</span>}
          </span>
        </p>
      )}
      {action && (
        <button
          type="button"
          className="button"
          onClick={() => {
            closeMenu();
            action();
          }}
        >
          {user === me ? words.setStatus : words.message}
        </button>
      )}
    </div>
  );
});
