// A message's text: formatting, links, code, mentions and custom emoji. What the sender wrote becomes only text nodes.

import type { JSX } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { t } from "../../i18n";
import type { Message } from "../../model";
import { call, me, nameOf, people, say } from "../../state/store";
import { BOLD, ITALIC, STRUCK } from "../../text/emphasis";
import { isEmojiOnly, parse, type Block, type Inline, type Item } from "../../text/parse";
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

function unstyled(part: Inline, source: Source): JSX.Element | string {
  if (part.t === "link") return <a href={part.href} target="_blank" rel="noopener noreferrer">{part.text}</a>;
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

/** Collects consecutive items of one kind into a list. */
function withLists(blocks: readonly Block[]): (Exclude<Block, Item> | Item[])[] {
  const result: (Exclude<Block, Item> | Item[])[] = [];
  for (const block of blocks) {
    const last = result.at(-1);
    if (block.t !== "item") result.push(block);
    else if (Array.isArray(last) && (last[0]?.number === null) === (block.number === null)) last.push(block);
    else result.push([block]);
  }
  return result;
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
  const blocks = useMemo(() => withLists(parse(isCut ? text.slice(0, SHORT) : text)), [text, isCut]);
  return (
    <>
      {blocks.map((block, index) => {
        if (Array.isArray(block)) {
          const items = block.map(({ parts, number, isNested }, at) => <li key={at} class={isNested ? "nested" : ""} value={number ?? undefined}>{styled(parts, source)}</li>);
          return block[0]?.number === null ? <ul key={index} dir="auto">{items}</ul> : <ol key={index} dir="auto">{items}</ol>;
        }
        if (block.t === "code") {
          return (
            <span key={index} class="code" dir="ltr">
              <pre tabIndex={0}><code>{block.text}</code></pre>
              <IconButton icon="copy" label={t().copyCode} onClick={() => void copy(block.text)} />
            </span>
          );
        }
        if (block.t === "quote") return <blockquote key={index} dir="auto">{styled(block.parts, source)}</blockquote>;
        return <span key={index} class={isEmojiOnly(text) ? "text large" : "text"}>{styled(block.parts, source)}</span>;
      })}
      {isCut && <>… <button type="button" class="link" onClick={() => setWhole(true)}>{t().showAll}</button></>}
    </>
  );
}
