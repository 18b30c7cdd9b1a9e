/** Types of requests, derived from the API description, and paging. */
import type { Method, Options, PathOf } from "../api.js";

export type BodyOf<M extends Method, P extends PathOf<M>> = Options<M, P> extends { readonly body?: infer B } ? NonNullable<B> : never;

export type QueryOf<P extends PathOf<M>, M extends Method = "get"> =
  Options<M, P> extends { readonly query?: infer Q } ? NonNullable<Q> : never;

/** A route's query without its cursor. */
export type FilterOf<P extends PathOf<"get">> = Omit<QueryOf<P>, "cursor">;

/** Iterates over the items of all pages. A page can be empty without being the last. */
export async function* itemsOf<Name extends string, Item>(
  name: Name,
  load: (position: { cursor?: string }) => Promise<Record<Name, Item[]> & { next_cursor: string | null }>,
): AsyncGenerator<Item, void, undefined> {
  for (let position = {}; ;) {
    const page = await load(position);
    yield* page[name];
    if (page.next_cursor === null) return;
    position = { cursor: page.next_cursor };
  }
}
