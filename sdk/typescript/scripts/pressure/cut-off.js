/** Devices are connected to the first node when it loses its peers. Messages for them keep arriving through the second node. */
import { once } from "node:events";
import { get } from "node:http";
import { Device, releasedSdk, tokenFor } from "./clients.js";
import { inParallel, openLoop, secondsUntil } from "./load.js";

const SENDS_PER_SECOND = 4;
const CONNECT_SECONDS = 60;

/** Connects an SDK that knows all nodes. Returns the set of the nodes through which it has received new messages. */
function follow({ Live, tokensOf }, settings, user) {
  const sources = new Set();
  let current;
  new Live({
    servers: settings.servers,
    tokens: tokensOf(() => tokenFor(settings, user, "sdk")),
    onFrame: ({ t }) => void (t === "msg" && sources.add(current)),
    onState: ({ server }) => (current = server ?? current),
  });
  return sources;
}

async function openEventStream(settings, user) {
  const headers = { authorization: `Bearer ${tokenFor(settings, user, "stream")}`, accept: "text/event-stream" };
  const [response] = await once(get(`${settings.servers[0]}/v1/events`, { headers, agent: false }), "response");
  if (response.statusCode !== 200) throw new Error(`an event stream was rejected with status ${response.statusCode}`);
  return response.resume();
}

export async function cutOff(settings, cutLinks) {
  const sdk = await releasedSdk(settings);
  const users = Array.from({ length: settings.users }, (_, number) => `member-${number}`);
  const sender = new Device(settings, "sender", 1);
  await sender.createThread(users);
  const connect = async (number) => {
    // An SDK can close its own socket, so the node's closes are observed on plain sockets.
    const device = new Device(settings, users[number], 0);
    await device.connect();
    return { device, stream: await openEventStream(settings, users[number]), sources: follow(sdk, settings, users[number]) };
  };
  const clients = await inParallel(users.length, connect, 1);
  void openLoop([sender], SENDS_PER_SECOND, () => false);
  await secondsUntil(() => clients.every(({ sources }) => sources.size > 0), CONNECT_SECONDS);

  const conditions = [({ device }) => device.closeCode, ({ stream }) => stream.closed, ({ sources }) => sources.size > 1];
  const isOnFirstNode = (client) => client.sources.has(settings.servers[0]) && !conditions.some((holds) => holds(client));
  if (!clients.every(isOnFirstNode)) throw new Error("not all clients were receiving through the first node before the cut");
  cutLinks();
  const waits = conditions.map((holds) => secondsUntil(() => clients.every(holds), settings.seconds));
  const [sockets_s, streams_s, received_s] = await Promise.all(waits);
  return { sockets_s, streams_s, received_s };
}
