import { expect, test } from "vitest";
import { behind, between, END, fetched, streamed, UNKNOWN, type Hole } from "./holes.js";

/** A device and a thread of messages 001 to 060: whatever way they come, each is here or in a hole, and all come in the end. */
test("no message is lost between stream and pages", () => {
  let seed = 11;
  const next = (n: number): number => (seed = (seed * 48271) % 2147483647) % n;
  const all = Array.from({ length: 60 }, (_, index) => String(index + 1).padStart(3, "0"));
  for (let round = 0; round < 500; round++) {
    const here = new Set<string>();
    let holes: Hole[] = [...UNKNOWN];
    let sent = 1 + next(40);
    // The stream begins where the device left off; what was before came to a store that may be gone.
    let stream = next(2) === 0 ? 0 : next(sent);
    const check = (): void => {
      const newest = [...here].sort().at(-1) ?? "";
      const isInHole = (id: string): boolean => holes.some((hole) => hole.after < id && id < hole.before);
      const lost = all.slice(0, sent).find((id) => !here.has(id) && !isInHole(id) && id < newest);
      if (lost !== undefined) expect.fail(`${lost} of ${sent} is lost: ${JSON.stringify(holes)}`);
    };
    const page = (): void => {
      const hole = between(holes, "", END);
      if (hole === undefined) return;
      const older = all.slice(0, sent).filter((id) => id < hole.before);
      const got = older.slice(-7);
      got.forEach((id) => here.add(id));
      holes = fetched(holes, hole.before, got.length === older.length ? null : (got[0] as string));
    };
    for (let step = 0; step < 80; step++) {
      const what = next(4);
      if (what === 0 && sent < 60) sent++;
      if (what === 1 && stream < sent) {
        const id = all[stream++] as string;
        here.add(id);
        holes = streamed(holes, id);
      }
      if (what === 2) page();
      if (what === 3) {
        const newest = [...here].sort().at(-1) ?? "";
        if (newest < (all[sent - 1] as string)) holes = behind(holes, newest);
        page();
      }
      check();
    }
    while (stream < sent) {
      const id = all[stream++] as string;
      here.add(id);
      holes = streamed(holes, id);
    }
    while (holes.length > 0) page();
    expect(here.size).toBe(sent);
  }
});
