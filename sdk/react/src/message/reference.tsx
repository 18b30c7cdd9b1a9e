// A link to a conversation or a message of this chat. It opens inside the application.
//
// Invariant: the sender's label never hides the destination, because the destination is always inside this chat.

import { channelName, linkTo, type LinkTarget } from "messenger-sdk/text";
import type * as React from "react";
import { useContext, type ReactElement } from "react";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { AppearanceContext } from "../shared/surface.js";
import links from "../strings/generated/links.js";
import { stringsOf } from "../strings/index.js";

/** `label` is empty for a bare address. */
export function Reference({ target, label }: { target: LinkTarget; label: string }): ReactElement {
  const { chat, t, linkBase = "", titleOf } = useUi();
  const { onOpenLink } = useContext(AppearanceContext);
  const words = stringsOf(t, links);
  const href = linkTo(linkBase, target);
  const thread = useStore(chat.threads, (threads) => threads.get(target.thread));
  const name = thread && (thread.channel ? `#${channelName(titleOf(thread))}` : titleOf(thread));
  const destination = name && (target.message ? words.messageIn(name) : target.root ? words.threadIn(name) : name);
  // The current name replaces the one that the sender saw.
  const text = label === "" || (label.startsWith("#") && destination) ? (destination ?? href) : label;
  const open = (event: React.MouseEvent): void => {
    if (!onOpenLink || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
    event.preventDefault();
    onOpenLink(target);
  };
  return (
    <a className="reference" href={href} title={destination ?? href} onClick={open}>
      <bdi>{text}</bdi>
    </a>
  );
}
