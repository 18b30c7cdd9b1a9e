// Decides whether the user is typing inside a code block. Pure.

import { tokensIn } from "../index.js";

/** Whether `text` has opened a code fence and has not closed it. */
export function endsInFence(text: string): boolean {
  // A fence in the middle of a line counts as code only once it is closed.
  const tokens = [...tokensIn(`${text}\nx\n\`\`\``)];
  return tokens.some(({ start, end, isFenced }) => isFenced === true && start < text.length && end > text.length);
}
