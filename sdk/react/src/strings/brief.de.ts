// The German strings that summarize a message. They are separate so that a service worker can use them.

import type { Brief } from "./brief.en.js";

export const n = (count: number, one: string, many: string): string => (count === 1 ? one : many.replace("#", count.toLocaleString("de")));

export const brief: Brief = {
  newGroup: "Neue Gruppe",
  photos: (count) => n(count, "Foto", "# Fotos"),
  files: (count) => n(count, "Datei", "# Dateien"),
  video: "Video",
  voiceMessage: "Sprachnachricht",
};
