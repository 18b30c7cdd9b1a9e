/** Writes the metadata of a thread, a message or a profile, without erasing the changes of other writers. */
import type { Api } from "../api.js";
import { Backoff, sleep, USUAL_PAUSE } from "../backoff.js";
import { MessengerError } from "../errors.js";
import { problemOf } from "../problem.js";

/** Data that an application defines: up to 32 keys and 4,096 bytes. It is not encrypted. */
export type Metadata = Readonly<Record<string, unknown>>;

/**
 * A new object, `null` to remove the metadata, or a function that computes either from the current object. The function's result is
 * stored only if the resource has not changed since it was read. Otherwise the function is called again, and it may then receive its
 * own earlier result if a response was lost. After ten attempts, the call fails with `precondition_failed`.
 */
export type MetadataUpdate = Metadata | null | ((current: Metadata) => Metadata | null);

const ATTEMPTS_MAX = 10;

async function request(api: Api, path: string, body?: object, tag?: string): Promise<{ resource: { metadata?: Metadata }; tag: string }> {
  const headers = tag === undefined ? undefined : { "If-Match": tag };
  const answer = await api.answer({ method: body ? "PATCH" : "GET", path, body: body && JSON.stringify(body), headers });
  if (answer.status >= 300) throw problemOf(answer.status, answer.body, answer.retryAfter);
  try {
    // If a proxy has removed the header, the write fails instead of being unconditional.
    return { resource: JSON.parse(answer.body) as { metadata?: Metadata }, tag: answer.headers.get("ETag") ?? '""' };
  } catch (cause) {
    throw new MessengerError("Invalid response", { code: "protocol", status: answer.status, cause });
  }
}

/** Applies an update to the resource at `path`, and returns the updated resource. */
export async function writeMetadata<T>(api: Api, path: string, update: MetadataUpdate): Promise<T> {
  if (typeof update !== "function") return (await request(api, path, { metadata: update })).resource as T;
  const backoff = new Backoff(USUAL_PAUSE);
  for (let attempt = 1; ; attempt++) {
    const { resource, tag } = await request(api, path);
    const metadata = update(resource.metadata ?? {});
    try {
      return (await request(api, path, { metadata }, tag)).resource as T;
    } catch (error) {
      if (!(error instanceof MessengerError) || error.code !== "precondition_failed" || attempt === ATTEMPTS_MAX) throw error;
    }
    await sleep(backoff.next());
  }
}
