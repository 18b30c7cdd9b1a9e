// Files that were chosen for a message and are not sent yet, for each conversation. They stay while another conversation is open, and go with the account.

import { signal } from "@preact/signals-core";
import type { FileToSend } from "messenger-sdk/chat";
import { printable } from "messenger-sdk/text";
import { traysOf, type Pane, type Tray } from "../conversation/pane.js";
import type { Ui } from "../shared/context.js";
import { wordsOf } from "../strings/words.js";
import { prepare } from "./prepare.js";
import { isPicture, isPlayed, typed } from "./type.js";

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
  /** Whether an original keeps its GPS position. */
  keepLocation?: boolean;
  /** Null while it is prepared. */
  ready: FileToSend | null;
  /** An address of what to show of it. */
  picture: string | null;
}

let count = 0;

function forget({ picture }: Chosen): void {
  if (picture !== null) URL.revokeObjectURL(picture);
}

/** Returns the tray that has a file. It changes when the user submits the message. */
function trayOf(pane: Pane, id: number): Tray {
  return traysOf(pane).find((tray) => tray.peek().some((item) => item.id === id)) ?? pane.chosen;
}

export function drop(pane: Pane, id: number): void {
  const tray = trayOf(pane, id);
  tray
    .peek()
    .filter((item) => item.id === id)
    .forEach(forget);
  tray.value = tray.peek().filter((item) => item.id !== id);
}

function set(pane: Pane, id: number, ready: FileToSend, file: File | null = null): void {
  const tray = trayOf(pane, id);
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
function complaints(ui: Ui): (text: string) => void {
  const { notify } = ui;
  const all: string[] = [];
  return (text) => {
    all.push(text);
    notify(all.join(" "));
  };
}

function begin(ui: Ui, pane: Pane, { id, file }: Chosen, complain: (text: string) => void): void {
  const words = wordsOf(ui.t);
  if (file === null) return;
  const run = async (): Promise<void> => {
    const current = (): Chosen | undefined =>
      trayOf(pane, id)
        .peek()
        .find((item) => item.id === id);
    const isOriginal = current()?.isOriginal;
    if (isOriginal === undefined) return;
    try {
      // One that was moved or is a folder fails here, and not in the midst of an upload.
      const known = await typed(file);
      const ready = await prepare(known, isOriginal);
      // Who wants it otherwise meanwhile has begun it anew, behind this.
      if (current()?.isOriginal === isOriginal) set(pane, id, ready, known);
    } catch {
      drop(pane, id);
      complain(words.unreadableFile(printable(file.name)));
    }
  };
  preparing = preparing.then(run);
}

function add(ui: Ui, pane: Pane, items: readonly Chosen[], complain = ui.notify): void {
  const words = wordsOf(ui.t);
  const tray = pane.chosen;
  if (pane.isDiscarded) return;
  const all = [...tray.peek(), ...items];
  if (all.length > FILES_MAX) complain(words.tooMany(FILES_MAX));
  tray.value = all.slice(0, FILES_MAX);
}

/** `folders` are names of what was chosen, too, and can't be sent. */
export function choose(ui: Ui, pane: Pane, files: readonly File[], isOriginal = false, folders: readonly string[] = []): void {
  const words = wordsOf(ui.t);
  const complain = complaints(ui);
  for (const name of folders) complain(words.folder(printable(name)));
  const items = files.map((file) => ({ id: ++count, name: file.name, size: file.size, file, isOriginal, ready: null, picture: null }));
  add(ui, pane, items, complain);
  for (const item of items) begin(ui, pane, item, complain);
}

/** Whether it can go as it is or otherwise. */
export function hasChoice({ file }: Chosen): boolean {
  return file !== null && (isPicture(file.type) || file.type.startsWith("video/"));
}

/** Whether a photo, video or sound keeps its metadata. The SDK still removes a GPS position. */
export function isAsIs({ file, ready }: Chosen): boolean {
  return file !== null && ready?.blob === file && (isPicture(file.type) || isPlayed(file.type));
}

export function setOriginal(ui: Ui, pane: Pane, isOriginal: boolean): void {
  const tray = pane.chosen;
  const changed = tray.peek().filter((item) => hasChoice(item) && item.isOriginal !== isOriginal);
  tray.value = tray.peek().map((item) => (changed.includes(item) ? { ...item, isOriginal, keepLocation: false, ready: null } : item));
  const complain = complaints(ui);
  for (const item of changed) begin(ui, pane, item, complain);
}

/** It applies to the originals that are chosen now. */
export function setKeepLocation(pane: Pane, keepLocation: boolean): void {
  pane.chosen.value = pane.chosen.peek().map((item) => (hasChoice(item) && item.isOriginal ? { ...item, keepLocation } : item));
}

/** Moves the chosen files to a separate tray, so that files that are chosen later belong to the next message. */
export function collect(pane: Pane): Tray {
  const tray = signal(pane.chosen.peek());
  pane.chosen.value = [];
  return tray;
}

/** Resolves with the files of a collected tray once all are prepared, or with `null` if none is left. */
export async function whenReady(tray: Tray): Promise<FileToSend[] | null> {
  let stop: (() => void) | undefined;
  await new Promise<void>((resolve) => (stop = tray.subscribe((items) => items.every(({ ready }) => ready !== null) && resolve())));
  stop?.();
  const items = tray.peek();
  items.forEach(forget);
  if (items.length === 0) return null;
  return items.map(({ ready, keepLocation }) => ({ ...(ready as FileToSend), ...(keepLocation && { keepLocation }) }));
}

/** What could not be sent is there again. */
export function giveBack(ui: Ui, pane: Pane, files: readonly FileToSend[]): void {
  const words = wordsOf(ui.t);
  const items = files.map((ready) => ({
    id: ++count,
    name: ready.name ?? words.file,
    size: ready.blob.size,
    file: null,
    isOriginal: false,
    ready,
    picture: null,
  }));
  add(ui, pane, items);
  for (const { id, ready } of items) set(pane, id, ready);
}
