// Finds out why a chat cannot connect, in terms that the application's developer can act on.

import type { Chat } from "messenger-sdk/chat";

export interface Problem {
  code: string;
  message: string;
}

const PROBE_MS = 5_000;

const responds = (server: string, path: string): Promise<boolean> =>
  fetch(new URL(path, server), { method: "HEAD", cache: "no-store", signal: AbortSignal.timeout(PROBE_MS) }).then(
    () => true,
    () => false,
  );

/** Browsers report a CORS rejection as a network error, so this compares an API route with a file that every origin may load. */
async function probe(server: string): Promise<"allowed" | "rejected" | "unreachable"> {
  if (await responds(server, "/livez")) return "allowed";
  if (!(await responds(server, "/embed/messenger-chat.js"))) return "unreachable";
  // The node may have started between the first two requests.
  return (await responds(server, "/livez")) ? "allowed" : "rejected";
}

export async function connectionProblem(servers: readonly string[]): Promise<Problem | undefined> {
  const results = await Promise.all(servers.map(probe));
  if (results.includes("allowed")) return undefined;
  if (results.includes("rejected")) {
    const message = `The cluster does not allow the origin ${location.origin}. Add it to auth.allowed_origins on every node.`;
    return { code: "origin_not_allowed", message };
  }
  const message = `Cannot reach ${servers.join(", ")}. Check the network, the server URL and the page's connect-src policy.`;
  return { code: "offline", message };
}

async function logConnectionProblem({ api: { servers } }: Chat): Promise<void> {
  // An ordinary failover to the next node needs no diagnosis.
  if (await responds(servers.at(servers.favourite), "/livez")) return;
  const problem = await connectionProblem(servers.all);
  if (problem) console.warn(`Messenger: ${problem.message}`);
}

/** Logs why the first connection failed, and why a session ended. Returns a function that stops logging. */
export function logProblems(chat: Chat): () => void {
  let isChecked = false;
  const stops = [
    chat.signedOut.subscribe((reason) => reason && console.warn(`Messenger: the session ended: ${reason}`)),
    chat.connection.subscribe((state) => {
      if (isChecked || state === "connecting") return;
      isChecked = true;
      if (state === "offline") void logConnectionProblem(chat);
    }),
  ];
  return () => stops.forEach((stop) => stop());
}
