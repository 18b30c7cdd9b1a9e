/**
 * The part of a device that `Messenger` and the chat stores share.
 *
 * Owns: the connection, the outbox, the upkeep of keys, what they forget when the history changes, and the order in which they start and stop.
 * Must not know: events, the list of threads, and how messages are displayed.
 */
import type { Api } from "./api.js";
import type { DeviceNews, Encryption, EncryptionOptions, KeptMessage, QueuedMessage } from "./encryption/types.js";
import { MessengerError } from "./errors.js";
import { Contents, type ContentsOptions } from "./messages/contents.js";
import { SendFields } from "./messages/fields.js";
import type { MarkedContent, Notes } from "./messages/marked.js";
import { Outbox, type OutboxOptions } from "./messages/outbox.js";
import type { GapReader } from "./realtime/gap.js";
import { Live, type LiveFrame, type LiveOptions, type LiveState } from "./realtime/live.js";
import { HistoryPosition, type Reload } from "./realtime/position.js";
import { PositionedApi } from "./realtime/positioned-api.js";
import { isSendResponse, SendingApi } from "./realtime/sending.js";
import { Typing } from "./realtime/typing.js";
import type { Servers } from "./servers.js";
import type { Storage } from "./storage/types.js";
import type { Bearer, TokenSource } from "./token.js";
import type { Upkeep, UpkeepHandlers } from "./upkeep.js";

export interface Identity extends Bearer {
  readonly tokens: TokenSource;
}

/** A device's means of reaching the cluster. */
export interface Access<E extends Encryption = Encryption> extends Identity {
  readonly api: Api;
  readonly sending: SendingApi;
  readonly sends: SendFields;
  readonly position: HistoryPosition;
  readonly encryption: E | undefined;
}

/** Returns an encryption that has an optional method, or throws a `TypeError`. */
export function withMethod<N extends keyof Encryption>(encryption: Encryption | undefined, name: N): Pick<Required<Encryption>, N> {
  if (!encryption?.[name]) throw new TypeError(`an encryption that implements ${name} is required`);
  return encryption as Required<Encryption>;
}

/** `storage` holds the position in the cluster's history. */
export async function openAccess<E extends Encryption>(
  { servers, storage }: { readonly servers: Servers; readonly storage: Storage },
  { userId, deviceId, tenant, tokens }: Identity,
  open: ((options: EncryptionOptions) => Promise<E>) | undefined,
  onNews: (news: DeviceNews) => void,
  holdForVerified?: boolean,
): Promise<Access<E>> {
  const position = new HistoryPosition(storage);
  const sending = new SendingApi({ servers, tokens, position });
  const sends = new SendFields();
  const encryption = await open?.({
    userId,
    deviceId,
    tenant,
    onNews,
    call: (call) => {
      const { method, path, idempotencyKey, body } = sends.call(call);
      return sending.relay({ method, path, key: idempotencyKey, body });
    },
  });
  try {
    // By default, a custom encryption need not have the method.
    if (encryption && (holdForVerified ?? encryption.holdForVerified !== undefined))
      await withMethod(encryption, "holdForVerified").holdForVerified(true);
    await position.load(encryption);
  } catch (error) {
    await encryption?.close();
    throw error;
  }
  return { userId, deviceId, tokens, api: new PositionedApi({ servers, tokens, position }), sending, sends, position, encryption };
}

/** The classes that only a device with encryption needs. The owner supplies them, so that it can load them on demand. */
export interface EncryptionClasses {
  readonly MarkedContent: typeof MarkedContent;
  readonly Upkeep: typeof Upkeep;
}

export interface CoreOptions
  extends Omit<ContentsOptions, "api" | "encrypted" | "position">, Pick<OutboxOptions, "onFailed" | "onHeld">, UpkeepHandlers {
  /** Required if the device has encryption. */
  readonly classes: EncryptionClasses | undefined;
  readonly notes: Notes;
  readonly sendOverSocket?: boolean | undefined;
  /** Makes one attempt to send, with `Contents.deliver`. */
  readonly deliver: (message: QueuedMessage) => Promise<KeptMessage | null>;
  readonly onSent?: OutboxOptions["onSent"];
  /** The frame is acknowledged when this resolves. */
  readonly onFrame: (frame: LiveFrame) => Promise<void>;
  /** Observes each frame as it arrives, even while the handler of an earlier one is running. */
  readonly onArrival?: LiveOptions["onArrival"];
  readonly resumeId?: LiveOptions["resumeId"];
  readonly activity?: LiveOptions["activity"];
  /** Returns whether the owner calls `Upkeep.connected` for a new connection itself, if that is needed. */
  readonly defersKeyCheck?: () => boolean;
  readonly onState: (state: LiveState) => void;
  readonly onWake: () => void;
  /** Durably resets the owner's state when the cluster's history changes. It must not send requests. */
  readonly onReset: (reload: Reload) => Promise<void>;
  /** Called after that, once the client works in the new history. */
  readonly onReload: (reload: Reload) => Promise<unknown>;
}

export class Core {
  readonly contents: Contents;
  readonly outbox: Outbox;
  readonly upkeep: Upkeep | undefined;
  /** Created for the first `gap` frame, so that its code can be loaded on demand. */
  gaps: GapReader | undefined;
  readonly typing = new Typing((threadId, stop) => this.live?.typing(threadId, stop));
  live: Live | undefined;

  readonly #access: Access;
  readonly #options: CoreOptions;
  #greeted: Promise<void> = Promise.resolve();
  #unlisten: (() => void) | undefined;

  constructor(access: Access, options: CoreOptions) {
    const { sending, sends, encryption, position } = access;
    this.#access = access;
    this.#options = options;
    let encrypted: MarkedContent | undefined;
    if (encryption) {
      const { classes, notes } = options;
      if (!classes) throw new TypeError("the encryption classes are missing");
      encrypted = new classes.MarkedContent(encryption, notes, sends);
      this.upkeep = new classes.Upkeep(encryption, {
        ...options,
        onReadable: async (taken) => options.onReadable(await this.contents.converted(taken)),
      });
    }
    this.contents = new Contents({ ...options, api: sending, encrypted, position });
    this.outbox = new Outbox({
      deliver: options.deliver,
      limitedFor: () => sending.limitedFor,
      onFailed: options.onFailed,
      onHeld: options.onHeld,
      onSent: (clientSeq, message) => {
        this.live?.expect();
        options.onSent?.(clientSeq, message);
      },
    });
    position.owner = {
      reconnect: () => this.live?.reconnect(),
      reset: (reload) => {
        this.live?.reset();
        this.gaps?.reset();
        options.cache.reset();
        return options.onReset(reload);
      },
      report: (reload) => {
        // The encryption has new prekeys to publish, and resend requests to repeat.
        this.upkeep?.connected();
        this.upkeep?.recover();
        this.outbox.wake();
        return options.onReload(reload);
      },
    };
  }

  connect(): void {
    if (this.live) return;
    const { api, sending, tokens, position } = this.#access;
    const live = new Live({
      servers: api.servers,
      tokens,
      position,
      resumeId: this.#options.resumeId,
      activity: this.#options.activity,
      onArrival: (frame, link) => {
        if (this.#options.sendOverSocket !== false) sending.receive(frame, link);
        this.#options.onArrival?.(frame, link);
      },
      onFrame: (frame) => this.take(frame),
      onState: (state) => {
        // A connection that was slow to close can end after its successor has started.
        if (this.live && this.live !== live) return;
        if (state.state === "ended") this.#forgetLive();
        this.setState(state);
      },
    });
    this.live = live;
    this.#unlisten = onPageActive(() => {
      this.wake();
    });
  }

  setState(state: LiveState): void {
    if (state.state === "online") {
      this.#greeted = this.contents.connected();
      // The next frame reports a failure.
      this.#greeted.catch(() => undefined);
      if (!this.#options.defersKeyCheck?.()) this.upkeep?.connected();
      for (const { retries } of [this.#access.api, this.#access.sending]) retries.wake();
      this.outbox.wake();
      this.#options.onWake();
    }
    this.#options.onState(state);
  }

  async take(frame: LiveFrame): Promise<void> {
    // The response was processed on arrival. It is queued only so that it is acknowledged in order.
    if (isSendResponse(frame)) return;
    await this.#greeted;
    const { position } = this.#access;
    // The replay is applied to the state that the change has reset. A report can also remain from before a restart.
    await position.settle();
    await position.report();
    if (frame.t === "reload") return;
    if (frame.t === "prekeys_low") this.upkeep?.publish();
    else await this.#options.onFrame(frame);
    // A message may be waiting for a user's first device, or for a device to be linked or removed.
    if (frame.t === "device") this.outbox.release();
    if (frame.t === "device" ? frame.user_id === this.#access.userId : frame.t === "changed" && frame.what === "trust")
      this.upkeep?.synchronize();
    // A gap can hide changes of the members.
    if (frame.t === "gap" || (frame.t === "thread" && !frame.op.endsWith("pinned"))) this.upkeep?.checkGroup(frame.thread_id);
  }

  /** Retries the messages and resends that were held, because keys have become trusted. */
  release(): void {
    this.outbox.release();
    this.upkeep?.recover();
  }

  /** Retries pending work immediately, and checks the connection. */
  wake(): void {
    this.live?.wake();
    this.outbox.wake();
    this.#options.onWake();
  }

  /** Closes the socket. The outbox continues over REST. */
  async disconnect(): Promise<void> {
    await this.live?.close();
    this.#forgetLive();
  }

  async close(): Promise<void> {
    this.outbox.close(closedError());
    this.upkeep?.close();
    await this.disconnect();
    await this.contents.close();
    await this.#access.position.saved();
  }

  #forgetLive(): void {
    this.#unlisten?.();
    this.live = undefined;
  }
}

export function closedError(): MessengerError {
  return new MessengerError("The client was closed", { code: "closed" });
}

/** Calls `wake` when the network is lost or returns, or the page becomes visible. Returns a function that stops listening. */
export function onPageActive(wake: () => void): (() => void) | undefined {
  if (typeof document === "undefined") return undefined;
  const check = (): void => {
    if (document.visibilityState === "visible") wake();
  };
  window.addEventListener("online", wake);
  window.addEventListener("offline", wake);
  document.addEventListener("visibilitychange", check);
  return () => {
    window.removeEventListener("online", wake);
    window.removeEventListener("offline", wake);
    document.removeEventListener("visibilitychange", check);
  };
}
