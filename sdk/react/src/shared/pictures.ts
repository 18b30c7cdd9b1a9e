// Profile and group pictures. A picture that has been loaded is displayed at once wherever it is needed.

import { signal, type Signal } from "@preact/signals-core";
import { useEffect } from "react";
import { useStore } from "../hooks/store.js";
import { useUi } from "./context.js";
import { perUser } from "./local.js";

const HELD_MAX = 1000;
/** A missing picture is requested again after this time, because it may still have been uploading. */
const AGAIN_MS = 60_000;

/** `images` holds elements, so that the browser keeps them decoded. */
const cacheOf = /* @__PURE__ */ perUser(() => ({
  images: new Map<string, Signal<HTMLImageElement | null>>(),
  requested: new Set<string>(),
}));

/** Returns the URL of an asset's picture. It is loaded when `element` comes into view, because a group may have 250. */
export function usePicture(id: string, element: { current: Element | null }): string | undefined {
  const { chat, isOnline } = useUi();
  const { images, requested } = cacheOf(chat);
  const picture = images.get(id) ?? signal(null);
  images.set(id, picture);
  const image = useStore(picture);
  useEffect(() => {
    if (id === "" || image !== null || element.current === null) return undefined;
    const load = async (): Promise<void> => {
      if (requested.has(id)) return;
      requested.add(id);
      const url = await chat.call("picture", { id });
      if (url === null) return void setTimeout(() => requested.delete(id), AGAIN_MS);
      const image = new Image();
      image.src = url;
      await image.decode();
      picture.value = image;
      const [oldest = ""] = images.keys();
      if (images.size > HELD_MAX && images.delete(oldest)) requested.delete(oldest);
    };
    const observer = new IntersectionObserver(
      (entries) => void (entries.some(({ isIntersecting }) => isIntersecting) && load().catch(() => requested.delete(id))),
      { rootMargin: "50%", scrollMargin: "50%" } as IntersectionObserverInit,
    );
    observer.observe(element.current);
    return () => observer.disconnect();
  }, [picture, image, isOnline]);
  return image?.src;
}
