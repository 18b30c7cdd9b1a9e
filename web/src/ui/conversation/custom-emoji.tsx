// Displays `:name:` as the server's custom emoji, or as text if the server has none of that name.

import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { customEmoji, imageAt, loadCustomEmoji } from "../../state/emoji";
import { connection } from "../../state/store";

export function CustomEmoji({ text }: { text: string }): JSX.Element {
  const path = customEmoji.value.get(text);
  const place = useRef<HTMLSpanElement>(null);
  // A null `url` means that the download failed.
  const [image, setImage] = useState<{ path: string; url: string | null } | null>(null);
  useEffect(() => {
    if (path === undefined) return loadCustomEmoji();
    // The picker may list 500, so an image is loaded when it comes into view.
    const observer = new IntersectionObserver((entries) => {
      if (!entries.some(({ isIntersecting }) => isIntersecting)) return;
      observer.disconnect();
      imageAt(path).then((url) => setImage({ path, url }), () => setImage({ path, url: null }));
    });
    observer.observe(place.current as Element);
    return () => observer.disconnect();
  }, [path, connection.value === "online"]);
  const url = image?.path === path ? image?.url : undefined;
  const isText = path === undefined || url === null;
  return <span ref={place} class={isText ? "" : "custom-emoji"}>{isText ? text : url && <img src={url} alt={text} title={text} draggable={false} />}</span>;
}
