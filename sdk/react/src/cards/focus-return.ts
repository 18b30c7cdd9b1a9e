// Keeps the keyboard's position when a control of a message is removed.

import { useLayoutEffect, useRef } from "react";
import { focus, focused } from "../shared/dom.js";

/** Returns a ref. If its element contains the focus when it is removed, the focus moves to the message. */
export function useFocusReturn<E extends HTMLElement>() {
  const ref = useRef<E>(null);
  useLayoutEffect(() => {
    const element = ref.current;
    return () => void (element?.contains(focused()) && focus(element.closest<HTMLElement>(".message")));
  }, []);
  return ref;
}
