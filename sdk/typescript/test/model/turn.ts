/** The random choices of one action. */
import type { Args, CallName, Message, Result, Thread } from "../../src/chat/index.js";
import type { Device } from "./device.js";

/** The device has nothing to which the action applies. */
export class Inapplicable extends Error {}

export class Turn {
  readonly device: Device;

  constructor(
    readonly devices: readonly Device[],
    private readonly random: () => number,
    /** Records a step for the report of a failure. */
    readonly log: (step: string) => void,
  ) {
    this.device = this.pick(devices);
  }

  chance(probability = 0.5): boolean {
    return this.random() < probability;
  }

  pick<T>(items: readonly T[]): T {
    const item = items[Math.floor(this.random() * items.length)];
    if (item === undefined) throw new Inapplicable();
    return item;
  }

  word(): string {
    return Math.floor(this.random() * 2 ** 32).toString(36);
  }

  /** Another user. */
  other(): string {
    return this.pick(this.devices.filter(({ user }) => user !== this.device.user)).user;
  }

  /** Another device of the same user. */
  sibling(): Device {
    return this.pick(this.devices.filter((other) => other !== this.device && other.user === this.device.user));
  }

  /** One of the device's threads. The most recently active one is the likeliest, so that actions interact. */
  thread(isWanted: (thread: Thread) => unknown = () => true): Thread {
    const threads = [...this.device.chat.threads.peek().values()].filter((thread) => !thread.left && isWanted(thread));
    threads.sort((a, b) => b.active - a.active);
    return this.pick(this.chance() ? threads.slice(0, 1) : threads);
  }

  /** One of the latest messages that the device has displayed. */
  message(isWanted: (message: Message) => unknown = () => true): Message {
    const messages = [...this.device.seen.values()].filter((message) => !message.hidden && isWanted(message));
    return this.pick(messages.sort((a, b) => (a.id < b.id ? -1 : 1)).slice(-4));
  }

  /** The arguments that name such a message. */
  target(isWanted?: (message: Message) => unknown): { thread: string; id: string } {
    const { thread, id } = this.message(isWanted);
    return { thread, id };
  }

  call<N extends CallName>(name: N, args: Args<N>, device = this.device): Promise<Result<N>> {
    this.log(`${device.name}: ${name} ${JSON.stringify(args)}`);
    return device.chat.call(name, args);
  }
}
