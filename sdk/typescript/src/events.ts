/** What a client tells: events by name, and their handlers. */
import type { Interaction } from "./bots/interaction.js";
import type { DeviceNews, KeptMessage, QueuedMessage } from "./encryption/types.js";
import type {
  AssetFrame,
  DeliveredFrame,
  MeFrame,
  PresenceFrame,
  ReadFrame,
  ThreadFrame,
  TypingFrame,
  UserFrame,
} from "./generated/schema.js";
import type { LiveState } from "./realtime/live.js";
import type { Reload } from "./realtime/position.js";
import type { ReplyThreadState } from "./messages/replies.js";

/** The events and their payloads. Payloads are plain data, except for errors and interactions. */
export interface MessengerEvents {
  /** A message that is new to this device, including the user's own messages. */
  message: KeptMessage;
  /** The current state of a message after an edit, a deletion, a reaction, a vote, a link preview, new metadata, a stream's checkpoint or end, or a delayed decryption. */
  changed: KeptMessage;
  /** A message that should no longer be displayed, for example because the user deleted it for themselves on any device. */
  removed: { readonly id: string };
  /** A message was queued on this device. Use this event to display it immediately. */
  queued: QueuedMessage;
  /** A queued message was committed. Its `message` event may arrive before this one. */
  sent: { readonly clientSeq: number; readonly message: KeptMessage };
  /**
   * A queued message was permanently rejected, for example because the user left the thread. It is kept until you call `discard`; `retry`
   * sends it again.
   */
  failed: { readonly message: QueuedMessage; readonly error: unknown };
  /** A queued message, and the later ones of its thread, wait because a verified recipient's keys changed. See `holdForVerified`. */
  held: QueuedMessage;
  /** A thread was created, or its title, members or pins changed. */
  thread: ThreadFrame;
  /** The user's messages up to `id` were delivered to a recipient. */
  delivered: DeliveredFrame;
  /** A member read the thread up to a message. */
  read: ReadFrame;
  typing: TypingFrame;
  presence: PresenceFrame;
  /** A user's profile changed. */
  user: UserFrame;
  /** The user changed their settings for a thread on another device. */
  me: MeFrame;
  /** The user followed or unfollowed a reply thread or read its replies, on any device. It is not replayed after a reconnect. */
  replyThread: ReplyThreadState;
  /**
   * A user clicked one of this bot's cards, or submitted or cancelled one of its forms. It is emitted at once, even while other handlers
   * are running. A click is already acknowledged. A submitted form is closed when the handlers finish, unless one responded otherwise
   * or threw. The user sees an error if that takes more than 3 seconds.
   */
  interaction: Interaction;
  /** A frame that has no event of its own, such as one of a type that a later server release added. */
  frame: { readonly t: string };
  /** The server finished processing an unencrypted file that the user uploaded. Other users can now download it. */
  asset: AssetFrame;
  /** A user's devices or encryption keys changed. */
  devices: DeviceNews;
  /**
   * The server no longer has everything that this device has seen, for example after a restore. Fetch again whatever you have stored. The
   * replay waits for the handlers, and the event is repeated after a restart if they did not finish.
   */
  reload: Reload;
  /** All events missed while offline have been delivered. */
  caughtUp: undefined;
  state: LiveState;
  /** A handler or a background task failed. If this event has no handler, the error is reported as uncaught. */
  error: unknown;
}

export type EventName = keyof MessengerEvents;
export type Handler<E extends EventName> = (event: MessengerEvents[E]) => unknown;

/** Handlers by event. */
export class Events {
  readonly #handlers = new Map<EventName, Set<Handler<never>>>();

  /** Adds a handler; the answer removes it. */
  on<E extends EventName>(name: E, handler: Handler<E>): () => void {
    const handlers = this.#handlers.get(name) ?? new Set();
    this.#handlers.set(name, handlers);
    // The same function may be added twice, and be removed once.
    const own: Handler<E> = (event) => handler(event);
    handlers.add(own);
    return () => {
      handlers.delete(own);
    };
  }

  /** Whether anybody wants to know. */
  has(name: EventName): boolean {
    return (this.#handlers.get(name)?.size ?? 0) > 0;
  }

  /** Calls the handlers in order, and returns whether none threw. What one throws is an `error` event. */
  async emit<E extends EventName>(name: E, event: MessengerEvents[E]): Promise<boolean> {
    let isHandled = true;
    const handlers = [...(this.#handlers.get(name) ?? [])] as Handler<E>[];
    if (name === "error" && handlers.length === 0) uncaught(event);
    for (const handler of handlers) {
      try {
        await handler(event);
      } catch (error) {
        isHandled = false;
        if (name === "error") uncaught(error);
        else await this.emit("error", error);
      }
    }
    return isHandled;
  }
}

/** Has the platform report an error as one that nobody caught. */
function uncaught(error: unknown): void {
  queueMicrotask(() => {
    throw error instanceof Error ? error : new Error(String(error));
  });
}
