// Where files come from: the device's pictures, its camera, or all of its files.

import { words } from "../../i18n/files";
import { openDialog, openMenu } from "../shared/dialog";
import { pickFiles } from "../shared/pick-files";
import { Camera } from "./camera";
import { choose } from "./chosen";
import { focusWriting } from "./writing";

function pick(thread: string, accept: string, isOriginal = false, capture?: string): void {
  pickFiles({ accept, multiple: capture === undefined, capture }, (files) => {
    choose(thread, files, isOriginal);
    focusWriting();
  });
}

export function openAttachMenu(event: MouseEvent, thread: string): void {
  const camera = (): void => {
    // Phones have an app for it, which does it better.
    if (matchMedia("(pointer: coarse)").matches) pick(thread, "image/*", false, "environment");
    else openDialog(<Camera onPhoto={(photo) => choose(thread, [photo])} />);
  };
  openMenu(event, [
    { icon: "photo", label: words().photoOrVideo, run: () => pick(thread, "image/*,video/*") },
    { icon: "camera", label: words().camera, run: camera },
    { icon: "file", label: words().file, run: () => pick(thread, "", true) },
  ]);
}
