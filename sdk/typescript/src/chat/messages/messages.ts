// Messages as pages show them, from those that the encryption keeps.

import type { KeptMessage, MessageFile, QueuedMessage } from "../../index.js";
import { pendingId, type Attachment, type Extras, type Message, type Millis } from "../model.js";
import { isShownReaction } from "../../text/reactions.js";
import { READABLE_FIRST } from "../../messages/cleartext.js";

/** The same for a message that waits and the one that it becomes. */
export function keyOf(device: string, clientSeq: number): string {
  return `${device}.${clientSeq}`;
}

/** When a message of this device was queued, in microseconds since 1970. */
export function writtenAt(clientSeq: number): number {
  return clientSeq % READABLE_FIRST;
}

/** Previews are JPEG or WebP, as their first letters say; anything else is none. */
function previewOf(preview: string): string | null {
  const type = /^(\/9j\/|UklGR)[\w+/]*=*$/.exec(preview)?.[1];
  return type === undefined ? null : `data:image/${type === "UklGR" ? "webp" : "jpeg"};base64,${preview}`;
}

function levelsOf(waveform: string): number[] | null {
  try {
    return Array.from(atob(waveform), (char) => char.charCodeAt(0));
  } catch {
    return null;
  }
}

export function attachmentOf({ id, type, size, name, width, height, durationMs, voice, waveform, preview, thumbnail }: MessageFile): Attachment {
  return {
    id,
    name: name ?? null,
    type,
    size,
    width: width ?? null,
    height: height ?? null,
    duration: durationMs ?? null,
    voice: voice === true,
    waveform: waveform === undefined ? null : levelsOf(waveform),
    preview: preview === undefined ? null : previewOf(preview),
    hasThumbnail: thumbnail !== undefined,
    progress: null,
    error: null,
  };
}

export function extrasOf({ rootId, forwarded }: Extras): Extras {
  return { ...(rootId !== undefined && { rootId }), ...(forwarded && { forwarded }) };
}

/** `expires` is when it disappears, here too if nobody says so. */
export function messageOf(kept: KeptMessage, expires: Millis | null = null): Message {
  const reactions = new Map<string, string[]>();
  for (const { emoji, by } of kept.reactions) if (isShownReaction(emoji)) reactions.set(emoji, [...(reactions.get(emoji) ?? []), by]);
  const isOver = expires !== null && expires <= Date.now() && kept.kind !== "deleted";
  return {
    id: kept.id,
    thread: kept.threadId,
    seq: kept.seq,
    sender: kept.senderId,
    ...(kept.system && { system: true }),
    ...(kept.webhook && { webhook: kept.webhook }),
    key: keyOf(kept.senderDeviceId, kept.clientSeq),
    at: Date.parse(kept.createdAt),
    content: isOver ? "expired" : kept.kind,
    text: isOver ? "" : kept.text,
    files: isOver ? [] : (kept.files ?? []).map(attachmentOf),
    edited: kept.editedAt === undefined ? null : Date.parse(kept.editedAt),
    expires,
    replyTo: kept.replyTo ?? null,
    ...extrasOf(kept),
    ...(kept.mentions && { mentions: kept.mentions }),
    ...(kept.groupMentions && { groupMentions: kept.groupMentions }),
    ...(kept.mentionAll && { mentionAll: true }),
    ...(kept.kind === "plain" && !isOver && { poll: kept.poll, linkPreviews: kept.linkPreviews, card: kept.card, cardPictures: kept.cardPictures, stream: kept.stream?.state, persona: kept.persona, broadcast: kept.broadcast }),
    ...(kept.metadata && !isOver && { metadata: kept.metadata }),
    reactions: isOver || kept.kind === "deleted" ? [] : [...reactions].map(([emoji, by]) => ({ emoji, by })),
    outgoing: null,
    error: null,
  };
}

export interface Outgoing extends QueuedMessage {
  at: Millis;
  error: string | null;
  /** The server's explanation of `error`. It is not stored. */
  reason?: string | undefined;
  /** Why the last attempt failed, if it will be retried and the server was reachable. */
  delay?: string | undefined;
  /** The latest attempt to send it, which may be in progress. */
  attempt?: Promise<unknown>;
  /** Its key, if it was displayed before it had a number. */
  as?: string | undefined;
}

export function messageToSend(outgoing: Outgoing, user: string, device: string): Message {
  const { poll } = outgoing;
  return {
    id: pendingId(outgoing.clientSeq),
    thread: outgoing.threadId,
    seq: 0,
    sender: user,
    key: outgoing.as ?? keyOf(device, outgoing.clientSeq),
    at: outgoing.at,
    content: "encrypted",
    text: outgoing.text,
    files: (outgoing.files ?? []).map(attachmentOf),
    edited: null,
    expires: null,
    replyTo: outgoing.replyTo ?? null,
    ...extrasOf(outgoing),
    ...(poll && { poll: { multiple: false, anonymous: false, ...poll, options: poll.options.map((text) => ({ text, votes: 0 })), closed: false, voters: 0 } }),
    reactions: [],
    outgoing: outgoing.error === null ? "waiting" : "failed",
    error: outgoing.error ?? outgoing.delay ?? null,
    reason: outgoing.reason,
  };
}
