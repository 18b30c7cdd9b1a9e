// Lets the engine start before most of its handlers are loaded.

type Handler = (args: never) => unknown;

/**
 * Returns `first` together with the handlers of `load`, which starts at once if `isEager` is set, and otherwise at the first call.
 * Calls that have to wait for it run in order. If it fails, they fail, and the next call loads again.
 */
export function withDeferred<A extends object, B extends object>(first: A, load: () => Promise<B>, isEager = false): A & B {
  let loading: Promise<B> | undefined;
  const rest = (): Promise<B> =>
    (loading ??= load().catch((error: unknown) => {
      loading = undefined;
      throw error;
    }));
  if (isEager) rest().catch(() => undefined);
  return new Proxy(first, {
    get: (_, name) => first[name as keyof A] ?? ((args: never) => rest().then((all) => (all[name as keyof B] as Handler)(args))),
  }) as A & B;
}
