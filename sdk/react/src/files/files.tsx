// The files of a message: pictures in a grid, sound with its player, everything else by name and size.

import type { Attachment, Message } from "messenger-sdk/chat";
import { useState, type ReactElement } from "react";
import { focusWriting, paneOf } from "../conversation/pane.js";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { Icon } from "../shared/icons.js";
import { moreIcons } from "../shared/more-icons.js";
import { wordsOf } from "../strings/words.js";
import { useFile } from "./blobs.js";
import { clock, fileSize } from "./format.js";
import { columns, single } from "./layout.js";
import { fileName, save } from "./save.js";
import { notPicture, useShownAs } from "./shown-as.js";
import { Sound } from "./sound.js";
import { Viewer } from "./viewer.js";

/** Photos without a thumbnail that are loaded without being asked for, in bytes. */
export const LOADED_MAX = 8_000_000;

/** Nobody has to see what a stranger sends. */
export function useIsRequest({ thread }: Message): boolean {
  const { chat } = useUi();
  return useStore(chat.threads, (threads) => threads.get(thread)?.state === "requested");
}

/** How much of a message is uploaded, with the way to end it. */
function Sending({ message }: { message: Message }): ReactElement {
  const { chat, t, attempt } = useUi();
  const words = wordsOf(t);
  const total = message.files.reduce((sum, file) => sum + file.size, 0);
  const done = message.files.reduce((sum, file) => sum + file.size * (file.progress ?? 1), 0);
  const share = total === 0 ? 1 : done / total;
  const cancel = (): void =>
    void attempt("discard", { thread: message.thread, id: message.id }).then(() =>
      focusWriting(paneOf(chat, message.thread, message.rootId)),
    );
  return (
    <span className="sending">
      <svg
        viewBox="0 0 44 44"
        role="progressbar"
        aria-label={words.sending}
        aria-valuemin={0}
        aria-valuemax={100}
        aria-valuenow={Math.round(share * 100)}
      >
        <circle cx="22" cy="22" r="19" pathLength={100} strokeDasharray={`${Math.max(3, share * 100)} 100`} />
      </svg>
      <button type="button" title={words.cancelSending} aria-label={words.cancelSending} onClick={cancel}>
        <Icon name="close" size={20} />
      </button>
    </span>
  );
}

function Picture({
  message,
  file,
  at,
  of,
  span,
}: {
  message: Message;
  file: Attachment;
  at: number;
  of: number;
  span: number;
}): ReactElement {
  const { chat, t, openDialog, closeDialog } = useUi();
  const words = wordsOf(t);
  const shownAs = useShownAs();
  const isVideo = shownAs(file) === "video";
  const isSmall = !isVideo && file.size <= LOADED_MAX;
  const [isWanted, setWanted] = useState(false);
  const isHidden = useIsRequest(message) && !isWanted;
  const { url, failed, retry } = useFile(message, file, file.hasThumbnail, (file.hasThumbnail || isSmall) && !isHidden);
  const [isLoaded, setLoaded] = useState(false);
  // A reply panel may display a message that the conversation has not loaded.
  const among = (): Message[] | undefined =>
    chat
      .timeline(message.thread)
      .peek()
      .messages.some(({ key }) => key === message.key)
      ? undefined
      : [message];
  const open = (): void =>
    isHidden
      ? setWanted(true)
      : failed
        ? retry()
        : openDialog(
            <Viewer
              thread={message.thread}
              start={{ key: message.key, at: message.files.indexOf(file) }}
              among={among()}
              onClose={closeDialog}
            />,
          );
  const label = isHidden ? words.show : failed ? words.notThere : isVideo ? words.openVideo(at, of) : words.openPhoto(at, of);
  const alone = of === 1 ? single(file, message.text !== "") : null;
  return (
    <button
      type="button"
      className={`picture ${isLoaded ? "loaded" : ""}`}
      style={alone === null ? { gridColumn: `span ${span}`, aspectRatio: span === 6 ? "1.6" : "1" } : { aspectRatio: String(alone.ratio) }}
      aria-label={label}
      onClick={open}
    >
      {file.preview !== null && !isLoaded && <img className="blurred" src={file.preview} alt="" />}
      {url !== null && (
        <img
          src={url}
          alt=""
          draggable={false}
          onLoad={() => setLoaded(true)}
          onError={() => isVideo || file.hasThumbnail || notPicture(chat, file)}
        />
      )}
      {isHidden && (
        <span className="play">
          <Icon name="eye" size={22} />
        </span>
      )}
      {isVideo && !isHidden && !failed && message.outgoing === null && (
        <span className="play">
          <Icon name={moreIcons.play} filled size={24} />
        </span>
      )}
      {failed && (
        <span className="play">
          <Icon name={moreIcons.install} size={22} />
        </span>
      )}
      {isVideo && file.duration !== null && <span className="length">{clock(file.duration)}</span>}
    </button>
  );
}

export function FileRow({ message, file, isSending }: { message: Message; file: Attachment; isSending: boolean }): ReactElement {
  const ui = useUi();
  const { t, locale } = ui;
  const [busy, setBusy] = useState(false);
  const name = fileName(ui, file);
  const ending = /\.([\p{L}\p{N}]{1,5})$/u.exec(name)?.[1];
  return (
    <div className="file">
      {isSending && <Sending message={message} />}
      <button
        type="button"
        className="file-name"
        title={name}
        disabled={busy}
        onClick={() => {
          setBusy(true);
          void save(ui, message, file).finally(() => setBusy(false));
        }}
      >
        {!isSending && (
          <span className="sheet" aria-hidden="true">
            {busy ? (
              <span className="spinner" />
            ) : ending === undefined ? (
              <Icon name={moreIcons.install} size={20} />
            ) : (
              ending.toUpperCase()
            )}
          </span>
        )}
        <span className="lines">
          <span className="clip name">
            <span className="sr">{t.save} </span>
            <bdi>{name}</bdi>
          </span>
          <span className="quiet small">{busy ? wordsOf(t).downloading : fileSize(file.size, locale)}</span>
        </span>
      </button>
    </div>
  );
}

export function Files({ message }: { message: Message }): ReactElement {
  const shownAs = useShownAs();
  const isPicture = (file: Attachment): boolean => ["photo", "video"].includes(shownAs(file));
  const pictures = message.files.filter(isPicture);
  const others = message.files.filter((file) => !isPicture(file));
  const spans = columns(pictures.length);
  const isSending = message.outgoing === "waiting";
  const [first] = pictures;
  return (
    <div className={`files ${others.length === 0 ? "pictures-only" : ""}`}>
      {first !== undefined && (
        <div
          className="pictures"
          style={{
            width: `min(${message.files.length === 1 ? single(first, message.text !== "").rem : 20} * var(--messenger-unit, 16px), 72cqw)`,
          }}
        >
          {pictures.map((file, index) => (
            <Picture key={index} message={message} file={file} at={index + 1} of={pictures.length} span={spans[index] as number} />
          ))}
          {isSending && <Sending message={message} />}
        </div>
      )}
      {others.map((file, index) => {
        const isShown = isSending && first === undefined && index === 0;
        if (shownAs(file) === "file") return <FileRow key={index} message={message} file={file} isSending={isShown} />;
        return <Sound key={index} message={message} file={file} sending={isShown ? <Sending message={message} /> : null} />;
      })}
    </div>
  );
}

/** The first picture of a message, beside a quote of it. */
export function Small({ message }: { message: Message }): ReactElement | null {
  const shownAs = useShownAs();
  const file = message.files.find((file) => shownAs(file) !== "file" && (file.preview !== null || file.hasThumbnail));
  return file === undefined ? null : <SmallPicture message={message} file={file} />;
}

function SmallPicture({ message, file }: { message: Message; file: Attachment }): ReactElement {
  const { chat } = useUi();
  const shownAs = useShownAs();
  const isRequest = useIsRequest(message);
  const isSmall = shownAs(file) === "photo" && file.size <= LOADED_MAX;
  const { url } = useFile(message, file, file.hasThumbnail, (file.hasThumbnail || isSmall) && !isRequest);
  return (
    <img
      className="small-picture"
      src={url ?? file.preview ?? undefined}
      alt=""
      onError={() => url === null || file.hasThumbnail || notPicture(chat, file)}
    />
  );
}
