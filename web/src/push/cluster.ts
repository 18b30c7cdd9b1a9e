// Lets the service worker fetch the key messages that a pushed group message needs.
//
// Owns: the worker's requests to the cluster, which only read.
// Must not know: what a notification shows.

import { Api, Servers, type CallCluster } from "messenger-sdk";
import { identityOf } from "../account/identity";
import type { WokenAccount } from "./accounts";

/** The limits of a request and of one attempt. They leave time to try a second node before the notification is due. */
const DEADLINE_MS = 6_000;
const ATTEMPT_MS = 3_000;

const running = new Set<Promise<unknown>>();

/** Returns a function that sends GET requests as the account's device. The credentials are read when it is first called. */
export function readerOf({ account, servers: addresses }: WokenAccount): CallCluster {
  let opening: Promise<Api> | undefined;
  const open = async (): Promise<Api> => {
    const servers = new Servers(addresses ?? location.origin);
    const { tokens } = await identityOf(account, servers);
    return new Api({ servers, tokens, deadline: DEADLINE_MS, attempt: ATTEMPT_MS });
  };
  return async ({ method, path }) => {
    if (method !== "GET") throw new Error("the service worker sends only GET requests");
    const request = (opening ??= open()).then((api) => api.answer({ method, path }));
    running.add(request);
    const { status, body } = await request.finally(() => running.delete(request));
    return { status, body };
  };
}

/** Waits for the running requests. One may be refreshing the session, whose new token must be stored before the browser stops the worker. */
export async function requestsEnded(): Promise<void> {
  await Promise.allSettled(running);
}
