// A message's text: links, code and line breaks, as text nodes.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { t } from "../../i18n";
import { say } from "../../state/store";
import { isEmojiOnly, parse, type Inline } from "../../text/parse";
import { IconButton } from "../shared/icons";

/** Characters of a long message that are shown at first. */
const SHORT = 1500;
const LONG = 3000;

function Part({ part }: { part: Inline }): JSX.Element {
  if (part.t === "link") return <a href={part.href} target="_blank" rel="noopener noreferrer">{part.text}</a>;
  if (part.t === "code") return <code dir="ltr">{part.text}</code>;
  return <>{part.text}</>;
}

export async function copy(text: string): Promise<void> {
  try {
    await navigator.clipboard.writeText(text);
    say(t().copied);
  } catch (error) {
    say(t().failure(error instanceof Error ? error.message : String(error)));
  }
}

export function RichText({ text }: { text: string }): JSX.Element {
  const [whole, setWhole] = useState(false);
  const isCut = !whole && text.length > LONG;
  const blocks = parse(isCut ? text.slice(0, SHORT) : text);
  return (
    <>
      {blocks.map((block, index) =>
        block.t === "code" ? (
          <span key={index} class="code" dir="ltr">
            <pre tabIndex={0}><code>{block.text}</code></pre>
            <IconButton icon="copy" label={t().copyCode} onClick={() => void copy(block.text)} />
          </span>
        ) : (
          <span key={index} class={isEmojiOnly(text) ? "text large" : "text"}>
            {block.parts.map((part, at) => <Part key={at} part={part} />)}
          </span>
        ),
      )}
      {isCut && <>… <button type="button" class="link" onClick={() => setWhole(true)}>{t().showAll}</button></>}
    </>
  );
}
