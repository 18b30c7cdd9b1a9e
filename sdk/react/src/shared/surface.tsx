// The outer element of every public component.
//
// Owns: the theme, the language and the overlays, all of which nested components share with the outermost one.
// Invariant: a server renders only the empty element, because the content depends on the browser's storage, language and time zone.

import type { LinkTarget } from "messenger-sdk/text";
import {
  createContext,
  createElement,
  useContext,
  useEffect,
  useMemo,
  useSyncExternalStore,
  type CSSProperties,
  type JSX,
  type ReactNode,
} from "react";
import { cardsChunk } from "../chunks.js";
import { useChat } from "../hooks/provider.js";
import { useStore } from "../hooks/store.js";
import { directionOf, validLocale } from "../strings/format.js";
import { useStrings, type StringOverrides } from "../strings/index.js";
import { createUi, UiContext } from "./context.js";
import { containComposition } from "./keys.js";
import { Dialogs, Menu, Toast } from "./layers.js";
import { useLazy } from "./lazy.js";
import { createOverlays, type Overlays } from "./overlays.js";
import { Parts, type Components } from "./parts.js";

export interface Appearance {
  /** A BCP 47 language tag. Default: the browser's language. */
  locale?: string | undefined;
  strings?: StringOverrides | undefined;
  /** Default: `rtl` for a right-to-left `locale`, and otherwise the page's direction. */
  dir?: "ltr" | "rtl" | undefined;
  theme?: "light" | "dark" | "system" | undefined;
  /** `auto` uses compact rows in channels and bubbles elsewhere. Default: `bubbles`. */
  messageLayout?: "auto" | "compact" | "bubbles" | undefined;
  /** Names, avatars and mentions open a profile card. */
  profileCards?: boolean | undefined;
  components?: Components | undefined;
  /** The address of the page that opens permanent links, without a fragment. It enables "Copy link" and `#channel` references. */
  linkBase?: string | undefined;
  /** Opens a link to a conversation or a message. Without it, the browser follows the link in the same tab. */
  onOpenLink?: ((target: LinkTarget) => void) | undefined;
}

export interface CommonProps {
  className?: string | undefined;
  style?: CSSProperties | undefined;
  components?: Components | undefined;
}

export interface ChatSurfaceProps extends CommonProps {
  /** The result of `createOverlays`, for an application that also opens dialogs, menus or notices. */
  overlays?: Overlays | undefined;
  /** The chat is the whole page: a composer takes the focus, and accepts files that are dropped anywhere. */
  fullPage?: boolean | undefined;
  children?: ReactNode;
}

export const AppearanceContext = createContext<Appearance>({});

const currentDate = (): string => new Date().toDateString();
function watchDate(notify: () => void): () => void {
  const timer = setInterval(notify, 30_000);
  return () => clearInterval(timer);
}

function Forms(): JSX.Element | null {
  const cards = useLazy(cardsChunk);
  return cards ? <cards.Forms /> : null;
}

function Outermost({ overlays: given, fullPage = false, children }: ChatSurfaceProps): JSX.Element | null {
  const chat = useChat();
  const appearance = useContext(AppearanceContext);
  const today = useSyncExternalStore(watchDate, currentDate, () => "");
  const locale = validLocale(appearance.locale || (today ? navigator.language : "en"));
  const t = useStrings(locale, appearance.strings);
  const me = useStore(chat.me)?.id;
  const overlays = useMemo(() => given ?? createOverlays(), [given, chat, me]);
  const { linkBase } = appearance;
  const inputs = [me, today, linkBase, useStore(chat.people), useStore(chat.blocks), useStore(chat.connection)];
  const ui = useMemo(() => createUi(chat, t, locale, overlays, fullPage, linkBase), [chat, t, locale, overlays, fullPage, ...inputs]);
  useEffect(() => {
    if (ui.isOnline) import("../offline.js").then((it) => it.loadOfflineModules()).catch(() => undefined);
  }, [ui.isOnline]);
  const hasForms = useStore(chat.forms).length > 0;
  return today ? (
    <UiContext.Provider value={ui}>
      {children}
      {hasForms && <Forms />}
      <Dialogs />
      <Menu />
      <Toast />
    </UiContext.Provider>
  ) : null;
}

/** Groups components under one set of overlays, and lets `Avatar` and `MessageText` be used outside a conversation. */
export function ChatSurface(props: ChatSurfaceProps): JSX.Element {
  const { className = "", style, components, children } = props;
  const { locale, dir = directionOf(locale ?? ""), theme } = useContext(AppearanceContext);
  const isNested = useContext(UiContext)?.chat === useChat();
  // JSX would mark the element for the style reset, which would also undo the application's `className`.
  return createElement(
    "div",
    {
      className: `messenger-box ${isNested ? "" : "messenger"} ${className}`,
      style,
      dir,
      lang: locale,
      "data-messenger-theme": theme,
      onKeyDownCapture: containComposition,
    },
    <Parts components={components}>{isNested ? children : <Outermost {...props} />}</Parts>,
  );
}
