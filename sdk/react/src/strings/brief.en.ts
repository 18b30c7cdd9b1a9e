// The English strings that summarize a message. They are separate so that a service worker can use them.

export const n = (count: number, one: string, many: string): string => (count === 1 ? one : many.replace("#", count.toLocaleString("en")));

export const brief = {
  newGroup: "New group",
  photos: (count: number) => n(count, "Photo", "# photos"),
  files: (count: number) => n(count, "File", "# files"),
  video: "Video",
  voiceMessage: "Voice message",
};

export type Brief = typeof brief;
