// The previews of the links in a message.
//
// Invariants: a picture comes only from the cluster; the linked site chooses the texts, so the link's real host is always displayed.

import type { LinkPreview } from "messenger-sdk";
import { printable } from "messenger-sdk/text";
import { useRef, type ReactElement } from "react";
import { ownTarget } from "../message/own-link.js";
import { useUi } from "../shared/context.js";
import { IconButton } from "../shared/icons.js";
import { replaceable } from "../shared/parts.js";
import { usePicture } from "../shared/pictures.js";
import embeds from "../strings/generated/embeds.js";
import { stringsOf } from "../strings/index.js";

function Card({ preview, onRemove }: { preview: LinkPreview; onRemove: (() => void) | undefined }): ReactElement {
  const { t } = useUi();
  const { title, description, site_name: site, image } = preview;
  const { href, host } = new URL(preview.url);
  const place = useRef<HTMLSpanElement>(null);
  const picture = usePicture(image?.id ?? "", place);
  return (
    <div className="link-preview">
      <span className="lines">
        <span className="site">
          <bdi dir="ltr">{host}</bdi>
          {site && <bdi className="clip">{printable(site)}</bdi>}
        </span>
        <a href={href} target="_blank" rel="noopener noreferrer" dir="auto">
          {printable(title)}
        </a>
        {description && (
          <span className="about" dir="auto">
            {printable(description)}
          </span>
        )}
      </span>
      {image && (
        <span ref={place} className="picture">
          {picture && <img src={picture} alt="" draggable={false} />}
        </span>
      )}
      {onRemove && <IconButton icon="close" label={stringsOf(t, embeds).removePreview(host)} onClick={onRemove} />}
    </div>
  );
}

export const LinkPreviews = /* @__PURE__ */ replaceable("LinkPreviews", function LinkPreviews({ thread, message }) {
  const { chat, me, linkBase, attempt } = useUi();
  // An edit can remove a link before the frame that removes its preview arrives.
  const isShown = ({ url }: LinkPreview): boolean =>
    /^https?:\/\//i.test(url) && URL.canParse(url) && message.text.includes(url) && ownTarget(chat, linkBase, url) === null;
  const mayRemove = message.sender === me && !message.system && !message.lost && !thread.left && !thread.channel?.archived;
  const remove = (preview: number): void => void attempt("removeLinkPreview", { thread: message.thread, id: message.id, preview });
  return (
    <>
      {message.linkPreviews?.filter(isShown).map((preview) => (
        <Card key={preview.id} preview={preview} onRemove={mayRemove ? () => remove(preview.id) : undefined} />
      ))}
    </>
  );
});
