/**
 * Owns: where a text has code, URLs and mentions. The web client formats messages with the same patterns.
 * Must not know: users, or how a message is displayed.
 * Invariant: the text is read once from left to right, so an `@` inside code or a URL is never reported.
 */

/** Matches `@[Display name](user-id)`. The sender chooses the name, so display the name from the user's profile instead. */
export const MENTION = /@\[([^[\]\n]{1,128})\]\(([\w.~-]{1,64})\)/g;

/** A pattern for a character of Chinese, Japanese, Korean or a Southeast Asian script, in which no space is needed around a name. */
export const UNSPACED = "[\\u0e00-\\u109f\\u1100-\\u11ff\\u1780-\\u17ff\\u3005-\\u9fff\\uac00-\\ud7ff\\uf900-\\ufaff\\uff66-\\uffdc\\u{20000}-\\u{3ffff}]";
/** A pattern for any other letter or digit. */
export const SPACED = `(?!${UNSPACED})[\\p{L}\\p{N}]`;

/** A character of a bare address. `proto/src/messages/url_text.rs` has the same rules, so that mentions and link previews agree. */
const IN_URL = "[^\\s\\p{Cc}<>\"`、。，．：；！？（）［］｛｝＜＞「」『』【】〈〉《》〔〕｡､｢｣‘“”«»\\ufffd]";
/** A host that is directly followed by a word of a script without spaces, unless the host continues, as in `www.abc日本.jp`. */
export const HOST = "(?=[A-Za-z\\d:-]*\\.)[A-Za-z\\d.:-]*[A-Za-z\\d](?=[^\\x00-\\u0dff])(?![^\\s./]{1,63}\\.[A-Za-z\\d])";
const EMOJI = "[\\u231a-\\u23ff☔☕\\u26a0-\\u27bf\\u2b50\\u{1f000}-\\u{1faff}]";
/** The start of a title or a search term, in which scripts are often mixed, as in `/wiki/C言語`. */
const TITLE = "(?:/(?:wiki|w|tags?)/|(?:&q|\\?(?:[qsk]|wd)|query|word|search|title)=)[!-.0-<>-~]*";
/** The sentence continues here without a space, unless the syntax of an address follows, as in `資料.pdf`. */
const PROSE =
  `(?=[^!-~])(?:(?<!_)[—―](?!(?<=${TITLE}.)[A-Z][a-z])|(?<!/wiki/|q=|\\u200d|${EMOJI})(?:${EMOJI}|.(?=\\ufe0f))|を(?=見て|参照|確認|ご)|` +
  // These end only a part that is in ASCII.
  `(?<=[/=.][!-~]*)(?:[を를…]|(?<![/=.#?&_+:(-])(?:[ぁ-ねは-ゖ을]|(?<!${TITLE})` +
  "(?:–(?![A-Z\\d])|(?![年ァ-ヿ])[\\u0e00-\\u109f\\u1780-\\u17ff\\u2022-\\u2049\\u2190-\\u{10ffff}]))))" +
  `(?!(?:(?![!-/:-~])${IN_URL}){0,62}(?:[/&#]|[._-][A-Za-z(]))`;
/** One part of a bare address. Parentheses belong to a title such as `/wiki/東京（映画）`, but begin a remark after `/page`. */
export const URL_PART = `(?:(?!\\]\\(|${PROSE})${IN_URL}|(?<=[^\\x00-\\x7f])（${IN_URL}*）)`;

const IN_WORD = `(?:${SPACED}_{0,3}|[@＠/=])`;
const NAME = "[\\p{L}\\p{M}\\p{N}_'’-]{1,64}";
/** The end of emphasis after a mention. An underscore after a name belongs to that name, or matching would take exponential time. */
const EMPHASIS_END = "(?:(?:[*~]|(?<=\\))_)[*_~]{0,2})?";
/** Mentions that are each followed by a slash, as in `@ann.lee/@Bob Lee/`. Any other slash before an `@` belongs to a path. */
const LIST = `(?<!${IN_WORD})(?:(?:${MENTION.source}|[@＠](?:(?:${SPACED}|[._-]){1,64}\\.)?${NAME}(?: (?!\\p{Ll})${NAME}){0,3})${EMPHASIS_END} ?/){1,20}`;

/** The parts are strings, because React Native's Babel preset removes group names from the `source` of a literal. */
const TOKEN = new RegExp(
  [
    "\\\\[\\\\`@＠]",
    // A fence on a separate line, also in a quote or a list. Its block ends at the next fence, or with the text.
    "(?=[`~])(?<=^[ \\t>*+.)\\d-]{0,32})(?<fence>(?<c>[`~])\\k<c>{2,})(?: ?(?<language>[\\w+#.-]{1,20}))?[ \\t\\r]*\\n" +
      "(?<body>[^]*?)(?:(?<!\\k<c>)(?<end>\\k<fence>\\k<c>*(?=[ \\t]*$)|(?<!\\S )\\k<fence>\\k<c>*(?= ))|(?![^]))",
    // Three backticks enclose code anywhere, and one or two enclose it within a line.
    "(?<ticks>`{3,})(?!`)(?<block>[^]*?)(?<!`)\\k<ticks>`*",
    "(?=```)(?<=^[ \\t>]{0,32})`+(?=[^`\\n]*\\n\\s*\\S)(?<unclosed>[^]*)",
    "(?<tick>``?)(?!`)(?<span>[^\\n]*?)(?<!`)\\k<tick>(?!`)|`+",
    // A URL, from the first characters that identify it.
    `://${HOST}|(?:://|\\bmailto:|\\bwww\\.|\\w\\.[a-z]{2,24}(?::\\d+)?[/?#](?!(?=[@＠])(?<=${LIST})))${URL_PART}*`,
    "@\\[(?<name>[^[\\]\\n]{1,128})\\]\\((?<user>[\\w.~-]{1,64})\\)",
    // An `@` that starts a word, unlike that of an email address. Japanese and Chinese input methods produce the full-width one.
    `(?<at>[@＠])(?:(?<!${IN_WORD}.)|(?<=${LIST}.))(?<everyone>(?:all|here|channel)(?![_-]*(?:${SPACED}|[@＠])|\\.\\w))?`,
    // With these, the search for the next token never leaves the line.
    "[@＠\\n]",
  ].join("|"),
  "gmu",
);

/** Code, a URL, an escaped character, an `@` or a line break. Only the fields of its kind are set. */
export interface TextToken {
  readonly start: number;
  readonly end: number;
  /** The content of code, without its delimiters. */
  readonly code?: string;
  /** Whether the code is delimited by three or more characters. */
  readonly isFenced?: boolean;
  /** The word after an opening fence, unless it is part of the code. */
  readonly language?: string;
  /** The name and the id in `@[name](user)`. */
  readonly name?: string;
  readonly user?: string;
  /** Whether this is any other `@` or `＠` that starts a word. */
  readonly isAt?: boolean;
  /** Whether this is `@all`, `@here` or `@channel`. */
  readonly isEveryone?: boolean;
}

/** Returns the code, URLs and mentions of a text in order, starting at the offset `from`. */
export function* tokensIn(text: string, from = 0): Generator<TextToken, undefined> {
  for (;;) {
    TOKEN.lastIndex = from;
    const match = TOKEN.exec(text);
    if (match === null) return;
    from = TOKEN.lastIndex;
    const groups: Partial<Record<string, string>> = match.groups ?? {};
    const { language, body, end, block, unclosed, span, name, user, at, everyone } = groups;
    const range = { start: match.index, end: from };
    const code = body ?? block?.replace(/^[ \t]*\n/, "") ?? unclosed ?? span;
    if (name !== undefined && user !== undefined) yield { ...range, name, user };
    else if (code === undefined) yield { ...range, isAt: at !== undefined, isEveryone: everyone !== undefined };
    else if (language === undefined) yield { ...range, code, isFenced: span === undefined };
    // A sender who ends a block directly after the code has also started it directly after the fence.
    else if (code.trim() === "" || (end && !/\n[ \t>]*$/.test(code))) yield { ...range, code: `${language}\n${code}`, isFenced: true };
    else yield { ...range, code, isFenced: true, language };
  }
}
