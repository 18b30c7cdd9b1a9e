// Loudness of a recording. Pure.

export interface Level {
  /** Milliseconds from the beginning. */
  at: number;
  /** 0 to 255. */
  level: number;
}

/** What is quieter counts as silence, in decibels below the loudest that there can be. */
const FLOOR = 50;

/** As ears hear it: in decibels. */
export function levelOf(samples: Float32Array): number {
  let sum = 0;
  for (const sample of samples) sum += sample * sample;
  const decibels = 10 * Math.log10(sum / Math.max(1, samples.length) + 1e-12);
  return Math.round(255 * Math.min(1, Math.max(0, 1 + (decibels + 6) / FLOOR)));
}

/** The loudest of each part. Where a browser measured too seldom, as in a hidden tab, the part before stands for it. */
export function levelsOf(levels: readonly Level[], length: number, parts: number): number[] {
  const loudest: (number | undefined)[] = Array.from({ length: parts }, () => undefined);
  for (const { at, level } of levels) {
    const part = Math.min(parts - 1, Math.max(0, Math.floor((at / Math.max(1, length)) * parts)));
    loudest[part] = Math.max(loudest[part] ?? 0, level);
  }
  let before = 0;
  return loudest.map((level) => (before = level ?? before));
}
