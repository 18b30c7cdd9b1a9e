/** What a client does about rare frames, refusals and faults of its own. */
import assert from "node:assert/strict";
import { Live, Messenger, Session, memoryStorage, tokensOf, type KeptMessage, type LiveFrame, type LiveState } from "messenger-sdk";
import { FakeServer, message, token } from "./support/fake-server.js";
import { until } from "./support/place.js";
import { test } from "./support/test.js";

interface Watched {
  readonly server: FakeServer;
  readonly live: Live;
  readonly frames: LiveFrame[];
  readonly states: LiveState[];
  readonly asked: (string | undefined)[];
}

interface Given {
  readonly take?: (frame: LiveFrame) => void | Promise<void>;
  readonly life?: number;
}

/** Runs a connection to a fake server. */
async function watch(given: Given, run: (watched: Watched) => Promise<void>): Promise<void> {
  const server = await FakeServer.start();
  const frames: LiveFrame[] = [];
  const states: LiveState[] = [];
  const asked: (string | undefined)[] = [];
  const live = new Live({
    servers: server.url,
    tokens: tokensOf((refused) => {
      asked.push(refused);
      return token(String(asked.length), given.life);
    }),
    onFrame: async (frame) => {
      await given.take?.(frame);
      frames.push(frame);
    },
    onState: (state) => states.push(state),
  });
  try {
    await run({ server, live, frames, states, asked });
  } finally {
    await live.close();
    server.close();
  }
}

const peerOf = async (server: FakeServer, number = 0): Promise<FakeServer["peers"][0] & object> => {
  await until(`connection ${String(number)}`, () => server.peers[number]?.of("auth").length);
  return server.peers[number] as FakeServer["peers"][0] & object;
};

void test("a frame whose handler failed comes again, and only what was taken is acknowledged", async () => {
  let failures = 1;
  const take = ({ t }: LiveFrame): void => {
    if (t === "msg" && failures-- > 0) throw new Error("the disk is full");
  };
  await watch({ take }, async ({ server, frames, states }) => {
    const first = await peerOf(server);
    first.greet();
    first.say({ t: "msg", ...message(1, "one") });
    first.say({ t: "msg", ...message(2, "two") });
    const second = await peerOf(server, 1);
    assert.deepEqual(first.of("client_ack"), []);
    assert.match(JSON.stringify(states), /the disk is full/);
    second.greet();
    for (const number of [1, 2, 1]) second.say({ t: "msg", ...message(number, "again") });
    second.say({ t: "caught_up" });
    await until("all is acknowledged", () => second.of("client_ack").some(({ frame_seq }) => frame_seq === 5));
    assert.deepEqual(frames.map((frame) => (frame.t === "msg" ? frame.seq : frame.t)), [1, 2, "caught_up"]);
  });
});

void test("a message that was edited meanwhile is given again by a replay", async () => {
  await watch({}, async ({ server, frames }) => {
    const first = await peerOf(server);
    first.greet();
    first.say({ t: "msg", ...message(1, "one") });
    await until("the message", () => frames.length);
    first.close(1001);
    const second = await peerOf(server, 1);
    second.greet();
    second.say({ t: "msg", ...message(1, "uno", { edited_at: "2030-01-01T10:01:00.000Z" }) });
    await until("the message as it is now", () => frames.length === 2);
  });
});

void test("a refused token is replaced once, and then the user has to sign in", async () => {
  await watch({}, async ({ server, states, asked }) => {
    for (const number of [0, 1]) {
      const peer = await peerOf(server, number);
      peer.say({ t: "error", code: "device_revoked", status: 401, title: "The device was deleted", errors: [] });
      peer.close(4401);
    }
    await until("the end", () => states.at(-1)?.state === "ended");
    assert.deepEqual(states.at(-1), { state: "ended", reason: "signed_out", detail: "The device was deleted (device_revoked)" });
    assert.deepEqual(asked, [undefined, server.peers[0]?.of("auth")[0]?.token]);
  });
});

void test("who is suspended stays signed in, and is online once that is over", async () => {
  await watch({}, async ({ server, states }) => {
    for (const number of [0, 1, 2]) {
      const peer = await peerOf(server, number);
      peer.say({ t: "error", code: "suspended", status: 401, title: "The user or device is suspended", errors: [] });
      peer.close(4401);
    }
    (await peerOf(server, 3)).greet();
    await until("the connection stands", () => states.at(-1)?.state === "online");
    assert.ok(!states.some(({ state }) => state === "ended"));
  });
  const server = await FakeServer.start();
  server.answer = () => ({ status: 401, body: { code: "suspended" } });
  const storage = memoryStorage();
  const kept = { userId: "ann", username: "ann", deviceId: "d1", accessToken: token("a"), refreshToken: "r", expiresAt: 0 };
  await storage.set("session", JSON.stringify(kept));
  const session = await Session.resume({ servers: server.url, storage });
  await assert.rejects(async () => session?.token(), { code: "suspended" });
  assert.ok(await Session.resume({ servers: server.url, storage }), "the sign-in is there");
  server.close();
});

void test("a token is replaced before it ends", async () => {
  await watch({ life: 14 }, async ({ server, asked }) => {
    const peer = await peerOf(server);
    peer.greet();
    await until("a fresh token", () => peer.of("auth").length === 2, 14_000);
    const [old, fresh] = peer.of("auth");
    assert.notEqual(fresh?.token, old?.token);
    assert.equal(asked.at(-1), old?.token);
  });
});

void test("a server that misses its ping is asked for a sign of life, and left if it gives none", async () => {
  await watch({}, async ({ server, states }) => {
    const peer = await peerOf(server);
    peer.greet(1);
    await until("the question", () => peer.of("auth").length === 2, 5_000);
    peer.say({ t: "authenticated" });
    await until("the next question", () => peer.of("auth").length === 3, 5_000);
    assert.equal(states.length, 2);
    await peerOf(server, 1);
    assert.match(JSON.stringify(states), /the server stopped responding/);
  });
});

void test("what a gap left out is read, and nothing comes twice", async () => {
  const server = await FakeServer.start();
  const pages = [
    { messages: [message(4, "edited", { edited_at: "2030-01-01T10:01:00.000Z" }), message(6, "six")], next_cursor: "more" },
    { messages: [message(7, "seven"), message(8, "eight")], next_cursor: null },
  ];
  let failures = 1;
  server.answer = (_, { searchParams }) => {
    if (searchParams.get("changed_since") === "5") return { status: 200, body: pages[0] };
    if (failures-- > 0) return { status: 403, body: { code: "forbidden", status: 403 } };
    return { status: 200, body: pages[1] };
  };
  const ann = await Messenger.withTokens({ servers: server.url }, () => token("ann"));
  const heard: string[] = [];
  const note = (event: string) => ({ text }: KeptMessage): void => void heard.push(`${event} ${text}`);
  ann.on("message", note("new"));
  ann.on("changed", note("changed"));
  ann.connect();
  const gap = { t: "gap", thread_id: message(1, "").thread_id, after_seq: 5, after_id: message(5, "").id, before_id: message(8, "").id };
  for (const number of [0, 1]) {
    const peer = await peerOf(server, number);
    peer.greet();
    peer.say(gap);
    peer.say({ t: "msg", ...message(8, "eight") });
    peer.say({ t: "msg", ...message(9, "nine") });
  }
  await until("the last message", () => heard.includes("new nine"));
  assert.deepEqual(heard, ["changed edited", "new six", "new seven", "new eight", "new nine"]);
  const asked = server.requests.map(({ path }) => path.split("?")[1]);
  assert.deepEqual(asked, ["page_size=100&changed_since=5", "page_size=100&cursor=more", "page_size=100&cursor=more"]);
  await ann.close();
  server.close();
});
