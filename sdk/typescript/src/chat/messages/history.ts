// Pages of a thread's history, from the device and from the cluster.

import type { KeptMessage, MessagePage } from "../../index.js";
import type { Engine } from "../engine.js";
import { isOver } from "../failure.js";
import type { Message } from "../model.js";
import { PAGE } from "../storage/database.js";
import { behind, between, END, fetched } from "./holes.js";
import { takeFetched } from "./fetched.js";
import { discardDeletions, restores } from "../history/restored.js";

const REST_PAGE = 100;
/** This many messages fill a screen, so they are returned without waiting for the cluster. */
const ENOUGH = 40;

/** A page of a thread without holes, from this device and, for what it lacks, from the cluster. */
export async function historyOf(
  engine: Engine,
  id: string,
  before: string | null,
  downTo?: string,
): Promise<{ messages: Message[]; more: boolean }> {
  await engine.requireThread(id);
  const high = before ?? END;
  for (let tries = 0; ; tries++) {
    const kept = await local(engine, id, high, downTo);
    const newest = kept.at(-1)?.id ?? "";
    const known = engine.thread(id);
    // The thread has messages that are newer than the stored ones.
    if (tries === 0 && high === END && newest < known.newest) engine.set({ ...known, holes: behind(known.holes, newest) });
    const low = kept.length < PAGE && downTo === undefined ? "" : (downTo ?? kept[0]?.id ?? "");
    const hole = between(engine.thread(id).holes, low, high);
    const whole = hole === undefined ? kept : kept.filter((message) => message.id >= hole.before);
    const isEnough = hole === undefined || (downTo === undefined && whole.length >= ENOUGH) || tries > 100;
    let canFill = true;
    if (!isEnough && (engine.connection !== "offline" || kept.length === 0)) {
      try {
        await fill(engine, id, hole.before);
        continue;
      } catch (error) {
        // The stored messages are returned instead, if there are any.
        if (kept.length === 0) throw error;
        canFill = !isOver(error);
      }
    }
    const { cleared = 0 } = engine.thread(id);
    const isVisible = ({ seq }: KeptMessage): boolean => !cleared || seq > cleared;
    const shown = (isEnough ? whole : kept).filter(isVisible);
    const first = shown[0]?.id;
    const older = first === undefined ? [] : await engine.contents.history(id, 1, first);
    const more = older.some(isVisible) || (canFill && between(engine.thread(id).holes, "", first ?? high) !== undefined);
    await engine.groups.prepare(shown);
    const messages = shown.map((kept) => engine.shown(kept));
    // A message whose response was lost can be both committed and queued.
    const waiting = before === null ? engine.toSend(id).filter(({ key }) => !messages.some((other) => other.key === key)) : [];
    return { messages: [...messages, ...waiting], more };
  }
}

async function local(engine: Engine, id: string, high: string, downTo: string | undefined): Promise<KeptMessage[]> {
  if (downTo === undefined) return engine.contents.history(id, PAGE, high === END ? undefined : high);
  let kept: KeptMessage[] = [];
  for (let count = PAGE; ; count = 1000) {
    const page: KeptMessage[] = await engine.contents.history(id, count, kept[0]?.id ?? (high === END ? undefined : high));
    kept = [...page, ...kept];
    if (page.length < count || (kept[0]?.id ?? "") <= downTo) return kept;
  }
}

async function fill(engine: Engine, id: string, before: string): Promise<void> {
  const { resumeId } = engine.revisions;
  const { generation } = engine.lost;
  const restored = restores.get(engine);
  let cursor: string | null = null;
  for (;;) {
    const query: { page_size: number; before?: string; cursor?: string } = {
      page_size: REST_PAGE,
      ...(cursor === null ? (before === END ? {} : { before }) : { cursor }),
    };
    const page: MessagePage = await engine.api.get("/v1/threads/{thread_id}/messages", { path: { thread_id: id }, query });
    cursor = page.next_cursor;
    const lowest = page.messages.at(-1)?.id ?? null;
    // A page may be empty and still have a next one.
    if (lowest === null && cursor !== null) continue;
    await takeFetched(engine, id, page.messages);
    if (restored !== restores.get(engine)) return discardDeletions(engine, id, "", before);
    // The page may predate the changes that the new resume id stands for, so the hole remains.
    if ((resumeId && resumeId !== engine.revisions.resumeId) || generation !== engine.lost.generation) return;
    const thread = engine.thread(id);
    engine.set({ ...thread, holes: fetched(thread.holes, before, cursor === null ? null : lowest) });
    return engine.save();
  }
}
