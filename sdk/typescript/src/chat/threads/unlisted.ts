// Requests the threads that the server has omitted from a list by id, to confirm that the user has left them. Loaded on demand.
//
// Invariant: `isUnlisted` is cleared only by a response about the thread, so the check continues after a failure or a restart.

import type { Engine } from "../engine.js";
import { isOver } from "../failure.js";
import { threadOf } from "./threads.js";

const CONCURRENT_MAX = 4;

/** Updates each unlisted thread, or marks it as left. Throws if any of them must be requested again. */
export async function checkUnlisted(engine: Engine): Promise<void> {
  const queue = [...engine.threads.values()].filter(({ isUnlisted }) => isUnlisted).map(({ id }) => id);
  const failures: unknown[] = [];
  const work = async (): Promise<void> => {
    for (let id = queue.pop(); id !== undefined; id = queue.pop()) {
      // The next connection resumes the check.
      if (engine.isClosed || engine.connection !== "online") return;
      await check(engine, id).catch((error: unknown) => failures.push(error));
    }
  };
  await Promise.all(Array.from({ length: CONCURRENT_MAX }, work));
  if (failures.length > 0) throw failures[0];
}

async function check(engine: Engine, id: string): Promise<void> {
  const { seq, doubts } = engine.thread(id);
  const wire = await engine.api.get("/v1/threads/{thread_id}", { path: { thread_id: id } }).catch((error: unknown) => {
    if (!isOver(error)) throw error;
  });
  const thread = engine.thread(id);
  // A frame may have added the user again, or changed their settings, since the server wrote the response.
  if (thread.seq !== seq || thread.doubts !== doubts) throw new Error("the conversation changed during the request");
  const members = thread.members.filter((member) => member.id !== engine.user);
  await engine.commit({ ...(wire ? threadOf(wire, thread) : { ...thread, members, left: true }), isUnlisted: false });
}
