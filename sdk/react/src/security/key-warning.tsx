// Warns that a member's keys changed, until the user has looked at the change.

import type { KeyNews } from "messenger-sdk/chat";
import type { ReactElement } from "react";
import { useUi } from "../shared/context.js";
import { Icon, IconButton } from "../shared/icons.js";
import { replaceable } from "../shared/parts.js";
import { wordsOf } from "../strings/words.js";
import { Verify } from "./verify.js";

export interface KeyWarningProps {
  news: readonly KeyNews[];
  /** Replaces the dialog that displays the safety number. */
  onVerify?: (user: string) => void;
}

/** Displays the most important of a conversation's key changes. */
export const KeyWarning = /* @__PURE__ */ replaceable("KeyWarning", function KeyWarning({ news: all, onVerify }): ReactElement | null {
  const { t, nameOf, attempt, openDialog } = useUi();
  const words = wordsOf(t);
  const news = all.findLast((item) => item.kind === "resend_held") ?? all.findLast((item) => item.kind !== "not_believed") ?? all.at(-1);
  if (news === undefined) return null;
  const dismiss = (): void => void attempt("dismissKeys", { user: news.user });
  return (
    <div className="warning" role="alert">
      <Icon name="shield" />
      <span className="grow small">{words.keyNews[news.kind](nameOf(news.user))}</span>
      {news.kind === "resend_held" && (
        <button
          type="button"
          className="link small"
          onClick={() => void attempt("sendAgain", { user: news.user }).then((done) => done !== undefined && dismiss())}
        >
          {words.sendAgain}
        </button>
      )}
      <button
        type="button"
        className="link small"
        onClick={() => {
          if (news.kind !== "resend_held") dismiss();
          if (onVerify) onVerify(news.user);
          else openDialog(<Verify user={news.user} />);
        }}
      >
        {words.verify}
      </button>
      <IconButton icon="close" label={t.close} onClick={dismiss} />
    </div>
  );
});
