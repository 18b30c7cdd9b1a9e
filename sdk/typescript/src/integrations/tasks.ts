/**
 * Owns: reading, awaiting and cancelling background tasks, and downloading their output.
 * Must not know: what a task does.
 * Invariants: a wait ends by its timeout, and the token is sent only to the configured servers, whatever a task's `url` is.
 */
import type { Api } from "../api.js";
import { Backoff, sleep, type Pause } from "../backoff.js";
import { MessengerError } from "../errors.js";
import type { Task } from "../generated/schema.js";
import { throwIfAborted } from "../messages/kinds.js";
import { problemOf } from "../problem.js";

const POLL: Pause = { first: 100, ceiling: 2_000 };
const TIMEOUT_MS = 3_600_000;

export interface WaitOptions {
  /** Called with the task after each poll. */
  readonly onProgress?: (task: Task) => void;
  /** Milliseconds after which the wait rejects with `timed_out`. The task continues. Default: one hour. */
  readonly timeout?: number;
  /** Ends the wait, but not the task. */
  readonly signal?: AbortSignal;
}

export class Tasks {
  readonly #api: Api;

  constructor(api: Api) {
    this.#api = api;
  }

  get(id: string): Promise<Task> {
    return this.#api.get("/v1/tasks/{task_id}", { path: { task_id: id } });
  }

  /** Polls a task until it has ended, and returns it, also if it failed or was cancelled. Retryable errors do not end the wait. */
  async wait(id: string, { onProgress, timeout = TIMEOUT_MS, signal }: WaitOptions = {}): Promise<Task> {
    const stop = new AbortController();
    const abort = (): void => {
      stop.abort();
    };
    const end = Date.now() + timeout;
    // A timer cannot be longer than 2^31 - 1 milliseconds.
    const timer = timeout < 2 ** 31 ? setTimeout(abort, timeout) : undefined;
    signal?.addEventListener("abort", abort);
    try {
      const backoff = new Backoff(POLL);
      do {
        throwIfAborted(signal);
        const task = await this.#api.get("/v1/tasks/{task_id}", { path: { task_id: id }, signal: stop.signal }).catch((error: unknown) => {
          if (!stop.signal.aborted && !(error instanceof MessengerError && error.retryable)) throw error;
        });
        if (task) onProgress?.(task);
        if (task && task.state !== "running") return task;
        await sleep(backoff.next(), stop.signal).catch(() => undefined);
      } while (!stop.signal.aborted && Date.now() < end);
      throwIfAborted(signal);
      throw new MessengerError("The task has not ended", { code: "timed_out", retryable: true, detail: `waited ${String(timeout / 1000)} s for ${id}` });
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener("abort", abort);
    }
  }

  /** Cancels a task. Work that is already done is not undone. Rejects with `conflict` if the task has succeeded or failed. */
  cancel(id: string): Promise<Task> {
    return this.#api.delete("/v1/tasks/{task_id}", { path: { task_id: id } });
  }

  /** Downloads the output of a task that has ended. Rejects with `not_found` if it has none. */
  async download({ url, state }: Task, { signal }: { readonly signal?: AbortSignal } = {}): Promise<Blob> {
    if (url === null) throw new MessengerError("The task has no output", { code: "not_found", detail: `its state is ${state}` });
    if (!url.startsWith("/v1/")) throw new MessengerError("Invalid response", { code: "protocol", detail: "the task's url is not a path of the API" });
    const answer = await this.#api.answer({ method: "GET", path: url, isFile: true, signal });
    if (answer.file === undefined) throw problemOf(answer.status, answer.body, answer.retryAfter);
    return answer.file;
  }
}
