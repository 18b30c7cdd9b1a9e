// A list of any length of which only the visible part is in the page. Rows have the heights they have; what is seen stays where it is
// when rows come before it, and the end stays in view for whoever looks at it.

import { useImperativeHandle, useLayoutEffect, useRef, useState, type ReactElement, type ReactNode } from "react";

interface Row {
  key: string;
}

export interface VirtualHandle {
  toEnd(): void;
  /** Brings a row into view; whether it is there. */
  toRow(key: string): boolean;
}

/** A row that stays in place, and how many pixels above the upper edge it begins. */
export interface Anchor {
  key: string;
  above: number;
}

/** Places a row near the top, below the end of the previous one. */
export const nearTop = ({ key }: Row): Anchor => ({ key, above: -120 });

interface Props<T extends Row> {
  rows: readonly T[];
  /** The height of a row that was not drawn yet. */
  estimate(row: T): number;
  render(row: T, index: number): ReactNode;
  /** The beginning of what is there comes near. */
  onStart?(): void;
  /** Whether the end is in view. */
  onEnd?(isAtEnd: boolean): void;
  /** The last row in view. */
  onSeen?(row: T): void;
  /** Returns where to begin, if not at the end. It is called when the first rows arrive. */
  startAt?(): Anchor | undefined;
  /** Reports the topmost visible row, or `undefined` at the end. */
  onPosition?(row: T | undefined, above: number): void;
  /** `toEnd` was called before there were any rows. */
  onSkip?(): void;
  /** Rows that are added now are a backlog. The list follows them only while the first of them stays in view. */
  isBacklog?: boolean;
  handle: { current: VirtualHandle | null };
  label: string;
  header?: ReactNode;
}

/** Pixels that are drawn beyond both edges. */
const OVERSCAN = 600;
/** This near to the end is at the end. */
const AT_END = 24;

interface Geometry {
  /** Measured heights, by key. */
  heights: Map<string, number>;
  /** Where each row begins; one more for the end. */
  offsets: Float64Array;
}

/** Where the rows of a range are once others came before them or went. */
function moved<T extends Row>(before: readonly T[], after: readonly T[], [from, to]: readonly [number, number]): readonly [number, number] {
  const first = before[from];
  if (first === undefined || after[from]?.key === first.key) return [from, to];
  const index = after.findIndex((row) => row.key === first.key);
  return index === -1 ? [from, to] : [index, index + to - from];
}

export function VirtualList<T extends Row>({
  rows,
  estimate,
  render,
  onStart,
  onEnd,
  onSeen,
  startAt,
  onPosition,
  onSkip,
  isBacklog = false,
  handle,
  label,
  header,
}: Props<T>): ReactElement {
  const scroller = useRef<HTMLDivElement>(null);
  const list = useRef<HTMLOListElement>(null);
  const top = useRef<HTMLDivElement>(null);
  const geometry = useRef<Geometry>({ heights: new Map(), offsets: new Float64Array(1) });
  const drawn = useRef<{ rows: readonly T[]; width: number; height: number }>({ rows: [], width: 0, height: 0 });
  const anchor = useRef<"end" | Anchor>("end");
  const wasBacklog = useRef(false);
  /** The key of the last row before the backlog. */
  const beforeBacklog = useRef<string>(undefined);
  const isAtEnd = useRef<boolean | null>(null);
  /** How the scroller stood when `anchor` was last true. */
  const stood = useRef({ scrollTop: 0, scrollHeight: 0 });
  /** Which rows are in the page. */
  const inPage = useRef<{ rows: readonly T[]; range: readonly [number, number] }>({ rows: [], range: [0, 0] });
  const [, draw] = useState(0);
  if (inPage.current.rows.length === 0) inPage.current = { rows, range: [Math.max(0, rows.length - 30), rows.length] };
  if (inPage.current.rows !== rows) inPage.current = { rows, range: moved(inPage.current.rows, rows, inPage.current.range) };
  const { range } = inPage.current;

  const indexAt = (offset: number): number => {
    const { offsets } = geometry.current;
    let from = 0;
    let to = drawn.current.rows.length;
    while (from < to) {
      const middle = (from + to + 1) >>> 1;
      if ((offsets[middle] as number) <= offset) from = middle;
      else to = middle - 1;
    }
    return from;
  };

  const lay = (from: number): void => {
    const { heights } = geometry.current;
    let { offsets } = geometry.current;
    if (offsets.length !== rows.length + 1) {
      const next = new Float64Array(rows.length + 1);
      next.set(offsets.subarray(0, Math.min(from + 1, next.length)));
      geometry.current.offsets = offsets = next;
    }
    for (let index = from; index < rows.length; index++) {
      const row = rows[index] as T;
      offsets[index + 1] = (offsets[index] as number) + (heights.get(row.key) ?? estimate(row));
    }
  };

  /** Rows that should be drawn for what is in view. */
  const wanted = (beyond: number): readonly [number, number] => {
    const element = scroller.current as HTMLDivElement;
    const start = element.scrollTop - (top.current?.offsetTop ?? 0);
    return [indexAt(Math.max(0, start - beyond)), Math.min(drawn.current.rows.length, indexAt(start + element.clientHeight + beyond) + 1)];
  };

  /** Draws others once half of what was drawn beyond an edge is used up. */
  const follow = (): boolean => {
    const [from, to] = wanted(OVERSCAN / 2);
    const { range } = inPage.current;
    if (from >= range[0] && to <= range[1] && range[1] <= drawn.current.rows.length) return false;
    inPage.current.range = wanted(OVERSCAN);
    draw((count) => count + 1);
    return true;
  };

  const stand = (): void => {
    const { scrollTop, scrollHeight } = scroller.current as HTMLDivElement;
    stood.current = { scrollTop, scrollHeight };
  };

  /** Takes what is in view as what has to stay there; whether that is the end. */
  const hold = (): boolean => {
    const element = scroller.current as HTMLDivElement;
    const { scrollTop, scrollHeight } = element;
    const start = scrollTop - (top.current?.offsetTop ?? 0);
    const atEnd = scrollHeight - scrollTop - element.clientHeight <= AT_END;
    const index = indexAt(Math.max(0, start));
    const row = drawn.current.rows[index];
    const above = start - (geometry.current.offsets[index] as number);
    anchor.current = atEnd || row === undefined ? "end" : { key: row.key, above };
    if (row) onPosition?.(atEnd ? undefined : row, above);
    stand();
    return atEnd;
  };

  const look = (): void => {
    const element = scroller.current as HTMLDivElement;
    const shown = drawn.current.rows;
    const atEnd = hold();
    const start = element.scrollTop - (top.current?.offsetTop ?? 0);
    if (isAtEnd.current !== atEnd) onEnd?.((isAtEnd.current = atEnd));
    if (element.scrollTop < OVERSCAN * 2) onStart?.();
    const last = shown[Math.min(shown.length - 1, indexAt(start + element.clientHeight - 8))];
    if (last !== undefined) onSeen?.(last);
  };

  const scrolled = (): void => {
    // The browser can deliver a scroll event after the list was unmounted.
    if (!scroller.current?.clientWidth) return;
    // The event for a position that the list set arrives a frame later. A row that grew meanwhile must not release the anchor.
    if (scroller.current.scrollTop === stood.current.scrollTop) return;
    look();
    follow();
  };

  // Whoever scrolled since is not taken back: the browser tells of it only with the next frame.
  const before = scroller.current;
  if (before !== null && before.scrollHeight === stood.current.scrollHeight && before.scrollTop !== stood.current.scrollTop) hold();

  useLayoutEffect(() => {
    const element = scroller.current as HTMLDivElement;
    const { heights, offsets } = geometry.current;
    const width = element.clientWidth;
    // A hidden list has no geometry, and would appear to be at its start and load the whole history.
    if (width === 0) return void (drawn.current.width = 0);
    if (drawn.current.width !== width) heights.clear();
    const isNew = drawn.current.rows !== rows || drawn.current.width !== width;
    const last = drawn.current.rows.at(-1);
    if (!last) anchor.current = startAt?.() ?? "end";
    // The last rows of a backlog can arrive in the render that ends it.
    beforeBacklog.current =
      anchor.current === "end" && (isBacklog || wasBacklog.current) ? (beforeBacklog.current ?? last?.key) : undefined;
    wasBacklog.current = isBacklog;
    drawn.current = { rows, width, height: element.clientHeight };
    // Heights as they are now.
    let changed = isNew ? 0 : Infinity;
    const items = (list.current as HTMLOListElement).children;
    for (let index = 0; index < items.length; index++) {
      const row = rows[range[0] + index];
      const height = (items[index] as HTMLElement).getBoundingClientRect().height;
      if (row === undefined || height === 0 || heights.get(row.key) === height) continue;
      heights.set(row.key, height);
      changed = Math.min(changed, range[0] + index);
    }
    if (changed < Infinity || offsets.length !== rows.length + 1) lay(changed === Infinity ? 0 : changed);
    place();
    stand();
    if (!follow()) look();
  });

  /** Puts the drawn rows where they belong, and what was seen where it was. */
  const place = (): void => {
    const element = scroller.current as HTMLDivElement;
    const { offsets } = geometry.current;
    const ordered = list.current as HTMLOListElement;
    const total = offsets[rows.length] as number;
    const before = offsets[Math.min(range[0], rows.length)] as number;
    const after = total - (offsets[Math.min(range[1], rows.length)] as number);
    ordered.style.paddingTop = `${before}px`;
    ordered.style.paddingBottom = `${after}px`;
    const next = beforeBacklog.current && rows.findLastIndex(({ key }) => key === beforeBacklog.current) + 1;
    if (next && total - (offsets[next] as number) > element.clientHeight) {
      anchor.current = nearTop(rows[next] as T);
      beforeBacklog.current = undefined;
    }
    const held = anchor.current;
    if (held === "end") {
      element.scrollTop = element.scrollHeight;
      return;
    }
    const index = rows.findIndex((row) => row.key === held.key);
    if (index === -1) return;
    const wantedTop = (offsets[index] as number) + held.above + (top.current?.offsetTop ?? 0);
    if (Math.abs(element.scrollTop - wantedTop) >= 1) element.scrollTop = wantedTop;
  };

  // Pictures, fonts and the window's size change heights at any time.
  useLayoutEffect(() => {
    const [element, ordered] = [scroller.current as HTMLDivElement, list.current as HTMLOListElement];
    const observer = new ResizeObserver(() => {
      const { offsets } = geometry.current;
      const isAsLaid = Math.abs(ordered.getBoundingClientRect().height - (offsets[offsets.length - 1] as number)) < 1;
      const { width, height } = drawn.current;
      if (!isAsLaid || element.clientWidth !== width || element.clientHeight !== height) draw((count) => count + 1);
    });
    observer.observe(element);
    observer.observe(ordered);
    return () => observer.disconnect();
  }, []);

  useImperativeHandle(handle, () => ({
    toEnd() {
      if (rows.length === 0) onSkip?.();
      anchor.current = "end";
      beforeBacklog.current = undefined;
      stand();
      draw((count) => count + 1);
    },
    toRow(key) {
      if (!drawn.current.rows.some((row) => row.key === key)) return false;
      anchor.current = { key, above: -(scroller.current as HTMLDivElement).clientHeight / 3 };
      stand();
      draw((count) => count + 1);
      return true;
    },
  }));

  return (
    <div ref={scroller} className="scroller" tabIndex={0} onScroll={scrolled}>
      {header}
      <div ref={top} />
      <ol ref={list} aria-label={label}>
        {rows.slice(range[0], range[1]).map((row, index) => (
          <li key={row.key}>{render(row, range[0] + index)}</li>
        ))}
      </ol>
    </div>
  );
}
