// Opened files as addresses for pictures and players. They are given back a while after the last one that shows them is gone.

import { useEffect, useState } from "preact/hooks";
import type { Attachment, Message } from "messenger-sdk/chat";
import { call, connection } from "../../state/store";
import { playable } from "./type";

/** A look back at what was just scrolled past loads nothing anew. */
const REST_MS = 30_000;

interface Held {
  url: Promise<string>;
  uses: number;
  /** Ends it when nothing shows it any more. */
  timer: number;
}
const held = new Map<string, Held>();

export function load(message: Message, file: Attachment, thumbnail: boolean): Promise<Blob> {
  return call("file", { thread: message.thread, message: message.id, id: file.id, thumbnail });
}

function hold(key: string, message: Message, file: Attachment, thumbnail: boolean): Held {
  let entry = held.get(key);
  if (entry === undefined) {
    // A thumbnail is a picture whatever its file is; a browser looks itself which one, and runs none under this name.
    const url = load(message, file, thumbnail).then((blob) => URL.createObjectURL(blob.slice(0, blob.size, thumbnail ? "image/jpeg" : playable(file))));
    held.set(key, (entry = { url, uses: 0, timer: 0 }));
    url.catch(() => held.delete(key));
  }
  clearTimeout(entry.timer);
  entry.uses++;
  return entry;
}

function letGo(key: string, entry: Held): void {
  entry.uses--;
  if (entry.uses > 0) return;
  entry.timer = window.setTimeout(() => {
    if (held.get(key) === entry) held.delete(key);
    entry.url.then(URL.revokeObjectURL, () => undefined);
  }, REST_MS);
}

const keyOf = (file: Attachment, thumbnail: boolean): string => `${file.id}${thumbnail ? ".thumbnail" : ""}`;

/** Keeps a file's address for who goes on with it when nothing shows it any more, until the answer is called. */
export function keepOpen(file: Attachment): () => void {
  const key = keyOf(file, false);
  const entry = held.get(key);
  if (entry === undefined) return () => undefined;
  clearTimeout(entry.timer);
  entry.uses++;
  return () => letGo(key, entry);
}

export interface Shown {
  /** Null while it loads. */
  url: string | null;
  failed: boolean;
  retry(): void;
}

/** The address of a file or its thumbnail; of nothing while `wanted` is false. */
export function useFile(message: Message, file: Attachment, thumbnail: boolean, wanted = true): Shown {
  // What is shown stays until the next one is there, as when a sent file gets its name in the cluster.
  const [url, setUrl] = useState<string | null>(null);
  const [failures, setFailures] = useState(0);
  const [tries, setTries] = useState(0);
  const isOnline = connection.value === "online";
  const key = keyOf(file, thumbnail);
  useEffect(() => {
    if (!wanted) return;
    let isOver = false;
    const entry = hold(key, message, file, thumbnail);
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
      letGo(key, entry);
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
