// Errors, sizes and durations of files as text.

import type { Ui } from "../shared/context.js";
import { wordsOf } from "../strings/words.js";

/** The sentence for what went wrong with a file, if it has one. */
export function fileSentence(ui: Ui, code: string | null): string | undefined {
  const words = wordsOf(ui.t);
  const errors: Record<string, string | undefined> = words.fileErrors;
  return errors[code ?? ""];
}

/** As `1.4 MB`. */
export function fileSize(bytes: number, locale: string): string {
  const units = ["byte", "kilobyte", "megabyte", "gigabyte"];
  const step = Math.min(3, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
  const value = bytes / 1000 ** step;
  return new Intl.NumberFormat(locale, {
    style: "unit",
    unit: units[step] as string,
    unitDisplay: step === 0 ? "long" : "short",
    maximumFractionDigits: value < 10 && step > 1 ? 1 : 0,
  }).format(value);
}

/** As `1:05`. */
export function clock(milliseconds: number): string {
  const seconds = Math.round(milliseconds / 1000);
  const two = (value: number): string => String(value).padStart(2, "0");
  const hours = Math.floor(seconds / 3600);
  const minutes = Math.floor(seconds / 60) % 60;
  return hours > 0 ? `${hours}:${two(minutes)}:${two(seconds % 60)}` : `${minutes}:${two(seconds % 60)}`;
}
