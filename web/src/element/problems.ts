// Finds out why a chat does not work, in terms that the developer of the host page can act on.

import { failureOf, type Chat } from "messenger-sdk/chat";

/** The `detail` of a `messenger-error` event. */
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
  const message = `Cannot reach ${servers.join(", ")}. Check the network, the server attribute and the page's connect-src policy.`;
  return { code: "offline", message };
}

export async function threadProblem(chat: Chat, thread: string, hasEncryption: boolean): Promise<Problem | undefined> {
  if (chat.threads.peek().get(thread)?.readable) return undefined;
  try {
    const { encryption } = await chat.api.get("/v1/threads/{thread_id}", { path: { thread_id: thread } });
    if (hasEncryption || encryption === "server") return undefined;
    return { code: "encryption_required", message: `Thread "${thread}" is end-to-end encrypted. Add the encryption attribute.` };
  } catch (error) {
    // Other failures are temporary, and the check runs again after a reconnect.
    if (!["not_found", "not_a_member", "forbidden", "invalid_request"].includes(failureOf(error).code)) return undefined;
    return { code: "thread_not_found", message: `Thread "${thread}" does not exist, or the user is not a member of it.` };
  }
}
