// How pictures of a message stand beside each other. Pure.

/** Rem that a single picture may take. */
const WIDEST = 20;
const TALLEST = 22;
/** Pixels of a rem, for pictures that are smaller than their place. */
const REM = 16;
const SMALLEST = 8;
/** Beside words, which need some room. */
const SMALLEST_WITH_TEXT = 14;

export interface Size {
  width: number | null;
  height: number | null;
}

/** Width in rem, and width by height, of a picture that stands alone. Very long ones are cut at the edges. */
export function single({ width, height }: Size, hasText = false): { rem: number; ratio: number } {
  if (width === null || height === null || !(width > 0) || !(height > 0)) return { rem: WIDEST, ratio: 4 / 3 };
  const least = hasText ? SMALLEST_WITH_TEXT : SMALLEST;
  const ratio = Math.min(2.5, Math.max(hasText ? least / TALLEST : 0.5, width / height));
  return { rem: Math.max(least, Math.min(WIDEST, TALLEST * ratio, width / REM)), ratio };
}

/** How many of six columns each of several pictures takes: rows of three, and one or two rows of two where they don't fill all. */
export function columns(count: number): number[] {
  if (count === 1) return [6];
  if (count === 3) return [6, 3, 3];
  const halves = { 0: 0, 1: 4, 2: 2 }[count % 3] as number;
  return Array.from({ length: count }, (_, index) => (index < halves ? 3 : 2));
}
