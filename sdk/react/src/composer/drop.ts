// Accepts files that are dropped on a composer's conversation, or anywhere if the chat is the whole page.

import { useEffect, useRef, useState } from "react";
import { activePane, type Pane } from "../conversation/pane.js";
import { useUi } from "../shared/context.js";

function hasFiles(event: DragEvent): boolean {
  return event.dataTransfer?.types.includes("Files") === true;
}

/** Whether files are held over the target. `folders` are the names of those among what was dropped: browsers read none as a file. */
export function useDrop(pane: Pane, take: (files: File[], folders: string[]) => void): boolean {
  const { chat, fullPage } = useUi();
  const [isOver, setOver] = useState(false);
  const latest = useRef(take);
  latest.current = take;
  useEffect(() => {
    const area = fullPage ? document.documentElement : pane.field?.closest<HTMLElement>(".conversation, .replies, .messenger-box");
    const hear = (event: DragEvent): void => {
      if (!hasFiles(event) || (fullPage && activePane(chat) !== pane)) return;
      // Otherwise the browser would leave the page and open the file.
      event.preventDefault();
      setOver(event.type === "dragover" || (event.type === "dragleave" && area?.contains(event.relatedTarget as Node | null) === true));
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
    for (const kind of kinds) area?.addEventListener(kind, hear);
    return () => kinds.forEach((kind) => area?.removeEventListener(kind, hear));
  }, [pane, fullPage]);
  return isOver;
}
