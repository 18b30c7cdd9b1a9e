// Quiet lines between messages: what happened to a group, and the date.

import { membershipChunk } from "../chunks.js";
import { useUi } from "../shared/context.js";
import { useLazy } from "../shared/lazy.js";
import { replaceable } from "../shared/parts.js";

export const DateSeparator = /* @__PURE__ */ replaceable("DateSeparator", function DateSeparator({ at }) {
  const { day } = useUi();
  return (
    <h3 className="day">
      <span>{day(at)}</span>
    </h3>
  );
});

export const NoteRow = /* @__PURE__ */ replaceable("Note", function NoteRow({ note, isChannel }) {
  const ui = useUi();
  const { when } = ui;
  const membership = useLazy(membershipChunk);
  // The space keeps the height of the row until its text is loaded.
  return (
    <p className="note" title={when(note.at)}>
      {membership?.describeNote(ui, note, isChannel) ?? (membership === null ? ui.t.warningNotLoaded : "\u00a0")}
    </p>
  );
});
