// Files that were chosen for a message and are not sent yet, for each conversation. They stay while another conversation is open, and go with the account.

import { effect, signal, type Signal } from "@preact/signals";
import { words } from "../../i18n/files";
import type { FileToSend } from "messenger-sdk/chat";
import { account, say } from "../../state/store";
import { printable } from "messenger-sdk/text";
import { prepare } from "./prepare";
import { isPicture, isPlayed, typed } from "./type";

/** Files of a message. */
const FILES_MAX = 16;

export interface Chosen {
  id: number;
  name: string;
  size: number;
  /** Null for one that was made here, which is as it should be. */
  file: File | null;
  /** Goes as it is, and is not drawn anew. */
  isOriginal: boolean;
  /** Null while it is prepared. */
  ready: FileToSend | null;
  /** An address of what to show of it. */
  picture: string | null;
}

const trays = new Map<string, Signal<readonly Chosen[]>>();
let count = 0;

export function chosenFor(thread: string): Signal<readonly Chosen[]> {
  let tray = trays.get(thread);
  if (tray === undefined) trays.set(thread, (tray = signal([])));
  return tray;
}

export function chosenIn(thread: string): number {
  return chosenFor(thread).value.length;
}

/** Whether any conversation has some. */
export function hasChosen(): boolean {
  return [...trays.values()].some((tray) => tray.peek().length > 0);
}

function forget({ picture }: Chosen): void {
  if (picture !== null) URL.revokeObjectURL(picture);
}

// Another account may be in the same conversations.
effect(() => {
  if (account.value !== null) return;
  for (const tray of trays.values()) {
    tray.peek().forEach(forget);
    tray.value = [];
  }
});

export function drop(thread: string, id: number): void {
  const tray = chosenFor(thread);
  tray.peek().filter((item) => item.id === id).forEach(forget);
  tray.value = tray.peek().filter((item) => item.id !== id);
}

function set(thread: string, id: number, ready: FileToSend, file: File | null = null): void {
  const tray = chosenFor(thread);
  const picture = ready.thumbnail ?? (ready.width !== null && ready.type.startsWith("image/") ? ready.blob : null);
  tray.value = tray.peek().map((item) => {
    if (item.id !== id) return item;
    forget(item);
    return { ...item, file, ready, size: ready.blob.size, picture: picture === null ? null : URL.createObjectURL(picture) };
  });
}

/** One after the other: phones have little memory for large pictures. */
let preparing: Promise<void> = Promise.resolve();

/** Tells people what is wrong with what they chose: all of it, as there is one notice at a time. */
function complaints(): (text: string) => void {
  const all: string[] = [];
  return (text) => {
    all.push(text);
    say(all.join(" "));
  };
}

function begin(thread: string, { id, file }: Chosen, complain: (text: string) => void): void {
  if (file === null) return;
  const run = async (): Promise<void> => {
    const current = (): Chosen | undefined => chosenFor(thread).peek().find((item) => item.id === id);
    const isOriginal = current()?.isOriginal;
    if (isOriginal === undefined) return;
    try {
      // One that was moved or is a folder fails here, and not in the midst of an upload.
      const known = await typed(file);
      const ready = await prepare(known, isOriginal);
      // Who wants it otherwise meanwhile has begun it anew, behind this.
      if (current()?.isOriginal === isOriginal) set(thread, id, ready, known);
    } catch {
      drop(thread, id);
      complain(words().unreadable(printable(file.name)));
    }
  };
  preparing = preparing.then(run);
}

function add(thread: string, items: readonly Chosen[], complain = say): void {
  const tray = chosenFor(thread);
  const all = [...tray.peek(), ...items];
  if (all.length > FILES_MAX) complain(words().tooMany(FILES_MAX));
  tray.value = all.slice(0, FILES_MAX);
}

/** `folders` are names of what was chosen, too, and can't be sent. */
export function choose(thread: string, files: readonly File[], isOriginal = false, folders: readonly string[] = []): void {
  const complain = complaints();
  for (const name of folders) complain(words().folder(printable(name)));
  const items = files.map((file) => ({ id: ++count, name: file.name, size: file.size, file, isOriginal, ready: null, picture: null }));
  add(thread, items, complain);
  for (const item of items) begin(thread, item, complain);
}

/** Whether it can go as it is or otherwise. */
export function hasChoice({ file }: Chosen): boolean {
  return file !== null && (isPicture(file.type) || file.type.startsWith("video/"));
}

/** Whether a photo, film or sound goes with all that a camera or program wrote into it, which people may want to know. */
export function isAsIs({ file, ready }: Chosen): boolean {
  return file !== null && ready?.blob === file && (isPicture(file.type) || isPlayed(file.type));
}

export function setOriginal(thread: string, isOriginal: boolean): void {
  const tray = chosenFor(thread);
  const changed = tray.peek().filter((item) => hasChoice(item) && item.isOriginal !== isOriginal);
  tray.value = tray.peek().map((item) => (changed.includes(item) ? { ...item, isOriginal, ready: null } : item));
  const complain = complaints();
  for (const item of changed) begin(thread, item, complain);
}

const collecting = new Set<string>();

/** Takes what is chosen, once all of it is ready; null if it is being taken already, or nothing is left. */
export async function collect(thread: string): Promise<FileToSend[] | null> {
  if (collecting.has(thread)) return null;
  collecting.add(thread);
  const tray = chosenFor(thread);
  try {
    while (tray.peek().some(({ ready }) => ready === null)) await preparing;
  } finally {
    collecting.delete(thread);
  }
  const items = tray.peek();
  if (items.length === 0) return null;
  items.forEach(forget);
  tray.value = [];
  return items.map(({ ready }) => ready as FileToSend);
}

/** What could not be sent is there again. */
export function giveBack(thread: string, files: readonly FileToSend[]): void {
  const items = files.map((ready) => ({ id: ++count, name: ready.name ?? words().file, size: ready.blob.size, file: null, isOriginal: false, ready, picture: null }));
  add(thread, items);
  for (const { id, ready } of items) set(thread, id, ready);
}
