// What remains of deleted messages: the ids of those that the user deleted for themselves, and the roots of deleted encrypted replies.
//
// Owns: their ids, and the previews that replace them.
// Must not know: how a store keeps a message.

import type { KeptMessage } from "../../index.js";
import type { Notes } from "../../messages/marked.js";
import type { Engine } from "../engine.js";

const HIDDEN = "hidden_messages";
const ROOTS = "deleted_replies";
/** Beyond this, the oldest deleted replies are displayed as deleted messages of the conversation. */
const ROOTS_MAX = 5000;
/** Messages that are searched for one to display in the conversation list. */
const PREVIEW_DEPTH = 150;

export class HiddenMessages {
  #ids = new Set<string>();
  #roots = new Map<string, string>();
  readonly notes: Notes = {
    isSparse: true,
    get: (id) => this.#roots.get(id),
    set: (ids, root) => {
      for (const id of ids) this.#roots.set(id, root);
      return this.engine.database.setValue(ROOTS, [...this.#roots].slice(-ROOTS_MAX));
    },
  };

  constructor(private readonly engine: Engine) {}

  async load(): Promise<void> {
    this.#ids = new Set(await this.engine.database.value<string[]>(HIDDEN));
    this.#roots = new Map(await this.engine.database.value<[string, string][]>(ROOTS));
  }

  has({ id, threadId, seq }: Pick<KeptMessage, "id" | "threadId" | "seq">): boolean {
    return this.#ids.has(id) || seq <= (this.engine.threads.get(threadId)?.cleared || -1);
  }

  async add(ids: readonly string[]): Promise<void> {
    for (const id of ids) this.#ids.add(id);
    await this.engine.database.setValue(HIDDEN, [...this.#ids]);
  }

  /** If a thread's last message is hidden or a reply, previews the latest visible message of the conversation itself. */
  async replacePreview(thread: string): Promise<void> {
    const { engine } = this;
    const { last } = engine.thread(thread);
    if (last === null || (!this.has({ ...last, threadId: thread }) && last.rootId === undefined)) return;
    const visible = (await engine.contents.history(thread, PREVIEW_DEPTH)).filter((kept) => !this.has(kept));
    const kept = visible.findLast(({ rootId }) => rootId === undefined) ?? visible.at(-1);
    if (engine.thread(thread).last?.id !== last.id) return;
    const reply = last.rootId !== undefined && { lastReply: last.id };
    engine.set({ ...engine.thread(thread), ...reply, last: kept === undefined ? null : engine.shown(kept) });
  }

  /** Whether the settings of a thread report deletions that this device has not applied. */
  isErasureDue(): boolean {
    return [...this.engine.threads.values()].some(
      ({ left, erased = 0, deletedForMe = 0, cleared = 0, erasedSeq = 0 }) => cleared > erasedSeq || (!left && erased < deletedForMe),
    );
  }
}
