/** Sends plain text in the `ciphertext` member. The chat never does that, so its bundle does not include this module. */
import { MessengerError } from "../errors.js";
import type { Message } from "../generated/schema.js";
import { encode, UNSAID } from "./cleartext.js";
import type { KindRules } from "./kinds.js";

/**
 * Returns `undefined` if the text must be sent as `content` instead. It requests the kind of a thread only after the server has rejected
 * `ciphertext`, so a send to an encrypted thread takes one request and no read scope.
 */
export async function sendCiphertext(
  kinds: KindRules,
  threadId: string,
  text: string,
  signal: AbortSignal | undefined,
  request: (body: { ciphertext: string }) => Promise<Message>,
): Promise<Message | undefined> {
  if ((await kinds.known(threadId)) === "server") return undefined;
  try {
    return await request({ ciphertext: encode(text || UNSAID) });
  } catch (error) {
    if (error instanceof MessengerError && [400, 413].includes(error.status) && (await mayBeReadable(kinds, threadId, signal)))
      return undefined;
    throw error;
  }
}

async function mayBeReadable(kinds: KindRules, threadId: string, signal: AbortSignal | undefined): Promise<boolean> {
  try {
    return (await kinds.of(threadId, signal)) === "server";
  } catch (error) {
    if (!(error instanceof MessengerError) || error.retryable) throw error;
    // A token with only `chat.write` can find out only by sending.
    return error.code === "missing_scope";
  }
}
