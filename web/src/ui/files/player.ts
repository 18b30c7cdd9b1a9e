// The one sound that plays. It goes on while its message is scrolled away, and ends with the look at its conversation.

import { effect, signal } from "@preact/signals";
import { isSaid, type Attachment, type Message } from "messenger-sdk/chat";
import { route } from "../../state/route";
import { timelineOf } from "../../state/store";
import { keepOpen } from "./blobs";

const RATES = [1, 1.5, 2];

export interface Playing {
  /** Of the message, which stays when it is sent. */
  key: string;
  file: string;
  audio: HTMLAudioElement;
  release(): void;
}
export const playing = signal<Playing | null>(null);
/** Milliseconds. */
export const position = signal(0);
export const isRunning = signal(false);
export const rate = signal(1);
/** Where those stand that were not heard to their end. */
const marks = signal<ReadonlyMap<string, number>>(new Map());

function mark(file: string, at: number): void {
  const next = new Map(marks.peek());
  if (at > 0) next.set(file, at);
  else next.delete(file);
  marks.value = next;
}

export function stop(): void {
  const current = playing.peek();
  if (current === null) return;
  mark(current.file, position.peek());
  current.audio.pause();
  current.audio.removeAttribute("src");
  current.release();
  playing.value = null;
  isRunning.value = false;
}

export function leftAt(file: string): number {
  return marks.value.get(file) ?? 0;
}

/** Whether a message is still there to be seen and heard. */
export function isThere(thread: string, key: string): boolean {
  const message = timelineOf(thread).value.messages.find((message) => message.key === key);
  return message !== undefined && isSaid(message);
}

export function play(message: Message, file: Attachment, url: string, at: number): void {
  stop();
  const audio = new Audio(url);
  audio.playbackRate = rate.peek();
  const current = { key: message.key, file: file.id, audio, release: keepOpen(file) };
  const isCurrent = (): boolean => playing.peek() === current;
  const note = (): void => {
    if (!isCurrent()) return;
    position.value = audio.currentTime * 1000;
    if (!audio.paused) requestAnimationFrame(note);
  };
  audio.onplay = () => {
    isRunning.value = true;
    note();
  };
  audio.onpause = () => isCurrent() && (isRunning.value = false);
  audio.onended = () => {
    if (!isCurrent()) return;
    position.value = 0;
    stop();
  };
  position.value = at;
  playing.value = current;
  if (at > 0) audio.currentTime = at / 1000;
  void audio.play().catch(() => isCurrent() && stop());
  const end = effect(() => {
    const isOpen = route.value.page === "thread" && route.value.thread === message.thread && isThere(message.thread, message.key);
    if (!isOpen && isCurrent()) queueMicrotask(stop);
    if (playing.value !== current) queueMicrotask(() => end());
  });
}

export function seek(file: string, at: number): void {
  const current = playing.peek();
  if (current?.file !== file) return mark(file, at);
  current.audio.currentTime = at / 1000;
  position.value = at;
}

export function changeRate(): void {
  rate.value = RATES[(RATES.indexOf(rate.peek()) + 1) % RATES.length] as number;
  const current = playing.peek();
  if (current !== null) current.audio.playbackRate = rate.peek();
}
