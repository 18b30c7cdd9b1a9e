// A voice message with its waveform, or music by its name.

import { useSignal } from "@preact/signals";
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { clock, words } from "../../i18n/files";
import type { Attachment, Message } from "messenger-sdk/chat";
import { kindOf } from "../../text/files";
import { Icon } from "../shared/icons";
import { useFile } from "./blobs";
import { changeRate, isRunning, leftAt, play, playing, position, rate, seek } from "./player";
import { nameOf } from "./save";

/** Sound that is loaded before somebody wants to hear it, in bytes: some two minutes of voice. */
const LOADED_MAX = 1_000_000;
const BARS = 48;
/** The height of the drawing. */
const HIGH = 24;

/** One bar for each part of the sound, as a path. */
export function wave(levels: readonly number[]): string {
  const bars = Math.min(BARS, Math.max(1, levels.length));
  return Array.from({ length: bars }, (_, bar) => {
    const part = levels.slice(Math.floor((bar * levels.length) / bars), Math.max(Math.floor(((bar + 1) * levels.length) / bars), 1));
    const height = Math.max(2, (Math.max(0, ...part) / 255) * (HIGH - 2));
    return `M${bar * 4 + 2} ${(HIGH - height) / 2}v${height.toFixed(1)}`;
  }).join("");
}

export function Waveform({ levels, share }: { levels: readonly number[]; share: number }): JSX.Element {
  const path = wave(levels.length > 0 ? levels : Array.from({ length: BARS }, () => 0));
  const width = Math.min(BARS, Math.max(1, levels.length || BARS)) * 4;
  const drawing = (
    <svg viewBox={`0 0 ${width} ${HIGH}`} preserveAspectRatio="none" aria-hidden="true">
      <path d={path} />
    </svg>
  );
  return (
    <span class="waveform">
      {drawing}
      <span class="heard" style={{ clipPath: `inset(0 ${(1 - share) * 100}% 0 0)` }}>{drawing}</span>
    </span>
  );
}

export function Sound({ message, file, sending }: { message: Message; file: Attachment; sending: ComponentChildren }): JSX.Element {
  const isWanted = useSignal(file.size <= LOADED_MAX);
  const { url, failed, retry } = useFile(message, file, false, isWanted.value);
  const isAsked = useRef(false);
  const isCurrent = playing.value?.key === message.key && playing.value.file === file.id;
  const isPlaying = isCurrent && isRunning.value;
  // Where it stands is drawn each frame by those that play alone.
  const at = isCurrent ? position.value : leftAt(file.id);
  const length = file.duration ?? (isCurrent && Number.isFinite(playing.value?.audio.duration) ? (playing.value?.audio.duration ?? 0) * 1000 : 0);
  const share = length > 0 ? Math.min(1, at / length) : 0;
  const start = (url: string): void => play(message, file, url, length > 0 && leftAt(file.id) > length - 300 ? 0 : leftAt(file.id));
  const toggle = (): void => {
    if (failed) {
      isAsked.current = true;
      retry();
    } else if (isCurrent) {
      const { audio } = playing.value as { audio: HTMLAudioElement };
      if (audio.paused) void audio.play();
      else audio.pause();
    } else if (url !== null) {
      start(url);
    } else {
      isAsked.current = true;
      isWanted.value = true;
    }
  };
  useEffect(() => {
    if (url === null || !isAsked.current) return;
    isAsked.current = false;
    start(url);
  }, [url]);
  const label = failed ? words().notThere : isPlaying ? words().pause : words().play;
  const isWaiting = isAsked.current && url === null && !failed;
  return (
    <div class="sound">
      {sending ?? (
        <button type="button" class="player" aria-label={label} title={label} onClick={toggle}>
          {isWaiting ? <span class="spinner" /> : <Icon name={failed ? "install" : isPlaying ? "pause" : "play"} filled={!failed} size={20} />}
        </button>
      )}
      <span class="lines">
        {kindOf(file) === "sound" && <bdi class="clip name">{nameOf(file)}</bdi>}
        <span class="track">
          <Waveform levels={file.waveform ?? []} share={share} />
          <input
            type="range"
            min={0}
            max={Math.max(1, length)}
            step={100}
            value={at}
            aria-label={words().position}
            aria-valuetext={`${clock(at)} / ${clock(length)}`}
            onInput={(event) => {
              seek(file.id, event.currentTarget.valueAsNumber);
              isWanted.value = true;
            }}
          />
        </span>
        <span class="time">{clock(isCurrent || at > 0 ? at : length)}</span>
      </span>
      {isCurrent ? (
        <button type="button" class="rate" aria-label={words().speed(`${rate.value}`)} title={words().speed(`${rate.value}`)} onClick={changeRate}>{rate.value}×</button>
      ) : null}
    </div>
  );
}
