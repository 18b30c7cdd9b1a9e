// The photos, videos and other files of one conversation, newest first.

import "#react/styles/files.css";
import "../../styles/messaging.css";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { t, when } from "../../i18n";
import { tlabel } from "../../i18n/labels";
import { clock } from "#react/files/format";
import { tm } from "../../i18n/messaging";
import { mediaStore, type Attachment, type Message } from "messenger-sdk/chat";
import { authorOf, chat, explain } from "../../state/store";
import { closeDialog, Dialog, openDialog } from "../shared/dialog";
import { Icon } from "#react/shared/icons";
import { moreIcons } from "#react/shared/more-icons";
import { useFile } from "#react/files/blobs";
import { FileRow, useIsRequest, LOADED_MAX } from "#react/files/files";
import { useShownAs } from "#react/files/shown-as";
import { Viewer } from "#react/files/viewer";

/** Files that are displayed at first, and added by each "Load more". */
const STEP = 30;

function Tile({ message, file, open }: { message: Message; file: Attachment; open(): void }): JSX.Element {
  const isRequest = useIsRequest(message);
  const isVideo = useShownAs()(file) === "video";
  const { url } = useFile(message, file, file.hasThumbnail, (file.hasThumbnail || (!isVideo && file.size <= LOADED_MAX)) && !isRequest);
  return (
    <button
      type="button"
      class="picture loaded"
      aria-label={tm().openFrom(isVideo ? t().video : t().photos(1), authorOf(message), when(message.at))}
      onClick={open}
    >
      {(url ?? file.preview) !== null && <img class={url === null ? "blurred" : ""} src={url ?? file.preview ?? ""} alt="" />}
      {isVideo && (
        <span class="play">
          <Icon name={moreIcons.play} filled size={24} />
        </span>
      )}
      {isVideo && file.duration !== null && <span class="length">{clock(file.duration)}</span>}
    </button>
  );
}

function Gallery({ thread }: { thread: string }): JSX.Element {
  const [showsPictures, setShowsPictures] = useState(true);
  const [count, setCount] = useState(STEP);
  const [store] = useState(() => mediaStore(chat.peek(), thread));
  const paged = store.value;
  const shownAs = useShownAs();
  const isPicture = (file: Attachment): boolean => ["photo", "video"].includes(shownAs(file));
  const all = paged.messages.toReversed().flatMap((message) => message.files.map((file, at) => ({ message, file, at, key: message.key })));
  const items = all.filter(({ file }) => isPicture(file) === showsPictures);
  const isShort = paged.more && items.length < count && !paged.error;
  useEffect(() => void (isShort && store.loadOlder()));

  const tab = (label: string, isPictures: boolean): JSX.Element => (
    <button
      type="button"
      class="chip"
      aria-pressed={showsPictures === isPictures}
      onClick={() => (setShowsPictures(isPictures), setCount(STEP))}
    >
      {label}
    </button>
  );
  return (
    <Dialog title={tlabel().media}>
      <div class="gallery">
        <div class="row">
          {tab(tm().pictures, true)}
          {tab(tm().otherFiles, false)}
        </div>
        <ul class={showsPictures ? "tiles" : "stack"} aria-label={showsPictures ? tm().pictures : tm().otherFiles}>
          {items.slice(0, count).map(({ message, file, key, at }) => (
            <li key={`${key}.${at}`}>
              {showsPictures ? (
                <Tile
                  message={message}
                  file={file}
                  open={() => openDialog(<Viewer thread={thread} start={{ key, at }} among={paged.messages} onClose={closeDialog} />)}
                />
              ) : (
                <>
                  <FileRow message={message} file={file} isSending={false} />
                  <p class="clip quiet small">
                    <bdi>{authorOf(message)}</bdi> · {when(message.at)}
                  </p>
                </>
              )}
            </li>
          ))}
        </ul>
        {paged.error && paged.error.code !== "closed" && (
          <p class="wrong" role="alert">
            {explain(paged.error)}{" "}
            <button type="button" class="link" onClick={() => void store.loadOlder()}>
              {t().retry}
            </button>
          </p>
        )}
        <p class="quiet" role="status">
          {isShort ? t().loading : items.length === 0 && !paged.more && (showsPictures ? tm().noPictures : tm().noFiles)}
        </p>
        {items.length >= count && (items.length > count || paged.more) && (
          <button type="button" class="button" onClick={() => setCount(count + STEP)}>
            {tm().loadMore}
          </button>
        )}
      </div>
    </Dialog>
  );
}

export function openGallery(thread: string): void {
  openDialog(<Gallery thread={thread} />);
}
