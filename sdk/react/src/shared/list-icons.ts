// The icons of the web client's first screen, which the components need only in on-demand modules. Pass one to `Icon` in place of a name.

export const listIcons = {
  filter: "M4 7h16M7 12h10M10 17h4",
  search: "M11 4a7 7 0 1 0 0 14 7 7 0 0 0 0-14zM16 16l4.5 4.5",
  compose: "M12 5H6a2 2 0 0 0-2 2v11a2 2 0 0 0 2 2h11a2 2 0 0 0 2-2v-6M17.5 3.9a1.8 1.8 0 0 1 2.6 2.6L12.5 14 9 15l1-3.5z",
  archive: "M3.5 5h17v4h-17zM5 9v10.5h14V9M10 13h4",
  person: "M12 4a4 4 0 1 0 0 8 4 4 0 0 0 0-8zM4.5 20a7.5 7.5 0 0 1 15 0",
} as const;
