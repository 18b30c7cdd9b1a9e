// A picture of a card.
//
// Invariant: a picture comes only from the cluster. Without a copy there, its description is displayed as a link.

import type { CardPictureSource, CardPicture } from "messenger-sdk";
import type { Attachment, Message } from "messenger-sdk/chat";
import { printable } from "messenger-sdk/text";
import { useEffect, useState, type ReactElement } from "react";
import { useFile } from "../files/blobs.js";
import { useThread } from "../hooks/stores.js";
import { useUi } from "../shared/context.js";
import { perUser } from "../shared/local.js";
import { linkOf } from "./link.js";

/** Downloaded copies that stay in memory. */
const COPIES_MAX = 100;
/** An attachment of more bytes is displayed by its thumbnail. */
const WHOLE_MAX = 8_000_000;

const revoke = (url: Promise<string>): void => void url.then(URL.revokeObjectURL, () => undefined);
const copiesOf = /* @__PURE__ */ perUser(
  () => new Map<string, Promise<string>>(),
  (copies) => copies.forEach(revoke),
);

interface ImageProps {
  picture: CardPictureSource;
  /** `null` while it loads. */
  url: string | null;
  hasFailed: boolean;
  size: { width: number | null; height: number | null };
}

function Description({ picture }: { picture: CardPictureSource }): ReactElement {
  const link = linkOf(picture.url ?? "");
  const alt = <bdi>{printable(picture.alt)}</bdi>;
  if (link === undefined) return <span className="bot-alt">{alt}</span>;
  return (
    <a className="bot-alt" href={link.href} target="_blank" rel="noopener noreferrer">
      {alt} <bdi dir="ltr">({link.host})</bdi>
    </a>
  );
}

function Image({ picture, url, hasFailed, size: { width, height } }: ImageProps): ReactElement {
  const [broken, setBroken] = useState<string>();
  if (hasFailed || broken === url) return <Description picture={picture} />;
  // The frame has its final size at once, so that the list does not move when the picture arrives.
  const ratio = width && height ? width / height : 1.5;
  const style = { aspectRatio: String(ratio), maxWidth: `${Math.min(width ?? Infinity, 320 * ratio)}px` };
  return (
    <span className="bot-image" style={style} role="img" aria-label={printable(picture.alt)}>
      {url !== null && <img src={url} alt="" draggable={false} onError={() => setBroken(url)} />}
    </span>
  );
}

function Copy({ picture, copy }: { picture: CardPictureSource; copy: CardPicture }): ReactElement {
  const { chat, isOnline } = useUi();
  const { id } = copy;
  const [state, setState] = useState<Pick<ImageProps, "url" | "hasFailed">>({ url: null, hasFailed: false });
  useEffect(() => {
    const copies = copiesOf(chat);
    // A browser detects the format itself, and runs nothing that has this type.
    const url =
      copies.get(id) ??
      chat.api
        .download("/v1/assets/{asset_id}", { path: { asset_id: id } })
        .then((blob) => URL.createObjectURL(blob.slice(0, blob.size, "image/jpeg")));
    copies.delete(id);
    copies.set(id, url);
    const [oldest] = copies;
    if (oldest && copies.size > COPIES_MAX && copies.delete(oldest[0])) revoke(oldest[1]);
    url.then(
      (url) => setState({ url, hasFailed: false }),
      () => (copies.delete(id), setState({ url: null, hasFailed: true })),
    );
  }, [id, isOnline]);
  return <Image picture={picture} {...state} size={copy} />;
}

function Attached({ picture, message, file }: { picture: CardPictureSource; message: Message; file: Attachment }): ReactElement {
  const { url, failed } = useFile(message, file, file.size > WHOLE_MAX);
  return <Image picture={picture} url={url} hasFailed={failed} size={file} />;
}

export function Picture({ picture, message }: { picture: CardPictureSource; message: Message | undefined }): ReactElement {
  // As with attachments, a stranger's pictures are not displayed until the request is accepted.
  const isRequest = useThread(message?.thread ?? "")?.state === "requested";
  const file = message?.files.find(({ id }) => id === picture.attachment_id);
  const copy = message?.cardPictures?.find(({ url }) => url === picture.url);
  if (message === undefined || isRequest) return <Description picture={picture} />;
  if (file && (file.size <= WHOLE_MAX || file.hasThumbnail))
    return <Attached key={file.id} picture={picture} message={message} file={file} />;
  return copy ? <Copy key={copy.id} picture={picture} copy={copy} /> : <Description picture={picture} />;
}
