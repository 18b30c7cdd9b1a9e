// The blocks of a card or a form. A block of an unknown type is skipped.

import type { CardBlock, CardInput } from "messenger-sdk";
import type { Message } from "messenger-sdk/chat";
import { printable } from "messenger-sdk/text";
import type { ReactElement } from "react";
import { MessageText } from "../message/rich-text.js";
import type { Clicks } from "./clicks.js";
import { Control } from "./controls.js";
import { Picture } from "./picture.js";

interface Scope {
  /** The stored message. Private messages and forms have none. */
  message?: Message | undefined;
  clicks: Clicks;
  renderInput?: (input: CardInput) => ReactElement;
}

function Text({ text, message }: { text: string; message: Message | undefined }): ReactElement {
  return (
    <div className="content">
      <MessageText text={text} {...(message && { message })} isReadable />
    </div>
  );
}

function Section({ block, message, clicks }: Scope & { block: CardBlock & { type: "section" } }): ReactElement {
  const { id = "", text, fields = [], accessory, picture } = block;
  return (
    <div className="bot-section">
      <div className="bot-blocks">
        {text && <Text text={text} message={message} />}
        {fields.length > 0 && (
          <div className="bot-fields">
            {fields.map(({ title, text, wide }, index) => (
              <div key={index} className={wide ? "wide" : ""}>
                {title && <bdi className="name">{printable(title)}</bdi>}
                <Text text={text} message={message} />
              </div>
            ))}
          </div>
        )}
      </div>
      {picture && <Picture picture={picture} message={message} />}
      {accessory && <Control key={accessory.id} element={accessory} block={id} clicks={clicks} />}
    </div>
  );
}

function Block({ block, ...scope }: Scope & { block: CardBlock }): ReactElement | null {
  const { message, clicks, renderInput } = scope;
  switch (block.type) {
    case "header":
      return (
        <strong className="bot-header" dir="auto">
          {printable(block.text)}
        </strong>
      );
    case "divider":
      return <hr className="rule" />;
    case "section":
      return <Section block={block} {...scope} />;
    case "picture":
      return (
        <figure className="bot-figure">
          {block.title && <figcaption dir="auto">{printable(block.title)}</figcaption>}
          <Picture picture={block.picture} message={message} />
        </figure>
      );
    case "context":
      return (
        <div className="bot-context">
          {block.items.map(({ text, picture }, index) => (
            <div key={index}>
              {picture && <Picture picture={picture} message={message} />}
              {text && <Text text={text} message={message} />}
            </div>
          ))}
        </div>
      );
    case "actions":
      return (
        <div className="bot-actions">
          {block.elements.map((element, index) => (
            <Control key={element.id ?? index} element={element} block={block.id ?? ""} clicks={clicks} />
          ))}
        </div>
      );
    case "group":
      return (
        <div className="bot-blocks bot-group" style={/^#[\da-f]{6}$/i.test(block.color ?? "") ? { borderColor: block.color ?? "" } : {}}>
          <Blocks blocks={block.blocks} {...scope} />
        </div>
      );
    case "input":
      return renderInput?.(block) ?? null;
    default:
      return null;
  }
}

/** A block that has an id keeps its state and the focus when the bot adds blocks before it. */
export function Blocks({ blocks, ...scope }: Scope & { blocks: readonly CardBlock[] }): ReactElement {
  const keyOf = ({ id }: CardBlock, index: number): string | number =>
    id && blocks.findIndex((other) => other.id === id) === index ? `#${id}` : index;
  return (
    <>
      {blocks.map((block, index) => (
        <Block key={keyOf(block, index)} block={block} {...scope} />
      ))}
    </>
  );
}
