/** Arithmetic on message ids. */

/** The id that follows a message id, which is a number in Crockford's base 32. */
export function successorOf(id: string): string {
  const DIGITS = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
  const head = id.replace(/Z+$/, "");
  return (head.slice(0, -1) + DIGITS.charAt(DIGITS.indexOf(head.slice(-1)) + 1)).padEnd(id.length, "0");
}
