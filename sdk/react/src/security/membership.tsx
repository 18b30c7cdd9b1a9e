// Shows whether an encrypted group's members are signed, and lets the user approve or remove unverified ones. Loaded on demand.

import { signal } from "@preact/signals-core";
import { failureOf, isSaid, may, type Result, type Thread } from "messenger-sdk/chat";
import { useEffect, useState, type ReactElement, type ReactNode } from "react";
import { useStore } from "../hooks/store.js";
import { useThread } from "../hooks/stores.js";
import { useUi, type Ui } from "../shared/context.js";
import { Dialog } from "../shared/dialog.js";
import { Icon, IconButton } from "../shared/icons.js";
import type { ThreadProps } from "../shared/parts.js";
import { conversationWords } from "../strings/conversation.js";
import catalogue from "../strings/generated/membership.js";
import { stringsOf } from "../strings/index.js";
import { ContinueButton, mustContinue, OpenContinuation } from "./continuation.js";

export { describeNote } from "../text/notes.js";
export { OpenContinuation };

type Membership = Result<"membership">;

/** No frame announces an approval, so a group with unverified users is checked again, at intervals that grow between these limits. */
const [FIRST_RECHECK_MS, LAST_RECHECK_MS] = [1_000, 15_000];
const NAMES_MAX = 3;
/** Counts this page's approvals, revocations and retries. Each starts a new check. */
const approvals = signal(0);

/** Returns `undefined` until the group has been checked, and `null` if the server provides no valid signatures. */
export function useMembership({ id, members, group, readable, left }: Thread, devices = false): Membership | null | undefined {
  const { chat, isOnline } = useUi();
  const [membership, setMembership] = useState<Membership | null>();
  const isChecked = group && !readable && !left;
  // Whether a group is stuck also depends on its admins' accounts and keys, and on whether this device is linked.
  const admins = members.flatMap((member) => (member.admin ? member.id : []));
  const inputs = [
    members,
    admins.filter((user) => chat.people.peek().get(user)?.deactivated),
    useStore(chat.keyNews).filter(({ user }) => admins.includes(user)),
    useStore(chat.unverified).length,
    useStore(chat.offer),
  ];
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
      // A new admin or a removal is signed just after the frame that announces it.
      const mayBeSigned = found?.isStuck === true || Boolean(found?.unverifiedAdmins.length) || Boolean(found?.absent?.length);
      const isSettled = found?.unverified.length === 0 && (!mayBeSigned || pause === LAST_RECHECK_MS);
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
  }, [id, isChecked, isOnline, JSON.stringify(inputs)]);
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

export type GroupBanners = Partial<Record<"invalid" | "unverified" | "withheld" | "stuck", ReactNode>>;

function Warning({ text, children }: { text: string; children: ReactNode }): ReactElement {
  return (
    <div className="warning account" role="alert">
      <Icon name="alert" />
      <span className="grow small">{text}</span>
      {children}
    </div>
  );
}

/** Members can approve a user for their own messages, which only those messages reveal. The banner therefore follows the latest one. */
function Withheld({ thread }: ThreadProps): ReactElement | null {
  const { chat, t, me } = useUi();
  const [isDismissed, setDismissed] = useState(false);
  const latest = useStore(chat.timeline(thread.id), ({ messages }) =>
    messages.findLast(({ sender, content }) => sender !== me && content !== "deleted" && content !== "expired"),
  );
  if (latest === undefined || isSaid(latest) || isDismissed) return null;
  return (
    <Warning text={stringsOf(t, catalogue).youAreUnverified}>
      <IconButton icon="close" label={t.close} onClick={() => setDismissed(true)} />
    </Warning>
  );
}

/** Passes the banners that apply to a group to `children`, which chooses one. */
export function WithGroupBanners({ thread, children }: ThreadProps & { children: (banners: GroupBanners) => ReactElement }): ReactElement {
  const ui = useUi();
  const { t, me = "" } = ui;
  const words = stringsOf(t, catalogue);
  const membership = useMembership(thread);
  const others = membership?.unverified.filter((user) => user !== me) ?? [];
  if (thread.continuedIn) return children({});
  return children({
    invalid: membership === null && (
      <Warning text={words.invalid}>
        <button type="button" className="link small" onClick={() => approvals.value++}>
          {t.retry}
        </button>
      </Warning>
    ),
    unverified: others.length > 0 && (
      <Warning text={words.warning(namesOf(ui, others))}>
        <ReviewButton thread={thread} />
      </Warning>
    ),
    withheld: membership?.unverified.includes(me) && <Withheld thread={thread} />,
    stuck: mustContinue(thread, membership, me) && (
      <Warning text={`${words.stuck} ${words.continueHint}`}>
        <ContinueButton thread={thread} />
      </Warning>
    ),
  });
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

/** Explains why other members would not accept this device's signature. `hasAction` is false if the dialog has a button to continue. */
export function CannotSign({ thread, membership, hasAction = true }: StatusProps & { hasAction?: boolean }): ReactElement | null {
  const ui = useUi();
  const { t, me = "" } = ui;
  const words = stringsOf(t, catalogue);
  const { signed, signers, unverified, unverifiedAdmins, isLinked } = membership;
  if (thread.continuedIn) {
    return (
      <p role="note">
        {conversationWords(t).groupContinued} {hasAction && <OpenContinuation thread={thread} />}
      </p>
    );
  }
  const isStuck = mustContinue(thread, membership, me);
  const isUnsignedAdmin = isLinked && unverifiedAdmins.includes(me);
  const cannotAdd = signed && may(thread, me, "add_members") && !signers.includes(me);
  if (!isStuck && !isUnsignedAdmin && !cannotAdd) return null;
  const others = unverified.filter((user) => user !== me);
  return (
    <>
      <p className="wrong" role="note">
        {isStuck ? words.stuck : cannotAdd && (isLinked ? words.notApproved : words.cannotSign)}{" "}
        {!isStuck && isUnsignedAdmin && words.requestApproval}
      </p>
      {(isStuck || isUnsignedAdmin) && (
        <p className="small">
          {words.continueHint} {others.length > 0 && words.leftOut(namesOf(ui, others))} {hasAction && <ContinueButton thread={thread} />}
        </p>
      )}
    </>
  );
}

/** Lists the users who have signed rights without being members. */
function AbsentGrants({ thread, membership: { absent = [] } }: StatusProps): ReactElement {
  const { t, me, nameOf, attempt } = useUi();
  const words = stringsOf(t, catalogue);
  const isAdmin = thread.members.some(({ id, admin }) => admin && id === me);
  const revoke = (user: string): void => void attempt("revokeGrant", { thread: thread.id, user }).then(() => approvals.value++);
  return (
    <>
      {absent.map((user) => (
        <p key={user} className="wrong" role="note">
          {words.absent(nameOf(user))}{" "}
          {isAdmin && (
            <button type="button" className="link" onClick={() => revoke(user)}>
              {words.revoke}
            </button>
          )}
        </p>
      ))}
    </>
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
      <AbsentGrants thread={thread} membership={membership} />
      <CannotSign thread={thread} membership={membership} />
    </div>
  );
}

export function UnverifiedLabel(): ReactElement {
  return <span className="wrong small">{stringsOf(useUi().t, catalogue).unverified}</span>;
}
