// The one sound that plays. It goes on while its message is scrolled away, and ends with the look at its conversation.

import { signal } from "@preact/signals-core";
import { isSaid, type Attachment, type Change, type Chat, type Message } from "messenger-sdk/chat";
import { paneOf } from "../conversation/pane.js";
import { perUser } from "../shared/local.js";
import { keepOpen } from "./blobs.js";

const RATES = [1, 1.5, 2];

export interface Playing {
  /** Of the message, which stays when it is sent. */
  key: string;
  file: string;
  audio: HTMLAudioElement;
  release(): void;
}

function removes(change: Change, { id, key }: Message): boolean {
  return change.t === "message" ? change.message.key === key && !isSaid(change.message) : change.t === "message_gone" && change.id === id;
}

function createPlayer(chat: Chat) {
  const playing = signal<Playing | null>(null);
  /** Milliseconds. */
  const position = signal(0);
  const isRunning = signal(false);
  const rate = signal(1);
  /** Where those stand that were not heard to their end. */
  const marks = signal<ReadonlyMap<string, number>>(new Map());

  function mark(file: string, at: number): void {
    const next = new Map(marks.peek());
    if (at > 0) next.set(file, at);
    else next.delete(file);
    marks.value = next;
  }

  function stop(): void {
    const current = playing.peek();
    if (current === null) return;
    mark(current.file, position.peek());
    current.audio.pause();
    current.audio.removeAttribute("src");
    current.release();
    playing.value = null;
    isRunning.value = false;
  }

  function play(message: Message, file: Attachment, url: string, at: number): void {
    stop();
    const audio = new Audio(url);
    audio.playbackRate = rate.peek();
    const releases = [keepOpen(chat, file)];
    const current = { key: message.key, file: file.id, audio, release: () => releases.forEach((release) => release()) };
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
    // The check is deferred, because one component of the conversation may be replacing another.
    const { mounted } = paneOf(chat, message.thread);
    releases.push(
      mounted.subscribe(() => queueMicrotask(() => mounted.peek() === 0 && isCurrent() && stop())),
      chat.onChanges((changes) => changes.some((change) => removes(change, message)) && stop()),
    );
  }

  function seek(file: string, at: number): void {
    const current = playing.peek();
    if (current?.file !== file) return mark(file, at);
    current.audio.currentTime = at / 1000;
    position.value = at;
  }

  function changeRate(): void {
    rate.value = RATES[(RATES.indexOf(rate.peek()) + 1) % RATES.length] as number;
    const current = playing.peek();
    if (current !== null) current.audio.playbackRate = rate.peek();
  }

  return { playing, position, isRunning, rate, marks, play, stop, seek, changeRate };
}

export const playerOf = /* @__PURE__ */ perUser(createPlayer, (player) => player.stop());
