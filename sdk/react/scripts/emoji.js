// Reduces Emojibase's data to what the picker needs.
import { readFileSync } from "node:fs";

/** Skin tones and hair styles, which are not emoji by themselves. */
const COMPONENTS = 2;

/** Returns the form that keyboards type, without redundant variation selectors. */
function plain(emoji) {
  const bare = emoji.replaceAll("\ufe0f", "");
  return /^\p{RGI_Emoji}$/v.test(bare) ? bare : emoji;
}

/** Returns the source of a module, given the path of a language's `compact.json`. */
export function emojiModule(path) {
  const rows = JSON.parse(readFileSync(path, "utf8"))
    .filter(({ group }) => group !== undefined && group !== COMPONENTS)
    .map(({ unicode, label, tags = [], group }) => [plain(unicode), [label, ...tags].join("|").toLowerCase(), group]);
  return `export default JSON.parse(${JSON.stringify(JSON.stringify(rows))})`;
}
