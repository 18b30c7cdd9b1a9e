// Exports a readable chat as a file.

import type { JSX } from "preact";
import type { Thread } from "messenger-sdk/chat";
import { api } from "../../state/api";
import { td } from "../../i18n/dialogs";
import { titleOf } from "../../state/store";
import { Dialog } from "../shared/dialog";
import { Choices } from "../shared/entries";
import { ExportForm } from "../shared/export";

const FORMATS = ["html", "jsonl"] as const;

export function ExportChat({ thread }: { thread: Thread }): JSX.Element {
  return (
    <Dialog title={td().exportChat}>
      <ExportForm
        subject={`thread.${thread.id}`}
        formats={FORMATS}
        create={(format) => api.post("/v1/threads/{thread_id}/exports", { path: { thread_id: thread.id }, body: { format } })}
        // The browser replaces characters that a file name cannot contain.
        fileName={(_, format) => `${titleOf(thread)}.${format}`}
      >
        {(format, choose) => (
          <>
            <p class="quiet">{td().exportChatHint}</p>
            <Choices label={td().exportFormat} value={format} options={FORMATS.map((it) => [it, td().exportFormats[it]] as const)} onChange={choose} />
          </>
        )}
      </ExportForm>
    </Dialog>
  );
}
