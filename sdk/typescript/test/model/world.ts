/** Three users on five devices, and one seeded sequence of their actions. */
import { randomBytes } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { expect } from "vitest";
import { failureOf } from "../../src/chat/index.js";
import { until } from "../support/place.js";
import { randomOf } from "../support/proxy.js";
import { act } from "./actions.js";
import { Device, type Node } from "./device.js";
import { conversationsOf, expectedConversations, listOf, warningsOf } from "./screens.js";
import { Inapplicable, Turn } from "./turn.js";

const DEVICES = ["ann-1", "ann-2", "ben-1", "ben-2", "cleo-1"];
/** A later action often corrects an earlier mistake, so many short sequences find more than few long ones. */
const ACTIONS = 30;
/** Without traffic for this time, the effects of an action have probably arrived. Only the variety of sequences depends on it. */
const IDLE_MS = 15;
/** How long a difference may last while nothing is in flight. It covers the expiry of a message, and a retry. */
const PROMPTLY_MS = 8_000;

/** Drops the members that are `undefined`. */
const plain = (value: object): unknown => JSON.parse(JSON.stringify(value));

export class World {
  readonly steps: string[] = [];
  /** The steps and the traffic of all devices in order, each with its time in milliseconds. */
  readonly trace: string[] = [];
  readonly devices: Device[];
  readonly #startedAt = Date.now();
  readonly #random: () => number;
  #running: Promise<unknown>[] = [];

  constructor(
    private readonly node: Node,
    seed: number,
    private readonly hasEncryption: boolean,
  ) {
    this.#random = randomOf(seed);
    const suffix = randomBytes(4).toString("hex");
    this.devices = DEVICES.map((name) => new Device(node, name.replace(/\d$/, suffix), name, hasEncryption, this.#trace));
  }

  async run(): Promise<void> {
    await this.#createThreads();
    for (let count = 0; count < ACTIONS; count++) {
      this.#start(act(() => new Turn(this.devices, this.#random, this.#step), this.#random));
      // Otherwise the next action races with this one.
      if (this.#random() < 0.7) await this.#idle(this.devices);
    }
    await this.#settle();
    this.#step("compare");
    await this.#compareWithNewDevices();
    if (this.hasEncryption) await this.#compareWarnings();
  }

  async close(): Promise<void> {
    await Promise.all(this.devices.map((device) => device.close()));
  }

  readonly #trace = (event: string): void => {
    this.trace.push(`${String(Date.now() - this.#startedAt)} ${event}`);
  };

  readonly #step = (step: string): void => {
    this.steps.push(step);
    this.#trace(`# ${step}`);
  };

  async #createThreads(): Promise<void> {
    const [ann, , ben, , cleo] = this.devices as [Device, Device, Device, Device, Device];
    await this.#settle();
    for (const { chat, user } of this.hasEncryption ? [ann, ben, cleo] : []) {
      const wanted = this.devices.filter((device) => device.user === user).length;
      const listDevices = () => chat.api.get("/v1/users/{user_id}/devices", { path: { user_id: user } });
      await until("keys are published", async () => (await listDevices()).devices.filter(({ has_keys }) => has_keys).length === wanted);
    }
    const [readable, members] = [!this.hasEncryption, [ben.user, cleo.user]];
    const { thread } = await ann.chat.call("group", { key: "first", title: "Group", members, readable, signed: this.#random() < 0.5 });
    // Otherwise the threads start as message requests.
    if (this.#random() < 0.8)
      for (const { chat } of [ben, cleo])
        await chat.api.patch("/v1/threads/{thread_id}/me", { path: { thread_id: thread }, body: { state: "accepted" } });
    await ann.chat.call("direct", { user: ben.user, readable });
    await ben.chat.api.post("/v1/threads", { body: { type: "CHANNEL", title: ben.user, participants: [ann.user], visibility: "public" } });
    await this.#settle();
  }

  /** Lets an action run beside the following ones. The server and the engine may reject it, but only with a known error. */
  #start(action: unknown): void {
    const checked = Promise.resolve(action).catch((error: unknown) => {
      if (error instanceof Inapplicable) return;
      const { code, message } = failureOf(error);
      this.#step(`rejected: ${code} (${message})`);
      if (code === "internal") throw error;
    });
    checked.catch(() => undefined);
    this.#running.push(checked);
  }

  async #idle(devices: readonly Device[]): Promise<void> {
    do await pause(IDLE_MS);
    while (devices.some(({ line }) => line.inFlight > 0 || Date.now() - line.activeAt < IDLE_MS));
  }

  /** Ends the faults, and waits for the actions. A device that is still connected keeps its connection. */
  async #settle(): Promise<void> {
    let isDone = false;
    const running = Promise.all(this.#running.splice(0)).finally(() => (isDone = true));
    running.catch(() => undefined);
    await until("the actions have ended, and all devices are online", () => {
      const isSettled = isDone && this.devices.every(({ isOnline }) => isOnline);
      for (const device of this.devices) {
        device.line.repair();
        if (!device.isOnline) device.chat.resume();
      }
      return isSettled;
    });
    await running;
    await this.#idle(this.devices);
  }

  /** Waits until `look` returns pairs of equal values. */
  async #converge(what: string, look: () => Promise<Record<string, [actual: object, expected: object]>>): Promise<void> {
    const deadline = Date.now() + PROMPTLY_MS;
    for (let wait = 50, isLast = false; ; wait = Math.min(wait * 2, 2000)) {
      await this.#idle(this.devices);
      const pairs = Object.entries(await look()).map(([name, pair]) => [name, ...pair.map(plain)] as const);
      const [name, actual, expected] = pairs.find(([, actual, expected]) => !isDeepStrictEqual(actual, expected)) ?? [];
      if (name === undefined) return;
      if (isLast) expect(actual, `${what} of ${name}`).toEqual(expected);
      isLast = Date.now() > deadline;
      await pause(wait);
    }
  }

  /** Runs `use` with a device that has just signed in and loaded its lists. */
  async #withNewDevice<T>(user: string, use: (fresh: Device) => Promise<T>): Promise<T> {
    const fresh = new Device(this.node, user, `new-${randomBytes(4).toString("hex")}`, false, this.#trace);
    try {
      const hasLoaded = (path: string): boolean => fresh.line.traffic.some((event) => event.startsWith(`GET ${path}`));
      await until("a new device has loaded", () => fresh.isOnline && hasLoaded("/v1/reply-threads") && hasLoaded("/v1/users/me/blocks"));
      await this.#idle([fresh]);
      return await use(fresh);
    } finally {
      await fresh.close();
    }
  }

  async #compareWithNewDevices(): Promise<void> {
    const compareUser = async (user: string): Promise<void> => {
      const own = this.devices.filter((device) => device.user === user);
      const pairs = (actual: (device: Device) => object, expected: object) =>
        Object.fromEntries(own.map((device): [string, [object, object]] => [device.name, [actual(device), expected]]));
      let areListsEqual = false;
      await this.#converge("the screen", () =>
        this.#withNewDevice(user, async (fresh) => {
          // Opening a conversation sends requests, which could correct the list.
          if (!areListsEqual) {
            const expected = listOf(fresh, own);
            await this.#idle(own);
            areListsEqual = own.every((device) => isDeepStrictEqual(plain(listOf(device, own)), plain(expected)));
            if (!areListsEqual) return pairs((device) => listOf(device, own), expected);
          }
          own.forEach(conversationsOf);
          const expected = await expectedConversations(fresh);
          await this.#idle(own);
          return pairs(conversationsOf, expected);
        }),
      );
    };
    const results = await Promise.allSettled([...new Set(this.devices.map(({ user }) => user))].map(compareUser));
    for (const result of results) if (result.status === "rejected") throw result.reason;
  }

  /** A reload must not reveal or remove a warning. */
  async #compareWarnings(): Promise<void> {
    const device = new Turn(this.devices, this.#random, () => undefined).device;
    // A new device postpones its checks of other devices for ten seconds, unless its user declines to restore the history.
    await device.chat.call("decline", {});
    // Another device's warnings arrive with its next upload to the backup, which would otherwise wait for three seconds.
    for (const { chat, user } of this.devices) if (user === device.user) await chat.call("prepareSignOut", { send: false });
    await this.#converge("the published warnings", async () => {
      const { keyNews, unverified } = await device.chat.call("snapshot", {});
      const published = { keyNews: device.chat.keyNews.peek(), unverified: device.chat.unverified.peek() };
      return { [device.name]: [published, { keyNews, unverified }] };
    });
    const before = warningsOf(device);
    this.#step(`${device.name}: reload`);
    await device.reload(false);
    await this.#settle();
    await this.#converge("the warnings", () => Promise.resolve({ [device.name]: [before, warningsOf(device)] }));
  }
}
