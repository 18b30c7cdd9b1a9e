// Films that play while they load: their player asks the service worker, which asks this page, which has the engine open what is wanted.

import type { ReplacementProps } from "messenger-react";
import { h, type JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { Attachment, Message } from "messenger-sdk/chat";
import { call } from "../../state/store";
import { playable } from "#react/files/type";

/** Smaller ones are loaded whole, and are there without a connection from then on. */
const WHOLE_MAX = 10_000_000;
/** Bytes that a player is given at once. */
const PART = 2 * 1024 * 1024;

interface Film {
  message: Message;
  file: Attachment;
}
const films = new Map<string, Film>();

interface Asked {
  t: "part";
  film: string;
  from: number;
  to: number | null;
}

async function partOf({ film, from, to }: Asked): Promise<{ blob: Blob; type: string; size: number } | null> {
  const found = films.get(film);
  if (found === undefined) return null;
  const { message, file } = found;
  const end = Math.min(to ?? Infinity, from + PART, file.size);
  if (!(from < end)) return null;
  const blob = await call("part", { thread: message.thread, message: message.id, id: file.id, from, to: end });
  return { blob, type: playable(file), size: file.size };
}

// Pages that came over http from another machine have none.
const worker = navigator.serviceWorker as ServiceWorkerContainer | undefined;
worker?.addEventListener("message", ({ data, ports: [port] }: MessageEvent<Asked>) => {
  if (data.t === "part")
    partOf(data).then(
      (part) => port?.postMessage(part),
      () => port?.postMessage(null),
    );
});

/** Where a large film can be played from; null if it is to be loaded whole. */
function useFilm(message: Message, file: Attachment): string | null {
  const [name] = useState(() => {
    if (file.size <= WHOLE_MAX || message.outgoing !== null || worker?.controller == null) return null;
    const name = crypto.randomUUID();
    // A player asks as soon as it is there.
    films.set(name, { message, file });
    return name;
  });
  useEffect(() => () => void films.delete(name ?? ""), []);
  return name === null ? null : `film/${name}`;
}

export function StreamedVideo({ Default, message, file }: ReplacementProps<"Video">): JSX.Element {
  return h(Default, { message, file, src: useFilm(message, file) });
}
