// Photos and videos of a conversation at full size, one after the other.

import { isSaid, isWrittenBy, type Attachment, type Message } from "messenger-sdk/chat";
import { printable, toTyped } from "messenger-sdk/text";
import type * as React from "react";
import { useEffect, useLayoutEffect, useRef, useState, type ReactElement } from "react";
import { paneOf } from "../conversation/pane.js";
import { useStore } from "../hooks/store.js";
import { useTimeline } from "../hooks/timelines.js";
import { useUi } from "../shared/context.js";
import { useModal } from "../shared/dialog.js";
import { focus } from "../shared/dom.js";
import { IconButton } from "../shared/icons.js";
import { moreIcons } from "../shared/more-icons.js";
import { replaceable } from "../shared/parts.js";
import { wordsOf } from "../strings/words.js";
import { useFile } from "./blobs.js";
import { playerOf } from "./player.js";
import { save } from "./save.js";
import { notPicture, useShownAs } from "./shown-as.js";
import { useZoom } from "./zoom.js";

/** Photos that are loaded before their turn, in bytes. */
const AHEAD_MAX = 8_000_000;
const STEP = 1.6;

/** A file by its message and place: both stay when the message is sent. */
interface Place {
  key: string;
  at: number;
}

interface Shown {
  message: Message;
  file: Attachment;
}
type Item = Place & Shown;

function itemsOf(messages: readonly Message[], shownAs: ReturnType<typeof useShownAs>): Item[] {
  return messages.flatMap((message) => {
    if (!isSaid(message)) return [];
    return message.files.flatMap((file, at) =>
      ["photo", "video"].includes(shownAs(file)) ? [{ key: message.key, at, message, file }] : [],
    );
  });
}

/** Its size is known before it is there, so that it becomes sharp and not large. Bars above and below stay free. */
function sizeOf({ width, height }: Attachment): { aspectRatio?: string; width?: string } {
  if (width === null || height === null || !(width > 0 && height > 0)) return {};
  return { aspectRatio: `${width} / ${height}`, width: `min(100%, ${width}px, calc((100dvh - 8rem) * ${width / height}))` };
}

function Photo({ message, file }: Shown): ReactElement {
  const { chat, t, me, authorOf, when } = useUi();
  const words = wordsOf(t);
  const whole = useFile(message, file, false);
  const small = useFile(message, file, true, file.hasThumbnail);
  const url = whole.url ?? small.url ?? file.preview;
  const alt = words.photoBy(isWrittenBy(message, me) ? t.you : authorOf(message), when(message.at));
  return (
    <>
      {url !== null && (
        <img
          className={`zoomed ${whole.url === null && small.url === null ? "blurred" : ""}`}
          src={url}
          alt={alt}
          draggable={false}
          style={sizeOf(file)}
          onError={() => url === whole.url && notPicture(chat, file)}
        />
      )}
      {whole.url === null && !whole.failed && <span className="spinner" role="status" aria-label={t.loading} />}
      {whole.failed && (
        <button type="button" className="button" onClick={whole.retry}>
          {words.notThere}
        </button>
      )}
    </>
  );
}

export const Video = /* @__PURE__ */ replaceable("Video", function Video({ message, file, src = null }): ReactElement {
  const { chat, t } = useUi();
  const words = wordsOf(t);
  // A player that does not manage with parts gets all of it.
  const [isWhole, setWhole] = useState(src === null);
  const { url: loaded, failed, retry } = useFile(message, file, false, isWhole);
  const url = isWhole ? loaded : src;
  const poster = useFile(message, file, true, file.hasThumbnail);
  const [isBroken, setBroken] = useState(false);
  useEffect(playerOf(chat).stop, []);
  if (isBroken) return <p className="hint">{words.cantPlay}</p>;
  if (failed)
    return (
      <button type="button" className="button" onClick={retry}>
        {words.notThere}
      </button>
    );
  if (url === null) {
    return (
      <>
        {poster.url !== null && <img className="zoomed" src={poster.url} alt="" style={sizeOf(file)} />}
        <span className="spinner" role="status" aria-label={t.loading} />
      </>
    );
  }
  return (
    <video
      src={url}
      poster={poster.url ?? undefined}
      controls
      autoPlay
      playsInline
      onError={() => (isWhole ? setBroken(true) : setWhole(true))}
      style={sizeOf(file)}
    />
  );
});

/** Loads what is likely to be seen next. */
function Ahead({ message, file }: Shown): null {
  const shownAs = useShownAs();
  useFile(message, file, false, shownAs(file) === "photo" && file.size <= AHEAD_MAX);
  return null;
}

export interface ViewerProps {
  thread: string;
  /** The key of a message, and the index of its file. */
  start: Place;
  /** The messages to step through. Default: the conversation. */
  among?: readonly Message[] | undefined;
  onClose(): void;
}

export const Viewer = /* @__PURE__ */ replaceable("Viewer", function Viewer({ thread, start, among, onClose }) {
  const ui = useUi();
  const { chat, t, me, authorOf, when } = ui;
  const words = wordsOf(t);
  const shownAs = useShownAs();
  const element = useRef<HTMLDialogElement>(null);
  const stage = useRef<HTMLDivElement>(null);
  const [place, setPlace] = useState(start);
  const timeline = useTimeline(thread);
  const [given, setGiven] = useState(among);
  useEffect(
    () =>
      chat.onMessages((changed) =>
        setGiven((before) => before?.map((message) => changed.findLast(({ id }) => id === message.id) ?? message)),
      ),
    [chat],
  );
  const items = itemsOf(given ?? timeline.messages, shownAs);
  const index = items.findIndex(({ key, at }) => key === place.key && at === place.at);
  const item = items[index];
  const isOpen = useStore(paneOf(chat, thread).mounted) > 0 && item !== undefined;
  const move = (step: 1 | -1): void => {
    const next = items[index + step];
    if (next !== undefined) setPlace(next);
  };
  const zoom = useZoom(stage, `${place.key}.${place.at}`, { move, close: onClose });
  useModal(element);
  // Screen readers announce the name first, and no button appears selected.
  useLayoutEffect(() => focus(element.current), []);
  // Deleted, or gone by itself: nobody looks at it any longer.
  useLayoutEffect(() => {
    if (!isOpen) onClose();
  }, [isOpen]);
  useEffect(() => {
    if (index === 0 && timeline.more && among === undefined) void timeline.loadOlder();
  }, [index, timeline.more]);
  if (item === undefined) return null;
  const { message, file } = item;
  const keys = (event: React.KeyboardEvent): void => {
    // A video moves in time by the same keys.
    if (event.target instanceof HTMLMediaElement || event.ctrlKey || event.metaKey || event.altKey) return;
    if (event.key === "ArrowLeft") move(-1);
    else if (event.key === "ArrowRight") move(1);
    else if (event.key === "+" || event.key === "=") zoom(STEP);
    else if (event.key === "-") zoom(1 / STEP);
    else if (event.key === "0") zoom(0);
    else return;
    event.preventDefault();
  };
  const neighbours = [items[index + 1], items[index - 1]].filter((item) => item !== undefined);
  const isPhoto = shownAs(file) === "photo";
  const caption = printable(toTyped(message.text)).trim();
  return (
    <dialog
      ref={element}
      className="viewer"
      tabIndex={-1}
      aria-label={words.viewer}
      onKeyDown={keys}
      onCancel={(event) => {
        event.preventDefault();
        event.stopPropagation();
        onClose();
      }}
    >
      <header>
        <span className="lines" aria-live="polite">
          <bdi className="clip name">{isWrittenBy(message, me) ? t.you : authorOf(message)}</bdi>
          <span className="small">{when(message.at)}</span>
        </span>
        {isPhoto && <IconButton icon={moreIcons.minus} label={words.zoomOut} className="wide" onClick={() => zoom(1 / STEP)} />}
        {isPhoto && <IconButton icon={moreIcons.plus} label={words.zoomIn} className="wide" onClick={() => zoom(STEP)} />}
        <IconButton icon={moreIcons.install} label={t.download} onClick={() => void save(ui, message, file)} />
        <IconButton icon="close" label={t.close} onClick={onClose} />
      </header>
      <div ref={stage} className="stage" dir="ltr">
        {isPhoto ? (
          <Photo key={`${item.key}.${item.at}`} message={message} file={file} />
        ) : (
          <Video key={`${item.key}.${item.at}`} message={message} file={file} />
        )}
        {index > 0 && <IconButton icon="back" label={words.previous} className="step before" onClick={() => move(-1)} />}
        {index < items.length - 1 && <IconButton icon="forward" label={words.nextFile} className="step after" onClick={() => move(1)} />}
      </div>
      {caption !== "" && (
        <p className="caption" dir="auto">
          {caption}
        </p>
      )}
      {neighbours.map(({ key, at, message, file }) => (
        <Ahead key={`${key}.${at}`} message={message} file={file} />
      ))}
    </dialog>
  );
});
