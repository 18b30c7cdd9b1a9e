// Back to the text that is being written, when what had the focus is gone.

import { focusField } from "../conversation/field";

export function focusWriting(): void {
  requestAnimationFrame(() => focusField());
}
