// Recognizes a link to a conversation or a message of this chat. The code that names its destination is loaded on demand.

import type { Chat } from "messenger-sdk/chat";
import { targetOf, type LinkTarget } from "messenger-sdk/text";
import type { ReactElement } from "react";
import { extrasChunk } from "../chunks.js";
import { useLazy } from "../shared/lazy.js";

/** Returns the target of a link into this chat. A known thread counts under any address, because each node can have its own. */
export function ownTarget(chat: Chat, linkBase: string | undefined, href: string): LinkTarget | null {
  const { base, ...target } = targetOf(href) ?? { thread: "" };
  return linkBase !== undefined && (base === linkBase || chat.threads.peek().has(target.thread)) ? target : null;
}

/** Displays plain text until the code is loaded, because the sender's address may belong to another site. */
export function OwnLink({ target, label, address }: { target: LinkTarget; label: string; address: string }): ReactElement {
  const extras = useLazy(extrasChunk);
  return extras ? <extras.Reference target={target} label={label} /> : <bdi>{label || address}</bdi>;
}
