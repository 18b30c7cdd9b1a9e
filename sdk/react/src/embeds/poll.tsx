// A poll in a message: its options, the result and the user's vote.
//
// Invariant: votes are sent one at a time, so the user's last choice is the one that counts.

import type { Poll as PollState } from "messenger-sdk";
import { failureOf, type Message } from "messenger-sdk/chat";
import { printable } from "messenger-sdk/text";
import { useEffect, useId, useRef, useState } from "react";
import { useUi } from "../shared/context.js";
import { ask } from "../shared/dialog.js";
import { perUser } from "../shared/local.js";
import { replaceable, type ThreadMessageProps } from "../shared/parts.js";
import embeds from "../strings/generated/embeds.js";
import { stringsOf } from "../strings/index.js";
import { Voters } from "./voters.js";

export interface PollProps extends ThreadMessageProps {
  poll: PollState;
}

/** The counts that each poll had when the user's vote was last requested. */
const checkedOf = /* @__PURE__ */ perUser(() => new Map<string, string>());

const countsOf = ({ options }: PollState): string => options.map(({ votes }) => votes).join();

/**
 * A frame does not identify the voter, who may be this user on another device. A request after each frame would multiply the load by the
 * number of viewers, so the vote is requested only when the poll appears or the window gets the focus.
 */
function useOwnVote({ thread, id, outgoing, lost }: Message, poll: PollState): void {
  const { chat, isOnline } = useUi();
  const latest = useRef(poll);
  latest.current = poll;
  const checked = checkedOf(chat);
  const shown = countsOf(poll);
  // The counts can return to their checked values with different voters, so any change invalidates the check.
  useEffect(() => {
    if (checked.get(id) !== shown) checked.delete(id);
  }, [id, shown]);
  // A new device can display a replayed poll before it receives the votes.
  const isUnknown = poll.voters > 0 && !poll.own_votes;
  useEffect(() => {
    if (!isOnline || outgoing !== null || lost) return undefined;
    const check = (): void => {
      const { voters, own_votes: own } = latest.current;
      const counts = countsOf(latest.current);
      if ((voters === 0 && !own?.length) || (own && checked.get(id) === counts)) return;
      checked.set(id, counts);
      chat.call("syncVote", { thread, id }).catch(() => checked.delete(id));
    };
    check();
    addEventListener("focus", check);
    return () => removeEventListener("focus", check);
  }, [id, isOnline, isUnknown]);
}

export const Poll = /* @__PURE__ */ replaceable("Poll", function Poll({ thread, message, poll }) {
  const ui = useUi();
  const { chat, t, me, locale, fail, notify, attempt, openDialog } = ui;
  const words = stringsOf(t, embeds);
  const id = useId();
  const at = { thread: message.thread, id: message.id };
  const { options, multiple, anonymous, closed, voters } = poll;
  useOwnVote(message, poll);

  /** The choice that is being sent. */
  const [sending, setSending] = useState<readonly number[] | null>(null);
  const turn = useRef<Promise<unknown>>(Promise.resolve());
  const own = sending ?? poll.own_votes ?? [];
  const vote = (chosen: number[]): void => {
    setSending(chosen);
    turn.current = turn.current
      .then(() => chat.call("vote", { ...at, options: chosen }))
      .catch((error: unknown) => (failureOf(error).code === "poll_closed" ? notify(words.alreadyClosed) : fail(error)))
      .then(() => setSending((latest) => (latest === chosen ? null : latest)));
  };

  const isOpen =
    !closed && message.outgoing === null && !message.lost && !thread.left && !thread.channel?.archived && thread.state === "accepted";
  const mayClose = message.sender === me || (thread.group && thread.members.some((member) => member.admin && member.id === me));
  const percent = new Intl.NumberFormat(locale, { style: "percent" });
  const kind = closed ? words.closed : multiple ? words.chooseAny : words.chooseOne;
  return (
    <div className="poll" role="group" aria-labelledby={id}>
      <p id={id} className="kind">
        {anonymous ? `${kind} · ${words.anonymous}` : kind}
      </p>
      {options.map(({ text, votes }, index) => {
        const share = voters === 0 ? 0 : votes / voters;
        const isOwn = own.includes(index);
        return (
          <label key={index} className="option">
            <input
              type={multiple ? "checkbox" : "radio"}
              name={id}
              checked={isOwn}
              disabled={!isOpen}
              aria-labelledby={`${id}-${index}`}
              aria-describedby={`${id}-${index}-votes`}
              onChange={() => vote(!multiple ? [index] : isOwn ? own.filter((other) => other !== index) : [...own, index])}
            />
            <bdi id={`${id}-${index}`}>{printable(text)}</bdi>
            <span id={`${id}-${index}-votes`} className="votes">
              {votes > 0 ? `${words.votes(votes)} · ${percent.format(share)}` : ""}
            </span>
            <span className="share">
              <span style={{ width: `${share * 100}%` }} />
            </span>
          </label>
        );
      })}
      <p className="summary">
        <span className="total">{multiple ? words.voters(voters) : words.votes(voters)}</span>
        {!anonymous && voters > 0 && !message.lost && !thread.left && (
          <button type="button" className="link" onClick={() => openDialog(<Voters id={message.id} poll={poll} />)}>
            {words.showVoters}
          </button>
        )}
        {isOpen && own.length > 0 && (
          <button type="button" className="link" onClick={() => vote([])}>
            {words.withdraw}
          </button>
        )}
        {isOpen && mayClose && (
          <button
            type="button"
            className="link"
            onClick={() => ask(ui, words.closeAsk, words.closeHint, words.close, () => void attempt("closePoll", at))}
          >
            {words.close}
          </button>
        )}
      </p>
    </div>
  );
});
