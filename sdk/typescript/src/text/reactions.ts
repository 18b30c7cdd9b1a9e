// Which reactions are displayed. The server accepts any short text. Pure.

const PICTURE = String.raw`(?:\p{Extended_Pictographic}|\p{Emoji_Modifier})\ufe0f?\p{Emoji_Modifier}?`;
const FLAG = String.raw`\p{Regional_Indicator}{2}|\u{1f3f4}[\u{e0030}-\u{e0039}\u{e0061}-\u{e007a}]{3,6}\u{e007f}`;
export const EMOJI = String.raw`[\d#*]\ufe0f?\u20e3|${FLAG}|${PICTURE}(?:\u200d${PICTURE})*`;
const SHOWN = new RegExp(String.raw`^(?::[\w+-]+:|${EMOJI})$`, "u");

/** Whether a reaction is a single emoji or a name such as `:+1:`. */
export function isShownReaction(text: string): boolean {
  return SHOWN.test(text);
}
