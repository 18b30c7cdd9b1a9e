// A message's text: formatting, links, code, mentions and custom emoji. What the sender wrote becomes only text nodes.

import { groupOfTarget } from "messenger-sdk";
import type { Message } from "messenger-sdk/chat";
import { BOLD, endsName, isEmojiOnly, ITALIC, markersOf, parse, STRUCK, type Block, type Inline, type Link } from "messenger-sdk/text";
import { Fragment, useEffect, useMemo, useState, type ReactElement, type ReactNode } from "react";
import { Emoji } from "../emoji/emoji.js";
import { ProfileTrigger } from "../people/name.js";
import { useUi, type Ui } from "../shared/context.js";
import { replaceable } from "../shared/parts.js";
import { CodeBlock } from "./code.js";
import { OwnLink, ownTarget } from "./own-link.js";

/** Characters of a long message that are shown at first. */
const SHORT = 1500;
const LONG = 3000;
/** The segments of a path that are examined in each direction. */
const PATH_MAX = 8;

/** What decides whether a mention is addressed to the reader, and whether the server can read the text. */
type Source = Pick<Message, "mentions" | "groupMentions" | "mentionAll"> & { isReadable: boolean; ui: Ui };

/** Renders nodes whose position is their identity. */
const inOrder = (nodes: ReactNode[]): ReactElement =>
  nodes.length === 1 ? (
    <>{nodes[0]}</>
  ) : (
    <>
      {nodes.map((node, index) => (
        <Fragment key={index}>{node}</Fragment>
      ))}
    </>
  );

/** The sender chooses the name in `text`, so the profile's name replaces it. */
function Mention({ user, text, source }: { user: string; text: string; source: Source }): ReactElement {
  const { chat, me, nameOf } = useUi();
  const isKnown = chat.people.peek().has(user);
  // Requesting a profile would reveal an id from an encrypted text to the server.
  useEffect(() => void (isKnown || !source.isReadable || chat.call("wantPeople", { users: [user] }).catch(() => undefined)), [user]);
  return isKnown ? (
    <ProfileTrigger user={user}>
      <bdi className={user === me && source.mentions?.includes(user) ? "mention me" : "mention"}>@{nameOf(user)}</bdi>
    </ProfileTrigger>
  ) : (
    <>{text}</>
  );
}

type Group = NonNullable<Message["groupMentions"]>[number];

/** Only a group that the message really mentions is highlighted. */
function groupMention(group: Group | undefined, text: string): ReactElement | string {
  return group ? <bdi className={group.own ? "mention me" : "mention"}>@{group.handle}</bdi> : text;
}

/** Highlights the groups that a program has mentioned with a plain `@handle`. */
function withHandles(text: string, groups: readonly Group[]): ReactElement {
  const longestFirst = [...groups].sort((a, b) => b.handle.length - a.handle.length);
  return inOrder(
    text.split(/(?=[@＠])(?<![a-z\d@=]|(?<!^|[@＠]\S{1,32})\/)/i).flatMap((piece) => {
      const typed = /^[@＠]/.test(piece) ? piece.slice(1).toLowerCase() : "";
      const group = longestFirst.find(({ handle }) => typed.startsWith(handle) && endsName(typed, handle.length));
      return group ? [groupMention(group, piece), piece.slice(group.handle.length + 1)] : piece;
    }),
  );
}

/** A label is always followed by its address. Only the path of that address can be shortened, never its host. */
function link({ href, text, label = [], title }: Inline & Link, source: Source): ReactElement {
  const attributes = { href, target: "_blank", rel: "noopener noreferrer" };
  const name = label.map((part) => part.text).join("");
  const target = ownTarget(source.ui.chat, source.ui.linkBase, href);
  if (target) return <OwnLink target={target} label={name === text ? "" : name} address={text} />;
  if (name === "" || (title === undefined && [name, `mailto:${name}`].includes(text))) return <a {...attributes}>{name || text}</a>;
  const host = /^\w+:\/*[^/?#]*/.exec(text)?.[0] ?? text;
  // The browser's form of a host reveals letters of other scripts that resemble Latin ones, and encoded dots.
  const origin = /^http.*[^\w.:/-]/i.test(host) ? new URL(href).origin : host;
  const address = (
    <bdi className="address" dir="ltr">
      ({origin}
      <span>{text.slice(host.length)}</span>
      {title && ` ${title}`})
    </bdi>
  );
  const shown = <bdi>{styled(label, source)}</bdi>;
  // A label that resembles an address is not part of the link, so that it cannot be mistaken for the destination.
  const isAddress = /\S[.。]\p{L}{2}|\d\.\d+\.\d+\.\d|\/\//u.test(name.normalize("NFKC").replace(/\p{Cf}/gu, ""));
  return isAddress ? (
    <>
      {shown}{" "}
      <a {...attributes} title={href}>
        {address}
      </a>
    </>
  ) : (
    <a {...attributes} title={href}>
      {shown} {address}
    </a>
  );
}

/** Whether an emoji's syntax is part of a name with `::` in it, such as `std::key::Id`. */
function isInPath(parts: readonly Inline[], index: number): boolean {
  const beside = (step: number): string => {
    let at = index;
    // The bound keeps a long run of emoji cheap.
    while (parts[at]?.t === "emoji" && Math.abs(at - index) < PATH_MAX) at += step;
    return parts[at]?.t === "text" ? (parts[at]?.text ?? "") : "";
  };
  return /\w:$/.test(beside(-1).slice(-2)) || /^:?\w/.test(beside(1));
}

function unstyled(part: Inline, source: Source, isPath: boolean): ReactElement | string {
  if (part.t === "link") return link(part, source);
  if (part.t === "code") return <code dir="ltr">{part.text}</code>;
  if (part.t === "emoji") return <Emoji text={part.text} mayBeUnicode={!isPath} />;
  if (part.t === "mention" && part.user !== null) {
    const group = groupOfTarget(part.user);
    if (group === undefined) return <Mention user={part.user} text={part.text} source={source} />;
    return groupMention(
      source.groupMentions?.find(({ id }) => id === group),
      part.text,
    );
  }
  if (part.t === "text" && source.groupMentions) return withHandles(part.text, source.groupMentions);
  return part.t === "mention" && source.mentionAll ? <span className="mention me">{part.text}</span> : part.text;
}

function styled(parts: readonly Inline[], source: Source): ReactElement {
  return inOrder(
    parts.map((part, index) => {
      const { style = 0 } = part;
      let node = unstyled(part, source, part.t === "emoji" && isInPath(parts, index));
      if (style & BOLD) node = <strong>{node}</strong>;
      if (style & ITALIC) node = <em>{node}</em>;
      return style & STRUCK ? <s>{node}</s> : node;
    }),
  );
}

function drawn(block: Block, source: Source): ReactElement {
  const all = (blocks: readonly Block[]): ReactElement => inOrder(blocks.map((inner) => drawn(inner, source)));
  switch (block.t) {
    case "code":
      return <CodeBlock text={block.text} language={block.language} />;
    case "quote":
      return <blockquote dir="auto">{all(block.blocks)}</blockquote>;
    case "list": {
      const List = block.isOrdered ? "ol" : "ul";
      const markers = markersOf(block.items);
      // The markers are text, because a browser would renumber them and clip long ones.
      const items = block.items.map(({ blocks }, index) => (
        <li key={index}>
          <span>{markers[index]} </span>
          <div>{all(blocks)}</div>
        </li>
      ));
      return (
        <List role="list" dir="auto">
          {items}
        </List>
      );
    }
    case "table": {
      const rows = block.rows.map((cells, row) => {
        const Cell = row === 0 ? "th" : "td";
        return (
          <tr key={row}>
            {cells.map((cell, column) => (
              <Cell key={column} style={{ textAlign: block.align[column] }}>
                {styled(cell, source)}
              </Cell>
            ))}
          </tr>
        );
      });
      return (
        <div className="table" tabIndex={0}>
          <table dir="auto">
            <thead>{rows[0]}</thead>
            <tbody>{rows.slice(1)}</tbody>
          </table>
        </div>
      );
    }
    case "heading":
      return <strong className="heading">{styled(block.parts, source)}</strong>;
    case "inline":
      return <span className="text">{styled(block.parts, source)}</span>;
  }
}

export interface MessageTextProps {
  text: string;
  /** The message that contains the text. It determines which mentions are highlighted. */
  message?: Message;
  /** Whether the server can read the text. Otherwise the profiles of unknown mentioned users are not requested. */
  isReadable?: boolean | undefined;
}

export const MessageText = /* @__PURE__ */ replaceable("MessageText", function MessageText({ text, message, isReadable = false }) {
  const ui = useUi();
  const { t } = ui;
  const source = { ...message, isReadable, ui };
  // A streamed reply must not collapse while the user is reading it.
  const [whole, setWhole] = useState(message?.stream === "open");
  const isCut = !whole && text.length > LONG;
  const blocks = useMemo(() => parse(isCut ? text.slice(0, SHORT) : text), [text, isCut]);
  return (
    <>
      {isEmojiOnly(text) ? <span className="text large">{text.trimEnd()}</span> : inOrder(blocks.map((block) => drawn(block, source)))}
      {isCut && (
        <>
          …{" "}
          <button type="button" className="link" onClick={() => setWhole(true)}>
            {t.showAll}
          </button>
        </>
      )}
    </>
  );
});
