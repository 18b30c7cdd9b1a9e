// Warns that a member's keys changed, and explains the messages that wait because of it.
//
// Invariant: an action accepts only the changes that the displayed text describes.

import type { KeyNews } from "messenger-sdk/chat";
import type { ReactElement } from "react";
import { useStore } from "../hooks/store.js";
import { useUi, type Ui } from "../shared/context.js";
import { ask } from "../shared/dialog.js";
import { Icon, IconButton } from "../shared/icons.js";
import { moreIcons } from "../shared/more-icons.js";
import { replaceable, type ThreadProps } from "../shared/parts.js";
import { wordsOf } from "../strings/words.js";
import { Verify } from "./verify.js";

export interface KeyWarningProps {
  news: readonly KeyNews[];
  /** Replaces the dialog that displays the safety number. */
  onVerify?: (user: string) => void;
}

/** From the least to the most important. */
const KINDS: readonly KeyNews["kind"][] = ["not_believed", "new_device", "new_keys", "resend_held"];

/** Chooses the warning to display. A contact for whom messages are held comes first. */
function mostImportant({ t, nameOf, attempt }: Ui, all: readonly KeyNews[]) {
  const rank = ({ user, kind }: KeyNews): number =>
    KINDS.indexOf(kind) + (all.some((other) => other.user === user && other.holdsMessages) ? KINDS.length : 0);
  const news = [...all].sort((a, b) => rank(a) - rank(b)).at(-1);
  if (news === undefined) return undefined;
  const { user, kind, device } = news;
  const described = all.filter((other) => other.user === user && (other.kind === kind || other.device === device));
  return {
    user,
    kind,
    text: wordsOf(t).keyNews[kind](nameOf(user)),
    holdsMessages: described.some((other) => other.holdsMessages),
    accept: (): void => void attempt("dismissKeys", { user, ids: described.flatMap(({ id }) => id ?? []) }),
  };
}

export const KeyWarning = /* @__PURE__ */ replaceable("KeyWarning", function KeyWarning({ news, onVerify }): ReactElement | null {
  const ui = useUi();
  const { t, attempt, openDialog } = ui;
  const words = wordsOf(t);
  const warning = mostImportant(ui, news);
  if (warning === undefined) return null;
  const { user, kind, text, holdsMessages, accept } = warning;
  const sendAgain = (): void => void attempt("sendAgain", { user }).then((done) => done !== undefined && accept());
  return (
    <div className={holdsMessages ? "warning account" : "warning"} role="alert">
      <Icon name={moreIcons.shield} />
      <span className="grow small">
        {text} {holdsMessages && words.keysHold}
      </span>
      {kind === "resend_held" && (
        <button type="button" className="link small" onClick={sendAgain}>
          {words.sendAgain}
        </button>
      )}
      <button type="button" className="link small" onClick={() => (onVerify ? onVerify(user) : openDialog(<Verify user={user} />))}>
        {words.verify}
      </button>
      {holdsMessages ? (
        <button type="button" className="link small" onClick={accept}>
          {words.acceptKeys}
        </button>
      ) : (
        <IconButton icon="close" label={t.close} onClick={accept} />
      )}
    </div>
  );
});

/** The note below a held message. It has an action of its own, because another banner may hide the warning. */
export function HeldForKeys({ thread }: ThreadProps): ReactElement {
  const ui = useUi();
  const { chat, t, nameOf } = ui;
  const words = wordsOf(t);
  const holding = useStore(chat.keyNews).filter(({ user, holdsMessages }) => holdsMessages && thread.members.some(({ id }) => id === user));
  const warning = mostImportant(ui, holding);
  if (warning === undefined) return <p className="held">{t.waiting}</p>;
  const confirm = (): void => ask(ui, words.acceptKeysAsk, warning.text, words.acceptKeys, warning.accept);
  return (
    <p className="held">
      {words.heldForKeys(nameOf(warning.user))}{" "}
      <button type="button" className="link" onClick={confirm}>
        {words.sendAnyway}
      </button>
    </p>
  );
}
