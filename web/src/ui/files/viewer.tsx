// Photos and videos of a conversation at full size, one after the other.

import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { t, when } from "../../i18n";
import { words } from "../../i18n/files";
import { isSaid, type Attachment, type Message } from "messenger-sdk/chat";
import { route } from "../../state/route";
import { loadOlder, me, nameOf, timelineOf } from "../../state/store";
import { printable, toTyped } from "messenger-sdk/text";
import { useChanges } from "../conversation/paged";
import { closeDialog } from "../shared/dialog";
import { IconButton } from "../shared/icons";
import { useFile } from "./blobs";
import { useFilm } from "./film";
import { stop } from "./player";
import { save } from "./save";
import { notPicture, shownAs } from "./shown-as";
import { useZoom } from "./zoom";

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

function itemsOf(messages: readonly Message[]): Item[] {
  return messages.flatMap((message) => {
    if (!isSaid(message)) return [];
    return message.files.flatMap((file, at) => (["photo", "video"].includes(shownAs(file)) ? [{ key: message.key, at, message, file }] : []));
  });
}

/** Its size is known before it is there, so that it becomes sharp and not large. Bars above and below stay free. */
function sizeOf({ width, height }: Attachment): { aspectRatio?: number; width?: string } {
  if (width === null || height === null || !(width > 0 && height > 0)) return {};
  return { aspectRatio: width / height, width: `min(100%, ${width}px, calc((100dvh - 8rem) * ${width / height}))` };
}

function Photo({ message, file }: Shown): JSX.Element {
  const whole = useFile(message, file, false);
  const small = useFile(message, file, true, file.hasThumbnail);
  const url = whole.url ?? small.url ?? file.preview;
  const alt = words().photoBy(message.sender === me.value?.id ? t().you : nameOf(message.sender), when(message.at));
  return (
    <>
      {url !== null && <img class={`zoomed ${whole.url === null && small.url === null ? "blurred" : ""}`} src={url} alt={alt} draggable={false} style={sizeOf(file)} onError={() => url === whole.url && notPicture(file)} />}
      {whole.url === null && !whole.failed && <span class="spinner" role="status" aria-label={t().loading} />}
      {whole.failed && <button type="button" class="button" onClick={whole.retry}>{words().notThere}</button>}
    </>
  );
}

function Video({ message, file }: Shown): JSX.Element {
  const film = useFilm(message, file);
  // A player that does not manage with parts gets all of it.
  const [isWhole, setWhole] = useState(film === null);
  const { url: loaded, failed, retry } = useFile(message, file, false, isWhole);
  const url = isWhole ? loaded : film;
  const poster = useFile(message, file, true, file.hasThumbnail);
  const [isBroken, setBroken] = useState(false);
  useEffect(stop, []);
  if (isBroken) return <p class="hint">{words().cantPlay}</p>;
  if (failed) return <button type="button" class="button" onClick={retry}>{words().notThere}</button>;
  if (url === null) {
    return (
      <>
        {poster.url !== null && <img class="zoomed" src={poster.url} alt="" style={sizeOf(file)} />}
        <span class="spinner" role="status" aria-label={t().loading} />
      </>
    );
  }
  return <video src={url} poster={poster.url ?? undefined} controls autoPlay playsInline onError={() => (isWhole ? setBroken(true) : setWhole(true))} style={sizeOf(file)} />;
}

/** Loads what is likely to be seen next. */
function Ahead({ message, file }: Shown): null {
  useFile(message, file, false, shownAs(file) === "photo" && file.size <= AHEAD_MAX);
  return null;
}

/** Steps through `among`, or else through the conversation. */
export function Viewer({ thread, start, among }: { thread: string; start: Place; among?: readonly Message[] | undefined }): JSX.Element | null {
  const element = useRef<HTMLDialogElement>(null);
  const stage = useRef<HTMLDivElement>(null);
  const [place, setPlace] = useState(start);
  const timeline = timelineOf(thread).value;
  const [given, setGiven] = useState(among);
  useChanges((changed) => setGiven((before) => before?.map((message) => changed.findLast(({ id }) => id === message.id) ?? message)));
  const items = itemsOf(given ?? timeline.messages);
  const index = items.findIndex(({ key, at }) => key === place.key && at === place.at);
  const item = items[index];
  const isOpen = item !== undefined && route.value.page === "thread" && route.value.thread === thread;
  const move = (step: 1 | -1): void => {
    const next = items[index + step];
    if (next !== undefined) setPlace(next);
  };
  const zoom = useZoom(stage, `${place.key}.${place.at}`, { move, close: closeDialog });
  useLayoutEffect(() => {
    const opener = document.activeElement;
    element.current?.showModal();
    // Its name is read first, and no button looks chosen.
    element.current?.focus();
    return () => opener instanceof HTMLElement && opener.focus({ preventScroll: true });
  }, []);
  // Deleted, or gone by itself: nobody looks at it any longer.
  useLayoutEffect(() => {
    if (!isOpen) closeDialog();
  }, [isOpen]);
  useEffect(() => {
    if (index === 0 && timeline.more && among === undefined) void loadOlder(thread).catch(() => undefined);
  }, [index, timeline.more]);
  if (item === undefined) return null;
  const { message, file } = item;
  const keys = (event: KeyboardEvent): void => {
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
      class="viewer"
      tabIndex={-1}
      aria-label={words().viewer}
      onKeyDown={keys}
      onCancel={(event) => {
        event.preventDefault();
        closeDialog();
      }}
    >
      <header>
        <span class="lines" aria-live="polite">
          <bdi class="clip name">{message.sender === me.value?.id ? t().you : nameOf(message.sender)}</bdi>
          <span class="small">{when(message.at)}</span>
        </span>
        {isPhoto && <IconButton icon="minus" label={words().zoomOut} class="wide" onClick={() => zoom(1 / STEP)} />}
        {isPhoto && <IconButton icon="plus" label={words().zoomIn} class="wide" onClick={() => zoom(STEP)} />}
        <IconButton icon="install" label={t().download} onClick={() => void save(message, file)} />
        <IconButton icon="close" label={t().close} onClick={closeDialog} />
      </header>
      <div ref={stage} class="stage">
        {isPhoto ? <Photo key={`${item.key}.${item.at}`} message={message} file={file} /> : <Video key={`${item.key}.${item.at}`} message={message} file={file} />}
        {index > 0 && <IconButton icon="back" label={words().previous} class="step before" onClick={() => move(-1)} />}
        {index < items.length - 1 && <IconButton icon="forward" label={words().next} class="step after" onClick={() => move(1)} />}
      </div>
      {caption !== "" && <p class="caption" dir="auto">{caption}</p>}
      {neighbours.map(({ key, at, message, file }) => <Ahead key={`${key}.${at}`} message={message} file={file} />)}
    </dialog>
  );
}
