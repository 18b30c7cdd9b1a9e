// A round picture, or initials on a colour that stays with its person.

import type { ComponentChildren, JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { loadAt, pictureOf } from "../../state/pictures";
import { connection, partner, people, presence, titleOf } from "../../state/store";
import type { Thread } from "messenger-sdk/chat";
import { assetAt } from "../../text/files";
import { Icon } from "./icons";

/** One of eight, always the same for the same id. */
export function hueOf(id: string): string {
  let hash = 0;
  for (let index = 0; index < id.length; index++) hash = (hash * 31 + id.charCodeAt(index)) >>> 0;
  return `h${hash % 8}`;
}

export function initials(name: string): string {
  const parts = name.replace(/[^\p{L}\p{N}\s]/gu, " ").trim().split(/\s+/).filter((word) => word !== "");
  const named = parts.filter((word) => /^\p{L}/u.test(word));
  const words = named.length > 0 ? named : parts;
  const chosen = words.length > 1 ? [words[0], words.at(-1)] : words;
  const first = (word: string | undefined): string => [...(word ?? "")][0] ?? "";
  return chosen.map(first).join("").toLocaleUpperCase() || "?";
}

type Size = "" | "s" | "m" | "l";

interface FaceProps {
  id: string;
  /** Empty where an icon takes their place. */
  letters: string;
  size?: Size;
  /** As a profile or group names it. */
  picture?: string | null | undefined;
  isChannel?: boolean;
  children?: ComponentChildren;
}

export function Face({ id, letters, size = "", picture = null, isChannel = false, children }: FaceProps): JSX.Element {
  const place = useRef<HTMLSpanElement>(null);
  const asset = assetAt(picture, location.origin);
  const image = asset === null ? null : pictureOf(asset).value;
  const isOnline = connection.value === "online";
  useEffect(() => (asset === null || image !== null ? undefined : loadAt(place.current as Element, asset)), [asset, image, isOnline]);
  // Nobody but this server is asked for anything. What is chosen here is shown as it is.
  const isHere = picture !== null && asset === null && (picture.startsWith(`${location.origin}/`) || picture.startsWith("data:image/"));
  const shown = isHere ? picture : image?.src;
  return (
    <span ref={place} class={`avatar ${size} ${hueOf(id)} ${isChannel ? "channel" : ""}`} aria-hidden="true" data-initials={shown === undefined ? letters : ""}>
      {shown !== undefined && <img src={shown} alt="" decoding="sync" />}
      {shown === undefined && letters === "" && <Icon name={isChannel ? "hash" : "people"} size={size === "l" ? 40 : 22} />}
      {children}
    </span>
  );
}

export function Avatar({ id, name, size = "", here = false }: { id: string; name: string; size?: Size; here?: boolean }): JSX.Element {
  const status = here ? presence.value.get(id)?.status : undefined;
  return (
    <Face id={id} letters={initials(name)} size={size} picture={people.value.get(id)?.picture}>
      {(status === "online" || status === "away") && <span class={`here ${status}`} />}
    </Face>
  );
}

export function ThreadAvatar({ thread, size = "" }: { thread: Thread; size?: Size }): JSX.Element {
  const other = partner(thread);
  if (other !== null) return <Avatar id={other} name={titleOf(thread)} size={size} here={size !== "l"} />;
  return <Face id={thread.id} letters={thread.title === null || thread.channel ? "" : initials(thread.title)} size={size} picture={thread.picture} isChannel={thread.channel !== undefined} />;
}
