// Makes of a file that somebody chose what is sent: pictures small enough, with their sizes, a thumbnail and a preview.

import { isClear, photo, small, withImage, type FileToSend } from "messenger-sdk/chat";
import { kindOf } from "../text/files.js";
import { withoutMetadata } from "./heif.js";
import { withoutTags } from "./matroska.js";
import { withoutNotes } from "./movie.js";
import { isPicture, isPlayed, playable } from "./type.js";

/** Bytes of a name. */
const NAME_MAX = 255;
/** How long a browser may look for a film's first picture. */
const FILM_MS = 15_000;
/** Where in a film it is looked for, in seconds: many begin in the dark. */
const POSTER_AT = 1;

const PLAIN = { width: null, height: null, duration: null, voice: false, waveform: null, preview: null, thumbnail: null };

/** As much of a name as may be sent, with its ending. */
export function shortened(name: string): string {
  const bytes = (text: string): number => new TextEncoder().encode(text).length;
  if (bytes(name) <= NAME_MAX) return name;
  const ending = /\.[^.]{1,16}$/u.exec(name)?.[0] ?? "";
  const letters = [...name.slice(0, name.length - ending.length)];
  while (letters.length > 0 && bytes(letters.join("") + ending) > NAME_MAX) letters.pop();
  return letters.join("") + ending;
}

/** A name with the ending that goes with a type. */
export function renamed(name: string, type: string): string {
  const ending = { "image/jpeg": ".jpg", "image/webp": ".webp", "image/png": ".png" }[type];
  if (ending === undefined || (ending === ".jpg" && /\.jpe?g$/i.test(name)) || name.toLowerCase().endsWith(ending)) return name;
  return name.replace(/\.[^.]{1,5}$/, "") + ending;
}

/** Whether a picture moves: drawn anew, it would stand still. */
export function isMoving(head: Uint8Array): boolean {
  const letters = String.fromCharCode(...head.subarray(0, 16));
  return letters.startsWith("GIF8") || (letters.startsWith("RIFF") && letters.endsWith("WEBPVP8X") && ((head[20] ?? 0) & 2) !== 0);
}

/** Whether a moving picture says that it has Exif or XMP. GIF has no place for a camera's notes. */
export function hasNotes(head: Uint8Array): boolean {
  return head[0] === 0x52 && ((head[20] ?? 0) & 12) !== 0;
}

/** A film or sound without its notes; as it is if it has a form that is not known. */
async function cleared(media: Blob): Promise<Blob> {
  const sent = await withoutTags(media);
  return sent === media ? withoutNotes(media) : sent;
}

async function withUrl<T>(blob: Blob, run: (url: string) => Promise<T>): Promise<T> {
  const url = URL.createObjectURL(blob);
  try {
    return await run(url);
  } finally {
    URL.revokeObjectURL(url);
  }
}

async function preparePicture(file: File, isOriginal: boolean): Promise<FileToSend> {
  return withImage(file, async (image) => {
    const clear = isClear(file.type);
    const head = new Uint8Array(await file.slice(0, 32).arrayBuffer());
    const moves = isMoving(head);
    if (moves || isOriginal) {
      // What moves is to move in the message, too, unless it is large.
      const isShownWhole = moves && file.size < 4_000_000;
      const sizes = await small(image, clear);
      // Only one that may have notes is the file itself.
      const blob = isOriginal || hasNotes(head) ? file : file.slice(0, file.size, file.type);
      return {
        ...PLAIN,
        blob,
        name: shortened(file.name),
        type: file.type,
        width: image.naturalWidth,
        height: image.naturalHeight,
        ...sizes,
        thumbnail: isShownWhole ? null : sizes.thumbnail,
      };
    }
    const sent = await photo(image, clear);
    return { ...PLAIN, ...sent, name: shortened(renamed(file.name, sent.blob.type)), type: sent.blob.type, ...(await small(image, clear)) };
  });
}

function heard(element: HTMLMediaElement, event: "loadedmetadata" | "seeked" | "loadeddata" | "durationchange"): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error("timed out loading the media")), FILM_MS);
    const end = (settle: () => void) => () => {
      clearTimeout(timer);
      settle();
    };
    element.addEventListener(event, end(resolve), { once: true });
    element.addEventListener(
      "error",
      end(() => reject(new Error(element.error?.message ?? "the media cannot be played"))),
      { once: true },
    );
  });
}

/** Seconds. What a browser recorded does not say how long it is, until its end was looked for. */
async function lengthOf(media: HTMLMediaElement): Promise<number> {
  if (Number.isFinite(media.duration)) return media.duration;
  const known = heard(media, "durationchange");
  media.currentTime = 1e7;
  await known;
  return media.duration;
}

const millis = (seconds: number): number | null => (Number.isFinite(seconds) ? Math.round(seconds * 1000) : null);

async function prepareFilm(file: File, isOriginal: boolean): Promise<FileToSend> {
  const blob = isOriginal ? file : await cleared(file);
  return withUrl(blob.slice(0, blob.size, playable({ type: file.type, voice: false })), async (url) => {
    const film = document.createElement("video");
    film.muted = true;
    film.playsInline = true;
    film.preload = "auto";
    film.src = url;
    try {
      await heard(film, "loadeddata");
      const length = await lengthOf(film);
      const seeked = heard(film, "seeked");
      film.currentTime = Math.min(POSTER_AT, length / 4);
      await seeked;
      const sizes = { width: film.videoWidth, height: film.videoHeight, duration: millis(length) };
      return { ...PLAIN, blob, name: shortened(file.name), type: file.type, ...sizes, ...(await small(film, false, true)) };
    } finally {
      film.removeAttribute("src");
      film.load();
    }
  });
}

async function prepareSound(file: File, isOriginal: boolean): Promise<FileToSend> {
  const blob = isOriginal ? file : await cleared(file);
  return withUrl(blob, async (url) => {
    const sound = new Audio();
    sound.preload = "metadata";
    sound.src = url;
    await heard(sound, "loadedmetadata");
    return { ...PLAIN, blob, name: shortened(file.name), type: file.type, duration: millis(await lengthOf(sound)) };
  });
}

/**
 * What this browser can't show goes as a file. The answer has the file itself where all that is in it goes with it: by choice, or because
 * nobody knows how to take its notes out.
 */
export async function prepare(file: File, isOriginal: boolean): Promise<FileToSend> {
  const { type } = file;
  const kind = kindOf({ type, voice: false });
  try {
    if (isPicture(type)) return await preparePicture(file, isOriginal);
    if (kind === "video") return await prepareFilm(file, isOriginal);
    if (kind === "sound") return await prepareSound(file, isOriginal);
  } catch {
    // It is no less a file.
  }
  // It says no more than it would if it were shown.
  const clear = isPicture(type) ? withoutMetadata : isPlayed(type) ? cleared : null;
  const blob = isOriginal ? null : await clear?.(file);
  // What every browser would show, and this one can't, has the name of a picture alone.
  return { ...PLAIN, blob: blob ?? file, name: shortened(file.name), type: kind === "photo" ? "application/octet-stream" : type };
}
