// Checks the links of a card.

/** Returns `undefined` unless the URL is one of the web or of an email address. `host` is the destination to display. */
export function linkOf(url: string): { href: string; host: string } | undefined {
  if (!URL.canParse(url)) return undefined;
  const { href, host, pathname, protocol } = new URL(url);
  if (protocol === "mailto:") return { href, host: pathname };
  return protocol === "https:" || protocol === "http:" ? { href, host } : undefined;
}
