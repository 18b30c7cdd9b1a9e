// A message's text: formatting, links, code, mentions and custom emoji. What the sender wrote becomes only text nodes.

import type { JSX } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { t } from "../../i18n";
import type { Message } from "messenger-sdk/chat";
import { call, me, nameOf, people, say } from "../../state/store";
import { BOLD, isEmojiOnly, ITALIC, markersOf, parse, STRUCK, type Block, type Inline, type Link } from "messenger-sdk/text";
import { IconButton } from "../shared/icons";
import { useLoaded } from "../shared/loaded";
import { loadExtras } from "./extras";

/** Characters of a long message that are shown at first. */
const SHORT = 1500;
const LONG = 3000;

/** What decides whether a mention is addressed to the reader, and whether the server can read the text. */
type Source = Pick<Message, "mentions" | "mentionAll"> & { isReadable: boolean };

function Custom({ text }: { text: string }): JSX.Element {
  const extras = useLoaded(loadExtras);
  return extras ? <extras.CustomEmoji text={text} /> : <>{text}</>;
}

/** A Unicode emoji, or a custom one as `:name:`. */
export function Emoji({ text }: { text: string }): JSX.Element {
  return text.startsWith(":") ? <Custom text={text} /> : <>{text}</>;
}

/** The sender chooses the name in `text`, so the profile's name replaces it. */
function Mention({ user, text, source }: { user: string; text: string; source: Source }): JSX.Element {
  const isKnown = people.value.has(user);
  // Requesting a profile would reveal an id from an encrypted text to the server.
  useEffect(() => void (isKnown || !source.isReadable || call("wantPeople", { users: [user] }).catch(() => undefined)), [user]);
  return isKnown ? <bdi class={user === me.value?.id && source.mentions?.includes(user) ? "mention me" : "mention"}>@{nameOf(user)}</bdi> : <>{text}</>;
}

/** A label is always followed by its address. Only the path of that address can be shortened, never its host. */
function link({ href, text, label = [], title }: Inline & Link, source: Source): JSX.Element {
  const attributes = { href, target: "_blank", rel: "noopener noreferrer" };
  const name = label.map((part) => part.text).join("");
  if (name === "" || (title === undefined && [name, `mailto:${name}`].includes(text))) return <a {...attributes}>{name || text}</a>;
  const host = /^\w+:\/*[^/?#]*/.exec(text)?.[0] ?? text;
  const address = <bdi class="address" dir="ltr">({host}<span>{text.slice(host.length)}</span>{title && ` ${title}`})</bdi>;
  const shown = <bdi>{styled(label, source)}</bdi>;
  // A label that resembles an address is not part of the link, so that it cannot be mistaken for the destination.
  const isAddress = /\S[.。]\p{L}{2}|\d\.\d+\.\d+\.\d|\/\//u.test(name.normalize("NFKC").replace(/\p{Cf}/gu, ""));
  return isAddress ? <>{shown} <a {...attributes} title={href}>{address}</a></> : <a {...attributes} title={href}>{shown} {address}</a>;
}

function unstyled(part: Inline, source: Source): JSX.Element | string {
  if (part.t === "link") return link(part, source);
  if (part.t === "code") return <code dir="ltr">{part.text}</code>;
  if (part.t === "emoji") return <Custom text={part.text} />;
  if (part.t === "mention" && part.user !== null) return <Mention user={part.user} text={part.text} source={source} />;
  return part.t === "mention" && source.mentionAll ? <span class="mention me">{part.text}</span> : part.text;
}

function styled(parts: readonly Inline[], source: Source): (JSX.Element | string)[] {
  return parts.map((part) => {
    const { style = 0 } = part;
    let node = unstyled(part, source);
    if (style & BOLD) node = <strong>{node}</strong>;
    if (style & ITALIC) node = <em>{node}</em>;
    return style & STRUCK ? <s>{node}</s> : node;
  });
}

function drawn(block: Block, source: Source): JSX.Element {
  const all = (blocks: readonly Block[]): JSX.Element[] => blocks.map((inner) => drawn(inner, source));
  switch (block.t) {
    case "code":
      return (
        <span class="code" dir="ltr">
          {block.language !== "" && <span class="language">{block.language}</span>}
          <pre tabIndex={0}><code>{block.text}</code></pre>
          <IconButton icon="copy" label={t().copyCode} onClick={() => void copy(block.text)} />
        </span>
      );
    case "quote":
      return <blockquote dir="auto">{all(block.blocks)}</blockquote>;
    case "list": {
      const List = block.isOrdered ? "ol" : "ul";
      const markers = markersOf(block.items);
      // The markers are text, because a browser would renumber them and clip long ones.
      const items = block.items.map(({ blocks }, index) => <li><span>{markers[index]} </span><div>{all(blocks)}</div></li>);
      return <List role="list" dir="auto">{items}</List>;
    }
    case "table": {
      const rows = block.rows.map((cells, row) => {
        const Cell = row === 0 ? "th" : "td";
        return <tr>{cells.map((cell, column) => <Cell style={{ textAlign: block.align[column] }}>{styled(cell, source)}</Cell>)}</tr>;
      });
      return <div class="table" tabIndex={0}><table dir="auto"><thead>{rows[0]}</thead><tbody>{rows.slice(1)}</tbody></table></div>;
    }
    case "heading":
      return <strong class="heading">{styled(block.parts, source)}</strong>;
    case "inline":
      return <span class="text">{styled(block.parts, source)}</span>;
  }
}

export async function copy(text: string): Promise<void> {
  try {
    await navigator.clipboard.writeText(text);
    say(t().copied);
  } catch (error) {
    say(t().failure(error instanceof Error ? error.message : String(error)));
  }
}

export function RichText({ text, source: message, isReadable = false }: { text: string; source?: Message; isReadable?: boolean | undefined }): JSX.Element {
  const source = { ...message, isReadable };
  const [whole, setWhole] = useState(false);
  const isCut = !whole && text.length > LONG;
  const blocks = useMemo(() => parse(isCut ? text.slice(0, SHORT) : text), [text, isCut]);
  return (
    <>
      {isEmojiOnly(text) ? <span class="text large">{text.trimEnd()}</span> : blocks.map((block) => drawn(block, source))}
      {isCut && <>… <button type="button" class="link" onClick={() => setWhole(true)}>{t().showAll}</button></>}
    </>
  );
}
