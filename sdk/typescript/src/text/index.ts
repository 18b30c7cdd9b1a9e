/** Parsing and matching of message text. Results are plain data, never HTML. */
export { BOLD, ITALIC, STRUCK } from "./emphasis.js";
export { endsInFence } from "./fences.js";
export type { Inline, Link } from "./inline.js";
export {
  channelLabel,
  channelName,
  channelsFromTyped,
  channelsToTyped,
  linkTo,
  targetOf,
  type ChannelLabels,
  type LinkTarget,
} from "./links.js";
export { excerptOf, highlightsOf, termsOf, type Piece } from "./matches.js";
export { endsName, fromTyped, labelFor, toTyped, usernameKey, type Labels } from "./mentions.js";
export { withLongerNames } from "./names.js";
export { isEmojiOnly, markersOf, parse, printable, summary, type Align, type Block, type Item } from "./parse.js";
export { parseQuery, type SearchOperator } from "./query.js";
export { isShownReaction } from "./reactions.js";
export { fit } from "./search.js";
export { completionAt, withEmoji, type Completion } from "./shortcodes.js";
