/** Busy users offer a multiple of the capacity, while quiet users send occasionally. */
import { senders } from "./clients.js";
import { after, closedLoop, now, openLoop, summarize } from "./load.js";

/** Capacity is the best rate with these numbers of sends in flight. Sockets need more to fill their batches. */
const IN_FLIGHT = { rest: [32, 128], socket: [128, 512] };
/** A quiet user sends once a second, but at no more than this part of an equal share of the capacity. */
const QUIET_SHARE = 1 / 3;
/** Accepted sends are not counted during this part of the overload, in which the queues fill. */
const RAMP = 0.2;

export async function overload(settings, restrictNodes) {
  const { transport, seconds, times } = settings;
  const busy = await senders(settings, "busy", settings.busy, transport);
  const quiet = await senders(settings, "quiet", settings.quiet, transport);
  restrictNodes();
  await closedLoop(busy, IN_FLIGHT[transport][0], 1);
  let capacity = 0;
  for (const inFlight of IN_FLIGHT[transport]) capacity = Math.max(capacity, await closedLoop(busy, inFlight, seconds / 5));

  const quietRate = quiet.length * Math.min(1, (QUIET_SHARE * capacity) / (busy.length + quiet.length));
  const [began, isOver] = [now(), after(seconds)];
  const [ofBusy, ofQuiet] = await Promise.all([openLoop(busy, times * capacity, isOver), openLoop(quiet, quietRate, isOver)]);
  const [from, to] = [began + RAMP * seconds * 1000, began + seconds * 1000];
  const accepted = [...ofBusy, ...ofQuiet].filter(({ error, ended }) => !error && ended >= from && ended < to);
  return {
    capacity_per_s: capacity,
    offered_per_s: ofBusy.length / seconds,
    accepted_per_s: (1000 * accepted.length) / (to - from),
    busy: summarize(ofBusy),
    quiet: summarize(ofQuiet),
  };
}
