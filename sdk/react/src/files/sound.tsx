// A voice message with its waveform, or music by its name.

import type { Attachment, Message } from "messenger-sdk/chat";
import { useEffect, useRef, useState, type ReactElement, type ReactNode } from "react";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { Icon } from "../shared/icons.js";
import { moreIcons } from "../shared/more-icons.js";
import { wordsOf } from "../strings/words.js";
import { kindOf } from "../text/files.js";
import { useFile } from "./blobs.js";
import { clock } from "./format.js";
import { playerOf } from "./player.js";
import { fileName } from "./save.js";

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

export function Waveform({ levels, share }: { levels: readonly number[]; share: number }): ReactElement {
  const path = wave(levels.length > 0 ? levels : Array.from({ length: BARS }, () => 0));
  const width = Math.min(BARS, Math.max(1, levels.length || BARS)) * 4;
  const drawing = (
    <svg viewBox={`0 0 ${width} ${HIGH}`} preserveAspectRatio="none" aria-hidden="true">
      <path d={path} />
    </svg>
  );
  return (
    <span className="waveform">
      {drawing}
      <span className="heard" style={{ clipPath: `inset(0 ${(1 - share) * 100}% 0 0)` }}>
        {drawing}
      </span>
    </span>
  );
}

export function Sound({ message, file, sending }: { message: Message; file: Attachment; sending: ReactNode }): ReactElement {
  const ui = useUi();
  const { chat, t } = ui;
  const words = wordsOf(t);
  const { play, seek, changeRate, ...player } = playerOf(chat);
  const playing = useStore(player.playing);
  const rate = useStore(player.rate);
  const leftAt = useStore(player.marks).get(file.id) ?? 0;
  const [isWanted, setWanted] = useState(file.size <= LOADED_MAX);
  const { url, failed, retry } = useFile(message, file, false, isWanted);
  const isAsked = useRef(false);
  const isCurrent = playing?.key === message.key && playing.file === file.id;
  const isPlaying = useStore(player.isRunning) && isCurrent;
  // Where it stands is drawn each frame by those that play alone.
  const at = useStore(player.position, (position) => (isCurrent ? position : leftAt));
  const length = file.duration ?? (isCurrent && Number.isFinite(playing?.audio.duration) ? (playing?.audio.duration ?? 0) * 1000 : 0);
  const share = length > 0 ? Math.min(1, at / length) : 0;
  const start = (url: string): void => play(message, file, url, length > 0 && leftAt > length - 300 ? 0 : leftAt);
  const toggle = (): void => {
    if (failed) {
      isAsked.current = true;
      retry();
    } else if (isCurrent) {
      const { audio } = playing;
      if (audio.paused) void audio.play();
      else audio.pause();
    } else if (url !== null) {
      start(url);
    } else {
      isAsked.current = true;
      setWanted(true);
    }
  };
  useEffect(() => {
    if (url === null || !isAsked.current) return;
    isAsked.current = false;
    start(url);
  }, [url]);
  const label = failed ? words.notThere : isPlaying ? words.pause : words.play;
  const isWaiting = isAsked.current && url === null && !failed;
  return (
    <div className="sound">
      {sending ?? (
        <button type="button" className="player" aria-label={label} title={label} onClick={toggle}>
          {isWaiting ? (
            <span className="spinner" />
          ) : (
            <Icon name={failed ? moreIcons.install : isPlaying ? moreIcons.pause : moreIcons.play} filled={!failed} size={20} />
          )}
        </button>
      )}
      <span className="lines">
        {kindOf(file) === "sound" && <bdi className="clip name">{fileName(ui, file)}</bdi>}
        <span className="track">
          <Waveform levels={file.waveform ?? []} share={share} />
          <input
            type="range"
            dir="ltr"
            min={0}
            max={Math.max(1, length)}
            step={100}
            value={at}
            aria-label={words.position}
            aria-valuetext={`${clock(at)} / ${clock(length)}`}
            onInput={(event) => {
              seek(file.id, event.currentTarget.valueAsNumber);
              setWanted(true);
            }}
          />
        </span>
        <span className="time">{clock(isCurrent || at > 0 ? at : length)}</span>
      </span>
      {isCurrent ? (
        <button type="button" className="rate" aria-label={words.speed(`${rate}`)} title={words.speed(`${rate}`)} onClick={changeRate}>
          {rate}×
        </button>
      ) : null}
    </div>
  );
}
