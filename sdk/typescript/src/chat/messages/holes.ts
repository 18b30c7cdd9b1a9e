// Where a device may lack messages of a thread. Pure.
//
// Messages come two ways: streamed in the thread's order, and page by page from the newest down. What neither has covered is a hole.
// A hole can also contain stored messages whose edits or deletions the device may have missed.

export interface Hole {
  /** Messages behind this one and before `before` may be missing. Empty: from the start. */
  after: string;
  before: string;
}

/** Follows every message id. */
export const END = "~";

/** Nothing is here. */
export const UNKNOWN: readonly Hole[] = [{ after: "", before: END }];

/** The stream brought a message, after all that stood before it. */
export function streamed(holes: readonly Hole[], id: string): Hole[] {
  return holes.flatMap((hole) => {
    const { after, before } = hole;
    if (id <= after) return [hole];
    // The stream came by here, unless it began further on.
    const below = after === "" ? [{ after, before: id < before ? id : before }] : [];
    return id < before && before !== END ? [...below, { after: id, before }] : below;
  });
}

/** A page reached from `before` down to `lowest`, or to the start where that is null. */
export function fetched(holes: readonly Hole[], before: string, lowest: string | null): Hole[] {
  return holes.flatMap((hole) => {
    if (hole.before > before || (lowest !== null && hole.before <= lowest)) return [hole];
    return lowest === null || lowest <= hole.after ? [] : [{ after: hole.after, before: lowest }];
  });
}

/** A message is known to be there that was not received: all behind `newest` may be missing. */
export function behind(holes: readonly Hole[], newest: string): Hole[] {
  return holes.some((hole) => hole.before === END) ? [...holes] : [...holes, { after: newest, before: END }];
}

/** The uppermost hole between two messages. */
export function between(holes: readonly Hole[], low: string, high: string): Hole | undefined {
  return holes.filter((hole) => hole.before > low && hole.after < high).sort((a, b) => (a.before < b.before ? 1 : -1))[0];
}
