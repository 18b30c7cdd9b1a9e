// Files that are dragged into the window belong to the open conversation.

import { useEffect, useRef, useState } from "preact/hooks";

function hasFiles(event: DragEvent): boolean {
  return event.dataTransfer?.types.includes("Files") === true;
}

/** Whether files are held above the window. `folders` are the names of those among what was dropped: browsers read none as a file. */
export function useDrop(take: (files: File[], folders: string[]) => void, isTarget: () => boolean): boolean {
  const [isOver, setOver] = useState(false);
  const latest = useRef(take);
  latest.current = take;
  useEffect(() => {
    const hear = (event: DragEvent): void => {
      if (!hasFiles(event) || !isTarget()) return;
      // Otherwise the browser would leave the page and open the file.
      event.preventDefault();
      // Whoever leaves the window goes nowhere.
      setOver(event.type === "dragover" || (event.type === "dragleave" && event.relatedTarget !== null));
      if (event.type !== "drop") return;
      const items = [...(event.dataTransfer as DataTransfer).items];
      const entries = items.map((item) => ({ entry: item.webkitGetAsEntry(), file: item.getAsFile() }));
      const isFolder = ({ entry }: (typeof entries)[number]): boolean => entry?.isDirectory === true;
      latest.current(
        entries.flatMap((dropped) => (isFolder(dropped) ? [] : (dropped.file ?? []))),
        entries.filter(isFolder).map(({ entry }) => entry?.name ?? ""),
      );
    };
    const kinds = ["dragover", "dragleave", "drop"] as const;
    for (const kind of kinds) addEventListener(kind, hear);
    return () => kinds.forEach((kind) => removeEventListener(kind, hear));
  }, []);
  return isOver;
}
