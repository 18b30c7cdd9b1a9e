// The page's dialogs, menu and notice. The chat components use the same ones.

import { createOverlays } from "messenger-react";

export const overlays = createOverlays();
