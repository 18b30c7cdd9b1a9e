/** The chunks of a streamed reply. Their offsets count UTF-8 bytes. */

export const byteLength = (text: string): number => new TextEncoder().encode(text).length;

/** Returns the text of a chunk that follows the first `have` bytes: empty for a repeat, and `undefined` if an earlier chunk is missing. */
export function continued(have: number, { offset, text }: { readonly offset: number; readonly text: string }): string | undefined {
  if (offset >= have) return offset === have ? text : undefined;
  return new TextDecoder("utf-8", { ignoreBOM: true }).decode(new TextEncoder().encode(text).subarray(have - offset));
}
