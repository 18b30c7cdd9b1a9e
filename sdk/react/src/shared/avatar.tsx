// A round picture, or initials on a colour that stays with its person.

import type { Thread } from "messenger-sdk/chat";
import { useRef, type ReactElement, type ReactNode } from "react";
import { useStore } from "../hooks/store.js";
import { assetAt } from "../text/files.js";
import { useUi } from "./context.js";
import { Icon } from "./icons.js";
import { replaceable } from "./parts.js";
import { usePicture } from "./pictures.js";

/** One of eight, always the same for the same id. */
export function hueOf(id: string): string {
  let hash = 0;
  for (let index = 0; index < id.length; index++) hash = (hash * 31 + id.charCodeAt(index)) >>> 0;
  return `h${hash % 8}`;
}

export function initials(name: string): string {
  const parts = name
    .replace(/[^\p{L}\p{N}\s]/gu, " ")
    .trim()
    .split(/\s+/)
    .filter((word) => word !== "");
  const named = parts.filter((word) => /^\p{L}/u.test(word));
  const words = named.length > 0 ? named : parts;
  const chosen = words.length > 1 ? [words[0], words.at(-1)] : words;
  const first = (word: string | undefined): string => [...(word ?? "")][0] ?? "";
  return chosen.map(first).join("").toLocaleUpperCase() || "?";
}

type Size = "" | "s" | "m" | "l";

export interface FaceProps {
  id: string;
  /** Empty where an icon takes their place. */
  letters: string;
  size?: Size;
  /** As a profile or group names it. */
  picture?: string | null | undefined;
  isChannel?: boolean;
  children?: ReactNode;
}

export const Face = /* @__PURE__ */ replaceable(
  "Avatar",
  function Face({ id, letters, size = "", picture = null, isChannel = false, children }: FaceProps): ReactElement {
    const { chat } = useUi();
    const place = useRef<HTMLSpanElement>(null);
    const server = chat.api.servers.all.find((origin) => picture?.startsWith(`${origin}/`));
    const asset = assetAt(picture, server ?? chat.api.servers.at(0));
    const loaded = usePicture(asset ?? "", place);
    // Users choose these URLs, so only the cluster may be contacted.
    const shown = picture !== null && asset === null && (server || picture.startsWith("data:image/")) ? picture : loaded;
    return (
      <span
        ref={place}
        className={`avatar ${size} ${hueOf(id)} ${isChannel ? "channel" : ""}`}
        aria-hidden="true"
        data-initials={shown === undefined ? letters : ""}
      >
        {shown !== undefined && <img src={shown} alt="" decoding="sync" />}
        {shown === undefined && letters === "" && <Icon name={isChannel ? "hash" : "people"} size={size === "l" ? 40 : 22} />}
        {children}
      </span>
    );
  },
);

export function Avatar({ id, name, size = "", here = false }: { id: string; name: string; size?: Size; here?: boolean }): ReactElement {
  const { chat } = useUi();
  const status = useStore(chat.presence, (presence) => (here ? presence.get(id)?.status : undefined));
  return (
    <Face id={id} letters={initials(name)} size={size} picture={chat.people.peek().get(id)?.picture}>
      {(status === "online" || status === "away") && <span className={`here ${status}`} />}
    </Face>
  );
}

export function ThreadAvatar({ thread, size = "" }: { thread: Thread; size?: Size }): ReactElement {
  const { partner, titleOf } = useUi();
  const other = partner(thread);
  if (other !== null) return <Avatar id={other} name={titleOf(thread)} size={size} here={size !== "l"} />;
  return (
    <Face
      id={thread.id}
      letters={thread.title === null || thread.channel ? "" : initials(thread.title)}
      size={size}
      picture={thread.picture}
      isChannel={thread.channel !== undefined}
    />
  );
}
