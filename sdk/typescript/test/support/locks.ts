interface Request {
  id: string;
  run: () => Promise<unknown>;
  resolve: (value: unknown) => void;
  reject: (error: Error) => void;
}

/** One Web Lock. `stall` delays the notice of a theft, as for a suspended tab, until the returned function is called. */
export function locks() {
  const queue: Request[] = [];
  let held: (Request & { name: string }) | undefined;
  let [count, lockName, stalled] = [0, "", Promise.resolve()];
  const grant = (): void => {
    const next = held ? undefined : queue.shift();
    if (!next) return;
    const own = (held = { ...next, name: lockName });
    void Promise.resolve()
      .then(own.run)
      .then(own.resolve, own.reject)
      .finally(() => {
        if (held !== own) return;
        held = undefined;
        grant();
      });
  };
  const aborted = (): Error => new DOMException("aborted", "AbortError");
  return {
    request: (name: string, { steal, signal }: LockOptions, run: Request["run"]) =>
      new Promise((resolve, reject) => {
        const request = { id: String(++count), run, resolve, reject };
        lockName = name;
        signal?.addEventListener("abort", () => {
          if (!queue.includes(request)) return;
          queue.splice(queue.indexOf(request), 1);
          reject(aborted());
        });
        const robbed = steal ? held : undefined;
        void stalled.then(() => robbed?.reject(aborted()));
        if (steal) held = undefined;
        queue[steal ? "unshift" : "push"](request);
        grant();
      }),
    query: () => Promise.resolve({ held: held ? [{ name: held.name, clientId: held.id }] : [] }),
    stall(): () => void {
      let resume = (): void => undefined;
      stalled = new Promise((resolve) => (resume = resolve));
      return resume;
    },
  };
}
