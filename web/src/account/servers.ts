// Which nodes a page speaks with, and in what order.

/** `named` are the nodes that the page was told of, with blanks between; behind a load balancer there are none. */
export function serversOf(origin: string, named: string): string[] {
  const all = named.split(" ");
  const own = all.indexOf(origin);
  // They answer the pages of each other, and no others.
  if (own === -1) return [origin];
  // From its own onwards, so that the pages of one that fails spread over the rest.
  return [...all.slice(own), ...all.slice(0, own)];
}
