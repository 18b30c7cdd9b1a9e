// The review of what former admins have changed, and of the links that owners have ended.

import { signal } from "@preact/signals";
import type { AccessChange } from "messenger-sdk";
import { failureOf } from "messenger-sdk/chat";
import type { JSX } from "preact";
import { explain, say } from "../../state/store";
import { ask, Dialog } from "../shared/dialog";
import { Progress, useValue, type Loaded } from "../team/loading";
import { accessChanges, Change, linkName, undoHint, words } from "./change";

/** Further changes appear as these are decided. */
const SHOWN_MAX = 100;
const revision = signal(0);

/** Reloads the pending changes, after an action that may have ended an admin's role. */
export function refreshReviews(): void {
  revision.value = revision.peek() + 1;
}

export function usePending(limit: number): Loaded<AccessChange[]> {
  return useValue(async () => {
    const changes: AccessChange[] = [];
    for await (const change of accessChanges.pending()) if (changes.push(change) >= limit) break;
    return changes;
  }, String(revision.value));
}

export function Decision({ change, onDone }: { change: AccessChange; onDone?(): void }): JSX.Element {
  const decide = (request: Promise<unknown>): void =>
    void request
      .catch((error: unknown) => say(failureOf(error).code === "forbidden" ? words().otherReviewer : explain(error)))
      .then(refreshReviews)
      .then(onDone);
  const undo = async (): Promise<void> => {
    const { not_restored: lost } = await accessChanges.undo(change);
    if (lost.length > 0) say(words().notRestored(lost.map(linkName).join(", ")));
  };
  return (
    <>
      {change.needs_review && (
        <button type="button" class="button" onClick={() => decide(accessChanges.keep(change))}>
          {change.undone_at ? words().markReviewed : words().keep}
        </button>
      )}
      {!change.undone_at && (
        <button
          type="button"
          class="button danger"
          onClick={() => ask(words().undoAsk, undoHint(change), words().undo, () => decide(undo()))}
        >
          {words().undo}
        </button>
      )}
    </>
  );
}

export function Review(): JSX.Element {
  const pending = usePending(SHOWN_MAX);
  return (
    <Dialog title={words().reviewTitle}>
      <Progress of={pending} />
      <p class="quiet small" role="status">
        {pending.value?.length === 0 ? words().nothingToReview : words().reviewHint}
      </p>
      <ul aria-label={words().reviewTitle}>
        {pending.value?.map((change) => (
          <Change key={`${change.user_id} ${change.change_id}`} change={change} owner={change.username ?? change.user_id}>
            <Decision change={change} />
          </Change>
        ))}
      </ul>
    </Dialog>
  );
}
