/**
 * Owns: the `Messenger-History` header of the requests that send or return messages.
 * Must not know: what a change of history resets.
 * Invariant: a response to a read is never returned after a change that was detected during its request.
 */
import { Api, type ApiOptions, type Call, type RawAnswer } from "../api.js";
import { problemOf } from "../problem.js";
import { ATTEMPTS_MAX, changingError, type HistoryPosition } from "./position.js";

const HEADER = "Messenger-History";
const ROUTES: Readonly<Record<string, RegExp>> = {
  GET: /^\/v1\/(threads(\/[^/?]+)?|(threads|users)\/[^/?]+\/messages|messages\/[^/?]+)(\?|$)/,
  POST: /^\/v1\/threads\/[^/?]+\/messages(\?|$)/,
  PATCH: /^\/v1\/messages\/[^/?]+(\?|$)/,
};

/** A message, a page of messages, or a page of threads. */
interface Body {
  readonly id?: unknown;
  readonly messages?: readonly Body[];
  readonly threads?: readonly { readonly last_message?: Body | null }[];
}

function idsIn(text: string): unknown[] {
  try {
    const { id, messages = [], threads = [] } = JSON.parse(text) as Body;
    return [id, ...messages.map((message) => message.id), ...threads.map((thread) => thread.last_message?.id)];
  } catch {
    // The caller reports an invalid response.
    return [];
  }
}

/** An {@link Api} that presents the device's position, and repeats a request once the device has adopted another history. */
export class PositionedApi extends Api {
  protected readonly position: HistoryPosition | undefined;

  constructor(options: ApiOptions & { readonly position?: HistoryPosition }) {
    super(options);
    this.position = options.position;
  }

  override async answer(call: Call): Promise<RawAnswer> {
    const { position } = this;
    if (!position || !ROUTES[call.method]?.test(call.path)) return super.answer(call);
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      while (position.isChanging) await position.settle();
      const response = await this.#attempt(position, call);
      if (response) return response;
    }
    throw changingError();
  }

  /** Like {@link answer}, for a request of the encryption. It fails if the history changes, because its body may use a lost key. */
  protected async answerOnce(call: Call): Promise<RawAnswer> {
    const { position } = this;
    if (!position || !ROUTES[call.method]?.test(call.path)) return super.answer(call);
    const response = position.isChanging ? undefined : await this.#attempt(position, call);
    if (!response) throw changingError();
    return response;
  }

  /** Returns `undefined` if the request must be repeated in another history. */
  async #attempt(position: HistoryPosition, call: Call): Promise<RawAnswer | undefined> {
    const { changes, token } = position;
    // A node of an earlier release does not allow the header in a cross-origin request.
    const value = position.value ?? ("origin" in globalThis ? undefined : "new");
    const response = await super.answer(value ? { ...call, headers: { ...call.headers, [HEADER]: value } } : call);
    const isRejected = response.status === 409 && problemOf(409, response.body).code === "history_changed";
    if (changes !== position.changes) return isRejected || call.method === "GET" ? undefined : response;
    if (isRejected) {
      position.reject(response.headers.get(HEADER) ?? undefined, { branchedAt: null });
      position.owner?.reconnect();
      return undefined;
    }
    if (response.status >= 300) return response;
    // A slow response must not replace the token of a later run.
    if (token === position.token) position.accept(response.headers.get(HEADER));
    if (value && position.token) for (const id of idsIn(response.body)) position.saw(id);
    return response;
  }
}
