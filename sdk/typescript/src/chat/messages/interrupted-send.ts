// Finds the message of a `send` call that was recorded, but interrupted before its result was. Loaded on demand.

import type { Contents } from "../../messages/contents.js";
import type { Millis } from "../model.js";
import { writtenAt } from "./messages.js";
import { REMEMBERED, type Send } from "./sends.js";

/** The clocks of a page and its worker may be rounded differently. */
const SLACK_MS = 1_000;

/** Returns the message's `clientSeq`, if it was queued. The queue is in another store than the record of the calls. */
export async function findQueued(
  contents: Contents,
  device: string,
  { thread, text }: { thread: string; text: string },
  calledAt: Millis,
  others: readonly Send[],
): Promise<number | undefined> {
  const queued = (await contents.waiting()).filter(({ threadId }) => threadId === thread);
  const sent = (await contents.history(thread, REMEMBERED)).filter(({ senderDeviceId }) => senderDeviceId === device);
  const isNew = (number: number): boolean =>
    writtenAt(number) >= (calledAt - SLACK_MS) * 1000 && !others.some((other) => other.clientSeq === number);
  return [...queued, ...sent].find((found) => found.text === text && isNew(found.clientSeq))?.clientSeq;
}
