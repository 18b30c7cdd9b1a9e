// Records a voice message: as long as the button is held, or from one press to the next. It can be heard before it is sent. What was recorded
// when another conversation is opened waits in its own, to be sent or discarded.

import type { Chat, FileToSend } from "messenger-sdk/chat";
import { useEffect, useRef, useState, type ReactElement } from "react";
import { focusWriting, type Pane } from "../conversation/pane.js";
import { useUi } from "../shared/context.js";
import { focus } from "../shared/dom.js";
import { Icon, IconButton } from "../shared/icons.js";
import { moreIcons } from "../shared/more-icons.js";
import { wordsOf } from "../strings/words.js";
import { clock } from "./format.js";
import { levelOf, levelsOf, type Level } from "./levels.js";
import { playerOf } from "./player.js";
import { Waveform } from "./sound.js";

/** What every browser plays comes first. */
const TYPES = ["audio/mp4;codecs=mp4a.40.2", "audio/webm;codecs=opus", "audio/ogg;codecs=opus", "audio/mp4"];
const BITS_PER_SECOND = 32_000;
const LONGEST_MS = 60 * 60_000;
/** A touch that is over by then was a tap: the recording goes on. */
const TAP_MS = 400;
/** How far a finger slides to give up, in pixels. */
const AWAY = 90;
/** What is shorter was a mistake. */
const SHORTEST_MS = 500;
const EVERY_MS = 50;
/** Parts of a waveform. */
const PARTS = 64;

/** The press that began it. */
export interface Press {
  isHeld: boolean;
  x: number;
}

export function record(chat: Chat, pane: Pane, press: Press): void {
  playerOf(chat).stop();
  if (pane.field) pane.recording.value = press;
}

/** A microphone that writes what it hears. */
export class Recording {
  readonly levels: Level[] = [];
  private readonly parts: Blob[] = [];
  private readonly began = performance.now();
  private readonly timer: number;
  private readonly recorder: MediaRecorder;
  private readonly context = new AudioContext();
  private length = 0;
  private ending: Promise<FileToSend> | null = null;

  constructor(
    private readonly stream: MediaStream,
    private readonly onLevel: (at: number) => void,
  ) {
    const type = TYPES.find((type) => MediaRecorder.isTypeSupported(type));
    this.recorder = new MediaRecorder(stream, { audioBitsPerSecond: BITS_PER_SECOND, ...(type === undefined ? {} : { mimeType: type }) });
    this.recorder.ondataavailable = ({ data }) => this.parts.push(data);
    const analyser = this.context.createAnalyser();
    analyser.fftSize = 2048;
    this.context.createMediaStreamSource(stream).connect(analyser);
    const samples = new Float32Array(analyser.fftSize);
    this.timer = window.setInterval(() => {
      analyser.getFloatTimeDomainData(samples);
      this.levels.push({ at: this.at, level: levelOf(samples) });
      this.onLevel(this.at);
    }, EVERY_MS);
    this.recorder.start(1000);
  }

  get at(): number {
    return this.length || performance.now() - this.began;
  }

  /** Ends it and gives what was recorded, however often somebody asks. */
  end(): Promise<FileToSend> {
    return (this.ending ??= this.finish());
  }

  private async finish(): Promise<FileToSend> {
    this.length = this.at;
    clearInterval(this.timer);
    const stopped = new Promise((resolve) => (this.recorder.onstop = resolve));
    if (this.recorder.state !== "inactive") {
      this.recorder.stop();
      await stopped;
    }
    this.stream.getTracks().forEach((track) => track.stop());
    await this.context.close();
    const [type = ""] = this.recorder.mimeType.split(";", 1);
    const blob = new Blob(this.parts, { type });
    return {
      blob,
      name: null,
      type,
      width: null,
      height: null,
      duration: Math.round(this.length),
      voice: true,
      waveform: levelsOf(this.levels, this.length, PARTS),
      preview: null,
      thumbnail: null,
    };
  }
}

/** Plays what was recorded, before it is sent. */
function Listen({ file }: { file: FileToSend }): ReactElement {
  const words = wordsOf(useUi().t);
  const [audio, setAudio] = useState<HTMLAudioElement | null>(null);
  const [isPlaying, setPlaying] = useState(false);
  const [at, setAt] = useState(0);
  useEffect(() => {
    const url = URL.createObjectURL(file.blob);
    const element = new Audio(url);
    element.onplay = () => setPlaying(true);
    element.onpause = () => setPlaying(false);
    element.ontimeupdate = () => setAt(element.currentTime * 1000);
    setAudio(element);
    return () => {
      element.pause();
      URL.revokeObjectURL(url);
    };
  }, [file]);
  const length = file.duration ?? 1;
  return (
    <>
      <IconButton
        icon={isPlaying ? moreIcons.pause : moreIcons.play}
        label={isPlaying ? words.pause : words.play}
        filled={!isPlaying}
        onClick={() => void (isPlaying ? audio?.pause() : audio?.play())}
      />
      <Waveform levels={file.waveform ?? []} share={Math.min(1, at / length)} />
      <span className="time">{clock(at > 0 ? at : length)}</span>
    </>
  );
}

export function Recorder({ pane, onDone }: { pane: Pane; onDone(file: FileToSend): void }): ReactElement {
  const { t, notify } = useUi();
  const words = wordsOf(t);
  const recording = useRef<Recording | null>(null);
  const element = useRef<HTMLDivElement>(null);
  const [at, setAt] = useState(0);
  const [isHeld, setHeld] = useState(false);
  const [done, setDone] = useState<FileToSend | null>(null);
  const isOver = useRef(false);

  const leave = (): void => {
    isOver.current = true;
    pane.recording.value = null;
    focusWriting(pane);
  };
  const discard = (): void => {
    void recording.current?.end();
    leave();
  };
  const halt = async (): Promise<FileToSend | null> => done ?? (await recording.current?.end()) ?? null;
  const send = async (): Promise<void> => {
    if (isOver.current) return;
    isOver.current = true;
    const file = await halt();
    leave();
    if (file !== null && (file.duration ?? 0) >= SHORTEST_MS) onDone(file);
  };
  const listen = async (): Promise<void> => setDone(await halt());

  useEffect(() => {
    const begun = pane.recording.peek() as Press | Recording;
    const ends = new AbortController();
    const start = async (): Promise<void> => {
      if (begun instanceof Recording) {
        recording.current = begun;
        return listen();
      }
      const press = begun;
      const stream = await navigator.mediaDevices.getUserMedia({ audio: true });
      if (ends.signal.aborted) return stream.getTracks().forEach((track) => track.stop());
      const made = new Recording(stream, (at) => {
        setAt(at);
        if (at > LONGEST_MS) void listen();
      });
      recording.current = made;
      if (!press.isHeld) return focus(element.current?.querySelector<HTMLElement>(".send"));
      setHeld(true);
      const { signal } = ends;
      addEventListener(
        "pointermove",
        (event) => {
          if (!press.isHeld || Math.abs(event.clientX - press.x) < AWAY) return;
          press.isHeld = false;
          discard();
        },
        { signal },
      );
      const up = (): void => {
        setHeld(false);
        if (isOver.current) return;
        if (made.at > TAP_MS) void send();
        else focus(element.current?.querySelector<HTMLElement>(".send"));
      };
      for (const kind of ["pointerup", "pointercancel"]) addEventListener(kind, up, { signal, once: true });
    };
    start().catch(() => {
      if (ends.signal.aborted) return;
      notify(words.noMicrophone);
      leave();
    });
    return () => {
      ends.abort();
      // Strict mode also runs this cleanup while the element stays mounted.
      queueMicrotask(() => {
        if (isOver.current || element.current?.isConnected) return;
        const left = recording.current;
        void left?.end();
        pane.recording.value = left !== null && left.at >= SHORTEST_MS && !pane.isDiscarded ? left : null;
      });
    };
  }, []);

  const levels = recording.current?.levels.slice(-48).map(({ level }) => level) ?? [];
  return (
    <div
      ref={element}
      className="write recorder"
      role="group"
      aria-label={words.recording}
      onKeyDown={(event) => {
        if (event.key !== "Escape") return;
        event.stopPropagation();
        discard();
      }}
    >
      <IconButton icon={moreIcons.trash} label={words.discardRecording} onClick={discard} />
      {done === null ? (
        <>
          <span className="red" aria-hidden="true" />
          <span className="time" role="timer">
            {clock(at)}
          </span>
          {isHeld ? (
            <span className="grow quiet small clip">{words.slideToCancel}</span>
          ) : (
            <Waveform levels={[...Array.from({ length: 48 - levels.length }, () => 0), ...levels]} share={0} />
          )}
          {!isHeld && <IconButton icon={moreIcons.pause} label={words.stopRecording} onClick={() => void listen()} />}
        </>
      ) : (
        <Listen file={done} />
      )}
      <button type="button" className="send" aria-label={t.send} title={t.send} onClick={() => void send()}>
        <Icon name="send" size={20} />
      </button>
    </div>
  );
}
