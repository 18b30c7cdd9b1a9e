// Fetches the messages that a `gap` frame omitted. Loaded on demand.

import type { GapFrame } from "../../index.js";
import { GapReader } from "../../realtime/gap.js";
import type { Engine } from "../engine.js";
import { isOver } from "../failure.js";
import { withDoubt } from "../threads/counts.js";
import { streamed } from "./holes.js";

export async function readGap(engine: Engine, frame: GapFrame): Promise<void> {
  const id = frame.thread_id;
  const gaps = (engine.core.gaps ??= new GapReader(engine.api));
  engine.cache.reset();
  try {
    if (!engine.threads.has(id)) await engine.meet(id);
    if (await engine.skips(id)) return await engine.lists.doubt(id);
    await engine.pin(id);
    // If no stored message can be outdated, a readable history is fetched only as far as it is displayed.
    if (engine.isReadable(id) && !engine.held.has(id)) {
      engine.set({ ...engine.thread(id), holes: [...engine.thread(id).holes, { after: "", before: frame.before_id }] });
      engine.push({ t: "imported", thread: id });
    } else {
      for await (const messages of gaps.pages(frame)) {
        await engine.lost.found(messages);
        await engine.took(await engine.contents.takeMessages(messages));
      }
    }
  } catch (error) {
    if (isOver(error)) return;
    throw error;
  }
  const thread = engine.threads.get(frame.thread_id);
  if (thread !== undefined) engine.set(withDoubt({ ...thread, holes: streamed(thread.holes, frame.before_id) }));
  await engine.save();
}
