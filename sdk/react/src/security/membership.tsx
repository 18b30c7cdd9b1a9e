// Shows whether an encrypted group's members are signed, and lets the user approve or remove unverified ones. Loaded on demand.

import { signal } from "@preact/signals-core";
import { failureOf, may, type Result, type Thread } from "messenger-sdk/chat";
import { useEffect, useState, type ReactElement } from "react";
import { useStore } from "../hooks/store.js";
import { useThread } from "../hooks/stores.js";
import { useUi, type Ui } from "../shared/context.js";
import { Dialog } from "../shared/dialog.js";
import { Icon } from "../shared/icons.js";
import type { ThreadProps } from "../shared/parts.js";
import catalogue from "../strings/generated/membership.js";
import { stringsOf } from "../strings/index.js";

type Membership = Result<"membership">;

/** No frame announces an approval, so a group with unverified users is checked again, at intervals that grow between these limits. */
const [FIRST_RECHECK_MS, LAST_RECHECK_MS] = [1_000, 15_000];
const NAMES_MAX = 3;
/** Counts this page's approvals. */
const approvals = signal(0);

/** Returns `undefined` until the group has been checked, and `null` if the server provides no valid signatures. */
export function useMembership({ id, members, group, readable, left }: Thread, devices = false): Membership | null | undefined {
  const { chat, isOnline } = useUi();
  const [membership, setMembership] = useState<Membership | null>();
  const isChecked = group && !readable && !left;
  useEffect(() => {
    if (!isChecked || !isOnline) return undefined;
    let isCurrent = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const check = async (pause: number): Promise<void> => {
      const found = await chat
        .call("membership", { thread: id, devices: devices && pause === FIRST_RECHECK_MS })
        .catch((error: unknown) => (failureOf(error).code === "invalid_membership" ? null : undefined));
      if (!isCurrent) return;
      if (found !== undefined) setMembership(found);
      // A new admin is signed just after the frame that announces the role.
      const isSettled = found?.unverified.length === 0 && (found.unverifiedAdmins.length === 0 || pause === LAST_RECHECK_MS);
      if (!isSettled) timer = setTimeout(() => void check(Math.min(2 * pause, LAST_RECHECK_MS)), pause);
    };
    const unsubscribe = approvals.subscribe(() => {
      clearTimeout(timer);
      void check(FIRST_RECHECK_MS);
    });
    return () => {
      isCurrent = false;
      clearTimeout(timer);
      unsubscribe();
    };
  }, [id, isChecked, isOnline, JSON.stringify(members)]);
  return isChecked ? membership : undefined;
}

function namesOf({ nameOf, locale }: Ui, users: readonly string[]): string {
  const names = users.slice(0, NAMES_MAX).map(nameOf);
  return new Intl.ListFormat(locale).format(users.length > NAMES_MAX ? [...names, `+${String(users.length - NAMES_MAX)}`] : names);
}

function ReviewList({ thread }: ThreadProps): ReactElement {
  const { chat, t, me = "", nameOf, attempt } = useUi();
  const words = stringsOf(t, catalogue);
  const people = useStore(chat.people);
  const membership = useMembership(thread, true);
  if (!membership) return <p role="status">{membership === null ? words.invalid : t.loading}</p>;
  const { unverified, unverifiedAdmins } = membership;
  const users = [...unverified, ...unverifiedAdmins];
  const isAdmin = thread.members.some(({ id, admin }) => admin && id === me);
  const others = users.filter((user) => user !== me);
  if (others.length === 0) return <p role="status">{words.reviewed}</p>;
  // A member who may add people cannot appoint an admin.
  const isForEveryone = (user: string): boolean => membership.signers.includes(me) && (isAdmin || unverified.includes(user));
  const approve = (user: string): void =>
    void attempt("approveMember", { thread: thread.id, user, admin: !unverified.includes(user) }).then(() => approvals.value++);
  return (
    <div className="stack">
      <p>{words.reviewHint}</p>
      {others.map((user) => (
        <div key={user} className="stack" role="group" aria-label={nameOf(user)}>
          <p>
            <strong>
              <bdi>{nameOf(user)}</bdi>
            </strong>{" "}
            {people.get(user)?.username && <bdi className="quiet small">@{people.get(user)?.username}</bdi>}
            <br />
            <span className="quiet small">
              {unverified.includes(user) ? words.memberHint : words.adminHint} {isForEveryone(user) ? words.forEveryone : words.forYou}
            </span>
          </p>
          <div className="row">
            <button type="button" className="button" onClick={() => approve(user)}>
              {words.approve}
            </button>
            {isAdmin && (
              <button type="button" className="button danger" onClick={() => void attempt("removeMember", { thread: thread.id, user })}>
                {words.remove}
              </button>
            )}
          </div>
        </div>
      ))}
    </div>
  );
}

function Review({ id }: { id: string }): ReactElement {
  const thread = useThread(id);
  return <Dialog title={stringsOf(useUi().t, catalogue).reviewTitle}>{thread && <ReviewList thread={thread} />}</Dialog>;
}

function ReviewButton({ thread }: ThreadProps): ReactElement {
  const { t, openDialog } = useUi();
  return (
    <button type="button" className="link small" onClick={() => openDialog(<Review id={thread.id} />)}>
      {stringsOf(t, catalogue).review}
    </button>
  );
}

/** The warning stays until the members are approved or removed. */
export function MembershipWarning({ thread }: ThreadProps): ReactElement | null {
  const ui = useUi();
  const words = stringsOf(ui.t, catalogue);
  const membership = useMembership(thread);
  if (membership === undefined || membership?.unverified.length === 0) return null;
  const users = membership?.unverified ?? [];
  const others = users.filter((user) => user !== ui.me);
  return (
    <div className="warning account" role="alert">
      <Icon name="alert" />
      <span className="grow small">
        {membership === null ? words.invalid : others.length < users.length ? words.youAreUnverified : words.warning(namesOf(ui, others))}
      </span>
      {others.length > 0 && <ReviewButton thread={thread} />}
    </div>
  );
}

/** Notes at the beginning of a conversation that the group lacks the protection. */
export function MembershipNote({ thread }: ThreadProps): ReactElement | null {
  const ui = useUi();
  const membership = useMembership(thread);
  const isLacking = membership && (!membership.signed || membership.outdated.length > 0);
  return isLacking ? <span className="quiet small">{summaryOf(ui, membership)}</span> : null;
}

function summaryOf(ui: Ui, { signed, outdated }: Membership): string {
  const words = stringsOf(ui.t, catalogue);
  if (!signed) return words.unsigned;
  return outdated.length > 0 ? words.outdated(namesOf(ui, outdated)) : words.signed;
}

interface StatusProps extends ThreadProps {
  membership: Membership;
}

function CannotSign({ thread, membership: { signed, signers, unverifiedAdmins } }: StatusProps): ReactElement | null {
  const { chat, t, me = "" } = useUi();
  const words = stringsOf(t, catalogue);
  const cannotSign = signed && may(thread, me, "add_members") && !signers.includes(me);
  const [isLinked, setLinked] = useState<boolean>();
  useEffect(() => {
    if (cannotSign) chat.call("hasAccountKey", {}).then(setLinked, () => setLinked(false));
  }, [chat, cannotSign]);
  if (!cannotSign || isLinked === undefined) return null;
  return (
    <p className="wrong" role="note">
      {isLinked ? words.notApproved : words.cannotSign} {isLinked && unverifiedAdmins.includes(me) && words.requestApproval}
    </p>
  );
}

/** Warns, in a dialog that admits people, if other members would not accept this device's signature. */
export function AdditionWarning({ thread }: ThreadProps): ReactElement | null {
  const membership = useMembership(thread);
  return membership ? <CannotSign thread={thread} membership={membership} /> : null;
}

/** The state of the protection, for a list of members. */
export function MembershipStatus({ thread, membership }: StatusProps): ReactElement {
  const ui = useUi();
  const { unverified, unverifiedAdmins } = membership;
  return (
    <div className="stack">
      <p className="quiet small" role="note">
        {summaryOf(ui, membership)}{" "}
        {[...unverified, ...unverifiedAdmins].some((user) => user !== ui.me) && <ReviewButton thread={thread} />}
      </p>
      <CannotSign thread={thread} membership={membership} />
    </div>
  );
}

export function UnverifiedLabel(): ReactElement {
  return <span className="wrong small">{stringsOf(useUi().t, catalogue).unverified}</span>;
}
