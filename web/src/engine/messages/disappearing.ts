// Messages that disappear: the encryption sends them, and knows nothing of it.

import type { CallCluster } from "messenger-sdk";
import type { Database } from "../storage/database";

const SEND = /^\/v1\/threads\/([^/?]+)\/messages(\?|$)/;

interface Body {
  client_seq?: number;
  envelopes?: { type?: string | null }[];
}

function keyOf(clientSeq: number): string {
  return `lifetime.${clientSeq}`;
}

/** Notes after how many seconds a message that waits will disappear; 0 = never. */
export function setLifetime(database: Database, clientSeq: number, seconds: number): Promise<void> {
  return database.setValue(keyOf(clientSeq), seconds);
}

/** Adds to each new message what was noted for it, at every try. `secondsOf` is for one that a crash came between. */
export function withLifetime(call: CallCluster, database: Database, secondsOf: (thread: string) => number): CallCluster {
  return async (request) => {
    const thread = request.method === "POST" ? SEND.exec(request.path)?.[1] : undefined;
    if (thread === undefined || request.body === undefined) return call(request);
    const { client_seq: number = 0, envelopes = [] } = JSON.parse(request.body) as Body;
    // What devices tell each other is needed for longer.
    if (envelopes.some((envelope) => envelope.type === "control")) return call(request);
    const noted = await database.value<number>(keyOf(number));
    const seconds = noted ?? secondsOf(thread);
    if (noted === undefined) await setLifetime(database, number, seconds);
    const body = seconds === 0 ? request.body : `${request.body.trimEnd().slice(0, -1)},"ttl_seconds":${seconds}}`;
    const answer = await call({ ...request, body });
    if (answer.status < 300) await database.run(["values"], "readwrite", (tables) => void tables.values.delete(keyOf(number)));
    return answer;
  };
}
