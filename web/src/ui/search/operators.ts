// Resolves the operators of a query against the known people and conversations. Pure.
//
// Invariant: an operator that cannot be resolved is reported, and never ignored.

import { normal } from "#sdk/text/search";
import type { SearchFilter } from "messenger-sdk/chat";
import { fit, type SearchOperator } from "messenger-sdk/text";
import { startOf } from "./choices";

export interface Named {
  id: string;
  name: string;
  username?: string | null | undefined;
  /** The sign that can precede the name. */
  sign: "@" | "#";
}

export interface Resolved {
  filter: SearchFilter;
  thread?: string;
  /** The first invalid operator, with the ids that fit it if there are several. */
  problem?: { operator: SearchOperator; candidates: string[] };
}

const HAS = new Map<string, "hasFiles" | "hasLink">([
  ["file", "hasFiles"],
  ["attachment", "hasFiles"],
  ["link", "hasLink"],
]);

/** Returns the ids that fit best: by username or whole name, otherwise by a part of the name. */
function bestFits(value: string, all: readonly Named[]): string[] {
  const keyOf = (name: string): string => normal(name).replace(/[\s-]+/g, " ");
  const wanted = keyOf(value.replace(/^[@#]/, ""));
  const named = all.filter(({ sign }) => wanted !== "" && (!/^[@#]/.test(value) || value.startsWith(sign)));
  const ranks = [
    named.filter(({ username }) => keyOf(username ?? "") === wanted),
    named.filter(({ name }) => keyOf(name) === wanted),
    named.filter(({ name }) => fit(keyOf(name), wanted) === 2),
    named.filter(({ name }) => fit(keyOf(name), wanted) === 1),
  ];
  return ranks.find(({ length }) => length > 0)?.map(({ id }) => id) ?? [];
}

/** Returns the start of a local day and of the next one. */
function dayOf(value: string, now: number): [number, number] | undefined {
  const ago = ["today", "yesterday"].indexOf(value);
  const date = new Date(now);
  date.setDate(date.getDate() - ago);
  const day = ago === -1 ? value.replaceAll("/", "-") : `${date.getFullYear()}-${date.getMonth() + 1}-${date.getDate()}`;
  const month = /^\d{4}-(\d\d?)-\d\d?$/.exec(day)?.[1];
  const [start, end] = [startOf(day), startOf(day, 1)];
  return start && end && new Date(start).getMonth() + 1 === Number(month) ? [start, end] : undefined;
}

/** If an operator is repeated, the last one applies. */
export function resolve(
  operators: readonly SearchOperator[],
  known: { me: string; people: readonly Named[]; threads: readonly Named[] },
  now: number,
): Resolved {
  const result: Resolved = { filter: {} };
  const { filter } = result;
  for (const operator of operators) {
    const { name } = operator;
    const value = operator.value.toLowerCase();
    const reject = (candidates: string[] = []): void => void (result.problem ??= { operator, candidates });
    if (name === "from" || name === "in") {
      const ids = name === "in" ? bestFits(value, known.threads) : /^@?me$/.test(value) ? [known.me] : bestFits(value, known.people);
      if (ids[0] === undefined || ids.length > 1) reject(ids);
      else if (name === "in") result.thread = ids[0];
      else filter.from = ids[0];
    } else if (name === "has") {
      const field = HAS.get(value.replace(/s$/, ""));
      if (field) filter[field] = true;
      else reject();
    } else {
      const day = dayOf(value, now);
      if (!day) reject();
      else if (name === "before") filter.until = day[0];
      else if (name === "after") filter.since = day[1] - 1;
      else Object.assign(filter, { since: day[0] - 1, until: day[1] });
    }
  }
  return result;
}
