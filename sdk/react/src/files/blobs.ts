// Opened files as addresses for pictures and players. They are given back a while after the last one that shows them is gone.

import type { Attachment, Chat, Message } from "messenger-sdk/chat";
import { useEffect, useState } from "react";
import { useUi } from "../shared/context.js";
import { perUser } from "../shared/local.js";
import { playable } from "./type.js";

/** A look back at what was just scrolled past loads nothing anew. */
const REST_MS = 30_000;

interface Held {
  url: Promise<string>;
  uses: number;
  /** Ends it when nothing shows it any more. */
  timer: number;
}
const heldBy = /* @__PURE__ */ perUser(() => new Map<string, Held>());

export function loadFile(chat: Chat, message: Message, file: Attachment, thumbnail: boolean): Promise<Blob> {
  return chat.call("file", { thread: message.thread, message: message.id, id: file.id, thumbnail });
}

function hold(chat: Chat, key: string, message: Message, file: Attachment, thumbnail: boolean): Held {
  const held = heldBy(chat);
  let entry = held.get(key);
  if (entry === undefined) {
    // A thumbnail is a picture whatever its file is; a browser looks itself which one, and runs none under this name.
    const url = loadFile(chat, message, file, thumbnail).then((blob) =>
      URL.createObjectURL(blob.slice(0, blob.size, thumbnail ? "image/jpeg" : playable(file))),
    );
    held.set(key, (entry = { url, uses: 0, timer: 0 }));
    url.catch(() => held.delete(key));
  }
  clearTimeout(entry.timer);
  entry.uses++;
  return entry;
}

function letGo(chat: Chat, key: string, entry: Held): void {
  entry.uses--;
  if (entry.uses > 0) return;
  entry.timer = window.setTimeout(() => {
    if (heldBy(chat).get(key) === entry) heldBy(chat).delete(key);
    entry.url.then(URL.revokeObjectURL, () => undefined);
  }, REST_MS);
}

const keyOf = (file: Attachment, thumbnail: boolean): string => `${file.id}${thumbnail ? ".thumbnail" : ""}`;

/** Keeps a file's address for who goes on with it when nothing shows it any more, until the answer is called. */
export function keepOpen(chat: Chat, file: Attachment): () => void {
  const key = keyOf(file, false);
  const entry = heldBy(chat).get(key);
  if (entry === undefined) return () => undefined;
  clearTimeout(entry.timer);
  entry.uses++;
  return () => letGo(chat, key, entry);
}

interface Shown {
  /** Null while it loads. */
  url: string | null;
  failed: boolean;
  retry(): void;
}

/** The address of a file or its thumbnail; of nothing while `wanted` is false. */
export function useFile(message: Message, file: Attachment, thumbnail: boolean, wanted = true): Shown {
  const { chat, isOnline } = useUi();
  // What is shown stays until the next one is there, as when a sent file gets its name in the cluster.
  const [url, setUrl] = useState<string | null>(null);
  const [failures, setFailures] = useState(0);
  const [tries, setTries] = useState(0);
  const key = keyOf(file, thumbnail);
  useEffect(() => {
    if (!wanted) return;
    let isOver = false;
    const entry = hold(chat, key, message, file, thumbnail);
    entry.url.then(
      (url) => {
        if (isOver) return;
        setUrl(url);
        setFailures(0);
      },
      () => isOver || setFailures((count) => count + 1),
    );
    return () => {
      isOver = true;
      letGo(chat, key, entry);
    };
  }, [key, wanted, tries]);
  useEffect(() => {
    if (isOnline && failures > 0 && url === null) setTries((count) => count + 1);
  }, [isOnline]);
  const retry = (): void => {
    setFailures(0);
    setTries((count) => count + 1);
  };
  return { url, failed: failures > 0 && url === null, retry };
}
