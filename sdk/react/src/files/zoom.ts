// Zooming, moving and swiping a picture, by wheel, pointer and fingers.

import { useEffect, useRef } from "react";

const LARGEST = 8;
/** What a double click and the keys enlarge to at first. */
const STEP = 2;
/** Pixels from which on a stroke is a swipe. */
const SWIPE = 60;
/** Pixels up to which a touch is none. */
const TREMBLE = 6;

export interface View {
  x: number;
  y: number;
  scale: number;
}
export const WHOLE: View = { x: 0, y: 0, scale: 1 };

/** Enlarges around a point, which stays where it is; points count from the middle. Pure. */
export function zoomed(view: View, factor: number, at: { x: number; y: number }): View {
  const scale = Math.min(LARGEST, Math.max(1, view.scale * factor));
  if (scale === 1) return WHOLE;
  const grown = scale / view.scale;
  return { x: at.x - (at.x - view.x) * grown, y: at.y - (at.y - view.y) * grown, scale };
}

/** Keeps the picture's edges from leaving those of the screen. Pure. */
export function bounded(view: View, picture: { width: number; height: number }, screen: { width: number; height: number }): View {
  const keep = (value: number, size: number, room: number): number => {
    const most = Math.max(0, (size * view.scale - room) / 2);
    return Math.min(most, Math.max(-most, value));
  };
  return { ...view, x: keep(view.x, picture.width, screen.width), y: keep(view.y, picture.height, screen.height) };
}

export interface Strokes {
  move(step: 1 | -1): void;
  close(): void;
}

/** Makes the picture inside an element follow. Gives what zooms by a factor around the middle. */
export function useZoom(stage: { readonly current: HTMLElement | null }, key: string, strokes: Strokes): (factor: number) => void {
  const view = useRef<View>(WHOLE);
  const latest = useRef(strokes);
  latest.current = strokes;
  const show = (next: View): void => {
    const picture = stage.current?.querySelector<HTMLElement>(".zoomed");
    if (picture == null || stage.current === null) return;
    const { clientWidth: width, clientHeight: height } = stage.current;
    view.current = bounded(next, { width: picture.offsetWidth, height: picture.offsetHeight }, { width, height });
    const { x, y, scale } = view.current;
    picture.style.transform = scale === 1 ? "" : `translate(${x}px, ${y}px) scale(${scale})`;
    stage.current.classList.toggle("near", scale > 1);
  };
  useEffect(() => {
    const element = stage.current;
    if (element === null) return;
    show(WHOLE);
    const fingers = new Map<number, { x: number; y: number }>();
    let from = { x: 0, y: 0, isBeside: false };
    const middle = (event: MouseEvent): { x: number; y: number } => {
      const box = element.getBoundingClientRect();
      return { x: event.clientX - box.left - box.width / 2, y: event.clientY - box.top - box.height / 2 };
    };
    const isPicture = (event: Event): boolean => event.target instanceof HTMLElement && event.target.closest("button, video") === null;
    const wheel = (event: WheelEvent): void => {
      if (!isPicture(event)) return;
      event.preventDefault();
      // Two fingers on a touchpad come as a wheel with Ctrl, in small steps.
      show(zoomed(view.current, Math.exp(-event.deltaY * (event.ctrlKey ? 0.01 : 0.002)), middle(event)));
    };
    const down = (event: PointerEvent): void => {
      if (!isPicture(event) || event.button !== 0) return;
      element.setPointerCapture(event.pointerId);
      fingers.set(event.pointerId, middle(event));
      if (fingers.size === 1) from = { ...middle(event), isBeside: event.target === element };
    };
    const move = (event: PointerEvent): void => {
      const before = fingers.get(event.pointerId);
      if (before === undefined) return;
      const now = middle(event);
      const other = [...fingers].find(([id]) => id !== event.pointerId)?.[1];
      fingers.set(event.pointerId, now);
      if (other !== undefined) {
        const apart = (point: { x: number; y: number }): number => Math.max(1, Math.hypot(point.x - other.x, point.y - other.y));
        show(zoomed(view.current, apart(now) / apart(before), { x: (now.x + other.x) / 2, y: (now.y + other.y) / 2 }));
        // What began with two fingers is no swipe.
        from = { x: NaN, y: NaN, isBeside: false };
      } else if (view.current.scale > 1) {
        show({ ...view.current, x: view.current.x + now.x - before.x, y: view.current.y + now.y - before.y });
      }
    };
    const up = (event: PointerEvent): void => {
      if (!fingers.delete(event.pointerId) || fingers.size > 0 || view.current.scale > 1 || event.type === "pointercancel") return;
      const now = middle(event);
      const [x, y] = [now.x - from.x, now.y - from.y];
      if (Math.abs(x) > SWIPE && Math.abs(x) > Math.abs(y)) latest.current.move(x < 0 ? 1 : -1);
      else if (y > SWIPE * 1.5 || (from.isBeside && Math.hypot(x, y) < TREMBLE)) latest.current.close();
    };
    const double = (event: MouseEvent): void => {
      if (isPicture(event)) show(view.current.scale > 1 ? WHOLE : zoomed(WHOLE, STEP, middle(event)));
    };
    const ends = new AbortController();
    const { signal } = ends;
    element.addEventListener("wheel", wheel, { signal, passive: false });
    element.addEventListener("pointerdown", down, { signal });
    element.addEventListener("pointermove", move, { signal });
    element.addEventListener("pointerup", up, { signal });
    element.addEventListener("pointercancel", up, { signal });
    element.addEventListener("dblclick", double, { signal });
    return () => ends.abort();
  }, [key]);
  return (factor) => show(zoomed(view.current, factor, { x: 0, y: 0 }));
}
