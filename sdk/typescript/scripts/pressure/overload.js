/**
 * Busy users offer a multiple of the capacity, while quiet users send occasionally. The capacity is the rate of a second, saturated
 * cluster at the same time, because the machine's speed changes within seconds. That cluster has the same quiet users, because a
 * single send costs several times as much as one in a batch.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { senders } from "./clients.js";
import { after, closedLoop, now, openLoop, summarize } from "./load.js";

/** The reference is saturated with the better of these numbers of sends in flight. Sockets need more to fill their batches. */
const IN_FLIGHT = { rest: [32, 128], socket: [128, 512] };
/** A quiet user sends once a second, but at no more than this part of an equal share of the capacity. */
const QUIET_SHARE = 1 / 3;
/** Accepted sends are not counted during this part of the overload, in which the queues fill. */
const RAMP = 0.2;

export async function overload(settings, restrictNodes) {
  const { transport, seconds, times } = settings;
  const usersOf = (cluster, kind) => senders({ ...cluster, tenant: settings[`${kind}_tenant`] }, kind, settings[kind], transport);
  const inBoth = (kind) => Promise.all([settings, settings.reference].map((cluster) => usersOf(cluster, kind)));
  const [busy, saturating] = await inBoth("busy");
  const [quiet, quietAtReference] = await inBoth("quiet");
  restrictNodes();
  const [[few, many], rampSeconds] = [IN_FLIGHT[transport], RAMP * seconds];
  await Promise.all([busy, saturating].map((devices) => closedLoop(devices, few, 1)));
  const [ofFew, ofMany] = await Promise.all([closedLoop(busy, few, rampSeconds), closedLoop(saturating, many, rampSeconds)]);

  const completions = [];
  const reference = closedLoop(saturating, ofFew > ofMany ? few : many, rampSeconds + seconds, completions);
  await sleep(rampSeconds * 1000);
  const since = (time) => completions.length - 1 - completions.findLastIndex((ended) => ended < time);
  const capacity = () => Math.max(1, since(now() - rampSeconds * 1000) / rampSeconds);
  // A node divides its capacity equally between tenants, however many users each has.
  const equalShare = settings.quiet_tenant ? 1 / 2 : quiet.length / (busy.length + quiet.length);
  const quietRate = () => Math.min(quiet.length, QUIET_SHARE * equalShare * capacity());
  const counted = (device) => ({
    async send() {
      const outcome = await device.send();
      if (!outcome.error) completions.push(now());
      return outcome;
    },
  });
  const [began, isOver] = [now(), after(seconds)];
  const [ofBusy, ofQuiet] = await Promise.all([
    openLoop(busy, () => times * capacity(), isOver),
    openLoop(quiet, quietRate, isOver),
    openLoop(quietAtReference.map(counted), quietRate, isOver),
    reference,
  ]);
  const [from, to] = [began + rampSeconds * 1000, began + seconds * 1000];
  const perSecond = (moments) => (1000 * moments.filter((moment) => moment >= from && moment < to).length) / (to - from);
  return {
    capacity_per_s: perSecond(completions),
    offered_per_s: perSecond(ofBusy.map(({ due }) => due)),
    accepted_per_s: perSecond([...ofBusy, ...ofQuiet].filter(({ error }) => !error).map(({ ended }) => ended)),
    busy: summarize(ofBusy),
    quiet: summarize(ofQuiet),
  };
}
