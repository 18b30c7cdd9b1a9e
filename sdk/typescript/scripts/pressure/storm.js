/** Devices that have missed nothing reconnect at the same moment, while bystanders send. */
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { Worker } from "node:worker_threads";
import { Device, releasedSdk, tokenFor } from "./clients.js";
import { inParallel, now, secondsUntil, summarize } from "./load.js";

/** The time for the nodes to store the acknowledgements and the presence of the first connections. */
const SETTLE_MS = 5000;
const GIVE_UP_SECONDS = 120;

/** Connects with the SDK, which retries by itself. Resolves with the connection when it has caught up. */
function catchUp({ Live, tokensOf }, { servers, token }, counts) {
  return new Promise((resolve, reject) => {
    const live = new Live({
      servers,
      tokens: tokensOf(() => token),
      onFrame: ({ t }) => {
        if (t === "msg") counts.replayed += 1;
        if (t === "caught_up") resolve(live);
      },
      onState: ({ state, detail }) => {
        if (state === "offline") counts.retries += 1;
        if (state === "ended") reject(new Error(`a device stopped reconnecting: ${detail}`));
      },
    });
  });
}

/** Creates the groups, and returns devices that have acknowledged everything in them and are offline. */
async function setUp(sdk, settings) {
  const users = Array.from({ length: settings.users }, (_, number) => `member-${number}`);
  const owner = new Device(settings, "owner", 0);
  await inParallel(settings.threads, () => owner.createThread(users), 8);
  return inParallel(settings.devices, async (number) => {
    const servers = settings.servers.map((_, at, all) => all[(number + at) % all.length]);
    const device = { servers, token: tokenFor(settings, users[number % users.length], `device-${number}`) };
    await (await catchUp(sdk, device, { replayed: 0, retries: 0 })).close();
    return device;
  });
}

export async function storm(settings) {
  const sdk = await releasedSdk(settings);
  const devices = await setUp(sdk, settings);
  const bystanders = new Worker(new URL("bystander.js", import.meta.url), { workerData: settings });
  await once(bystanders, "message");
  await sleep(SETTLE_MS);
  const settled = now();
  await sleep(settings.seconds * 1000);

  const [began, caughtUp, counts] = [now(), [], { replayed: 0, retries: 0 }];
  for (const device of devices) void catchUp(sdk, device, counts).then(() => caughtUp.push(now()));
  const seconds = await secondsUntil(() => caughtUp.length === devices.length, GIVE_UP_SECONDS);
  bystanders.postMessage("stop");
  const [samples] = await once(bystanders, "message");
  const during = samples.filter(({ due }) => due >= began);
  const halfway = caughtUp[Math.floor(devices.length / 2)] ?? Infinity;
  return {
    before: summarize(samples.filter(({ due }) => due >= settled && due < began)),
    during: summarize(during),
    // A few late devices can prolong the storm until most sends fall into its calm end.
    first_half: summarize(during.filter(({ due }, at) => at === 0 || due < halfway)),
    caught_up_s: seconds,
    ...counts,
  };
}
