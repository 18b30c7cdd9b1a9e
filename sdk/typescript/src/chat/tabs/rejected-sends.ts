// Keeps the text of a `send` that was repeated from the journal and rejected, because its composer no longer exists. Loaded on demand.
//
// Invariant: an entry leaves the journal only after its text is stored in a draft, or if its thread does not exist.

import { failureOf } from "../failure.js";
import { draftOf } from "../model.js";
import type { Args, Handlers } from "./calls.js";
import type { journalOf } from "./journal.js";

async function appendToDraft(handlers: Handlers, { thread, text, extras }: Args<"send">): Promise<void> {
  const known = (await handlers.snapshot({})).threads.find(({ id }) => id === thread);
  if (known === undefined) return;
  const root = extras?.rootId;
  const draft = draftOf(known, root);
  // The draft still has the text if the application leaves it to `send` to clear it.
  const hasText = `\n${draft}\n`.includes(`\n${text}\n`);
  await handlers.draft({ thread, root, text: hasText ? draft : [draft, text].filter(Boolean).join("\n") });
}

/** `rejected` has the errors by entry id. `running` returns the engine's handlers until it stops. */
export async function keepTexts(
  journal: ReturnType<typeof journalOf>,
  rejected: ReadonlyMap<string, unknown>,
  running: () => Handlers | undefined,
): Promise<void> {
  for (const id of [...rejected.keys()].sort()) {
    const handlers = running();
    // A tab that is still open repeats its call, which removes the entry, and handles the rejection itself.
    const args = journal.entries().find(([other]) => other === id)?.[2] as Args<"send"> | undefined;
    if (!handlers || !args) continue;
    if (failureOf(rejected.get(id)).code === "keys_damaged") {
      // An engine that has the keys sends it. The draft may be that of another message by then.
      journal.add(id, "send", { ...args, keepDraft: true });
    } else {
      await appendToDraft(handlers, args);
      journal.remove(id);
    }
  }
}
