/**
 * End-to-end encryption for one device: its keys, its message history and its send queue.
 *
 * Arguments and results are plain data, so the implementation can run in a worker. Changes are on disk when a method resolves: a message
 * can be acknowledged after {@link Encryption.take}, and cannot be lost after {@link Encryption.queue}.
 */
import type { Card, CardPicture, LinkPreview, Persona, Poll, PostingWebhook, Stream } from "../generated/schema.js";

/** An HTTP request that the encryption layer needs to send. */
export interface ClusterCall {
  readonly method: "GET" | "POST" | "PUT" | "PATCH";
  /** Path and query, as in `/v1/users/ann/devices`. */
  readonly path: string;
  /** The `Idempotency-Key` header. It is the same for every attempt. */
  readonly idempotencyKey?: string;
  /** A JSON body that must be sent byte for byte, unchanged. */
  readonly body?: string;
}

/** The server's response, with any status. */
export interface ClusterAnswer {
  readonly status: number;
  readonly body: string;
}

/**
 * Sends a request with the user's token to any server, retrying with the same idempotency key where appropriate. Resolves with the final
 * response regardless of its status, and rejects only if there is no response.
 */
export type CallCluster = (call: ClusterCall) => Promise<ClusterAnswer>;

/** The kind of a thread: end-to-end encrypted (`e2e`) or readable by the server (`server`). It never changes. */
export type ThreadEncryption = "e2e" | "server";

/** The state of a message's content. */
export type MessageKind =
  /** The message was end-to-end encrypted. `text` is the decrypted content. */
  | "encrypted"
  /** The message was sent without end-to-end encryption. */
  | "plain"
  /** The message cannot be decrypted yet, and `text` gives the reason. {@link Encryption.recover} requests a resend. */
  | "unreadable"
  /** The message has no content for this device, for example because it predates the device. */
  | "absent"
  | "deleted"
  | "expired";

/** An attachment, as described by its sender. */
export interface MessageFile {
  /** The asset id: `asset-…`. */
  readonly id: string;
  /** The decryption key: 32 bytes in base64. Absent if the file is not encrypted. */
  readonly key?: string;
  /** The plaintext size in bytes. */
  readonly size: number;
  /** The media type, such as `image/jpeg`. It is set by the sender and must not be trusted. */
  readonly type: string;
  readonly name?: string;
  /** The display width in pixels. */
  readonly width?: number;
  readonly height?: number;
  /** The duration of audio or video. */
  readonly durationMs?: number;
  /** Whether the file is a recorded voice message. */
  readonly voice?: boolean;
  /** Up to 64 amplitude samples, one byte each, in base64. */
  readonly waveform?: string;
  /** A base64 image of about 20 pixels, shown blurred while the full image loads. */
  readonly preview?: string;
  /** A thumbnail, stored as a separate file. */
  readonly thumbnail?: Pick<MessageFile, "id" | "key" | "size" | "type">;
}

/** A message's reply thread, mentions and origin. In messages that come directly from an {@link Encryption}, `unmarked` sets them. */
export interface MessageExtras {
  /** The id of the root message, if this is a reply in its thread. */
  readonly rootId?: string;
  /** The ids of the mentioned users. */
  readonly mentions?: readonly string[];
  /** The mentioned user groups, with their handles at the time of the send. */
  readonly groupMentions?: readonly { readonly id: string; readonly handle: string }[];
  /** Whether the message mentions everyone. */
  readonly mentionAll?: boolean;
  /** Whether the text has the syntax of a mention that is not meant as one. */
  readonly ignoresMentions?: boolean;
  /** Whether the sender forwarded the message from another thread. */
  readonly forwarded?: boolean;
  /** The application's own data. Readable threads only. */
  readonly metadata?: Readonly<Record<string, unknown>>;
}

/** The poll of a new message, whose text is the question. */
export interface PollOptions {
  /** 2 to 20 texts of up to 256 bytes. */
  readonly options: string[];
  /** Whether a voter may choose several options. Default: `false`. */
  readonly multiple?: boolean;
  /** Whether the voters are hidden from all users. Default: `false`. */
  readonly anonymous?: boolean;
}

/** A message as stored on this device. */
export interface KeptMessage extends MessageExtras {
  /** A reply's position under its root, from 1. Readable threads only. */
  readonly replyNumber?: number;
  /** The replies under this message, without deleted ones. Readable threads only; in encrypted ones, call `replyThreads`. */
  readonly replies?: { readonly count: number; readonly lastReplyId: string; readonly lastReplyAt: string };
  readonly id: string;
  readonly threadId: string;
  /** The message's sequence number among the thread's events. */
  readonly seq: number;
  readonly senderId: string;
  readonly senderDeviceId: string;
  /** Set if the application's back end posted it. No participant can write or change a system message. */
  readonly system?: boolean;
  /** The incoming webhook that wrote it. `senderId` is then the webhook's creator. */
  readonly webhook?: PostingWebhook;
  /** The sequence number assigned by the sending device. */
  readonly clientSeq: number;
  /** RFC 3339. */
  readonly createdAt: string;
  /** RFC 3339. Absent if the message was never edited. */
  readonly editedAt?: string;
  /** The id of the message that this one replies to. */
  readonly replyTo?: string;
  readonly kind: MessageKind;
  /** The message text. For a message with attachments this is the caption, which may be empty. */
  readonly text: string;
  readonly files?: readonly MessageFile[];
  readonly reactions: readonly { readonly emoji: string; readonly by: string }[];
  /** The poll whose question is `text`. Readable threads only. Only a response or a vote on this device sets `own_votes`. */
  readonly poll?: Poll;
  /** The previews that the server fetched for links in `text`. Readable threads only. */
  readonly linkPreviews?: readonly LinkPreview[];
  /** Structured content to display in place of `text`, or below it if the message has `stream`. Readable threads only. */
  readonly card?: Card;
  /** The server's copies of the pictures that `card` names by URL. */
  readonly cardPictures?: readonly CardPicture[];
  /** The name and icon that a bot chose for this message. Display them only with a label that marks the sender as a bot. */
  readonly persona?: Persona;
  /** Set for a reply that also belongs to the main timeline. */
  readonly broadcast?: boolean;
  /** Set for a streamed reply. While it is open, `text` is its last checkpoint. */
  readonly stream?: Stream;
  /** Whether decryption is deferred: the message arrived in a replay and is decrypted when the `caught_up` frame is processed. */
  readonly waits: boolean;
}

/** The result of processing a frame or a list of messages. */
export interface Taken {
  /** New or changed messages, as stored. */
  readonly messages: readonly KeptMessage[];
  /** Ids of messages that turned out to be device-to-device control messages. Stop displaying them. */
  readonly removed: readonly string[];
  /** Whether a resend must be requested or performed. If true, call {@link Encryption.recover} soon. */
  readonly recover: boolean;
}

/** A device or key change that should be shown to the user. */
export type DeviceNews =
  /** A known user added a device that is not signed by their known account key. */
  | { readonly type: "new_device"; readonly userId: string; readonly deviceId: string }
  /** A device's keys changed, or it presents a new account key. */
  | { readonly type: "new_keys"; readonly userId: string; readonly deviceId: string }
  | { readonly type: "gone"; readonly userId: string; readonly deviceId: string }
  /** A device's published keys failed verification. No messages are sent to it. */
  | { readonly type: "not_believed"; readonly userId: string; readonly deviceId: string; readonly reason: string }
  /** A new member joined the conversation, and messages are now also encrypted for them. */
  | { readonly type: "joined"; readonly userId: string }
  /**
   * A group's recipients differ from those that this device last encrypted for, or was given in {@link Encryption.pinMembers}. The change
   * is reported before the next message is encrypted, even if the server sent no `thread` frame for it, and can be reported twice.
   */
  | { readonly type: "recipient_added" | "recipient_removed"; readonly userId: string; readonly threadId: string }
  /**
   * The server lists this user in a signed group, but no authorized member signed the addition, so the user receives no keys. It can be
   * this device's own user. It is reported whenever the group's recipients are fetched.
   */
  | { readonly type: "member_unverified"; readonly userId: string; readonly threadId: string }
  /** A device that was reported as `new_device` or `new_keys` has been linked to the user's known account key. Remove the warning. */
  | { readonly type: "device_signed"; readonly userId: string; readonly deviceId: string }
  /**
   * A device requested a resend, but it is not covered by the safety number shown to the user, or it is an unverified device of the user's
   * own account. The messages are held until {@link Encryption.agreeToResend} or {@link Encryption.approveDevice} is called.
   */
  | { readonly type: "resend_held"; readonly userId: string; readonly deviceId: string; readonly count: number };

/** A change of another user's keys that this user has not accepted. */
export interface KeyWarning {
  /** Identifies the change in {@link Encryption.acceptKeys}. */
  readonly id: string;
  readonly userId: string;
  readonly deviceId: string;
  readonly type: "new_device" | "new_keys";
  /** When the change was detected, in milliseconds since 1970. */
  readonly at: number;
  /** Whether messages to the user wait because of it. See {@link Encryption.holdForVerified}. */
  readonly holdsMessages: boolean;
}

/** Whether a signed group can be managed, and how it relates to others. */
export interface GroupStatus {
  /** No active admin can sign, or the membership log is full. An admin should continue the group. */
  readonly isStuck: boolean;
  /** The group that this one verifiably continues. */
  readonly continues: string | null;
  /** The group that an admin named when closing this one. Messages are sent there if its own status has this one under `continues`. */
  readonly continuedIn?: string;
  /** The users who have signed rights but are not participants. They would receive keys if the server listed them. */
  readonly absent: readonly string[];
}

/** A member of a signed group whose addition this device has verified. */
export interface SignedMember {
  readonly userId: string;
  /** Whether the member is an admin, and is not known to have lost the account key with which they were appointed. */
  readonly isAdmin: boolean;
  /** Whether other members accept the additions and links that this member signs. */
  readonly canAdd: boolean;
  /** Whether a known device of the member runs a release that does not verify members. */
  readonly isOutdated: boolean;
}

/** A change to a signed group. `open` and `close` set whether every member may add members, and `revoke` ends an invite link. */
export type MembershipAction = "add" | "remove" | "promote" | "demote" | "open" | "close" | "revoke";

/** The `membership_entry` of a request, and the group that the response must name. */
export interface SignedEntry {
  readonly threadId: string;
  readonly entry: string;
}

/** A message in the send queue. */
export interface QueuedMessage extends MessageExtras {
  readonly poll?: PollOptions;
  readonly card?: Card;
  /** Whether it starts a streamed message. */
  readonly streaming?: boolean;
  /** @internal The seconds after which the message disappears. */
  readonly ttlSeconds?: number;
  readonly clientSeq: number;
  readonly threadId: string;
  readonly text: string;
  readonly replyTo?: string;
  readonly files?: readonly MessageFile[];
}

/** The optional parts of a message. */
export interface QueueOptions {
  /** The id of the message to reply to. */
  readonly replyTo?: string;
  /** Up to 16 files that are already uploaded. */
  readonly files?: readonly MessageFile[];
}

/** The state of a new device's request for message history from the user's other devices. */
export type KeyRequest =
  | { readonly state: "waiting" }
  /**
   * The user must enter `code` on the other device. Once `answered` is true, ask the user whether that device accepted the code, and pass
   * the reply to {@link Encryption.confirmLink}. Never confirm without asking: a dishonest server can answer too. A chat sets
   * `confirmed` instead if it has verified the other device's receipt; the transfer then starts with the next poll.
   */
  | { readonly state: "code"; readonly code: string; readonly answered?: boolean; readonly confirmed?: boolean }
  /** A wrong code was entered or the user declined, which ends this request. Call {@link Encryption.askForKey} to start a new one. */
  | { readonly state: "refused" }
  /** The transfer is complete. `messages` is the number of restored messages. */
  | { readonly state: "restored"; readonly messages: number };

/** The state of the device to which this device offered its message history. */
export type KeyOffer =
  | { readonly state: "waiting" }
  /** The other device is displaying the code to pass to {@link Encryption.giveKey}. */
  | { readonly state: "shown" }
  /** The other device restarted or cancelled its request. Call {@link Encryption.offerKey} to respond to a new request. */
  | { readonly state: "withdrawn" };

/** The state of the user's backup. */
export type BackupState =
  | { readonly state: "none" }
  /** This device writes to the backup. */
  | { readonly state: "own"; readonly recoveryKey: string }
  /** This device has the backup key but not all messages yet. {@link Encryption.resumeRestore} fetches the rest. */
  | { readonly state: "restoring" }
  /** Another device created the backup, possibly replacing this device's backup. This device cannot decrypt it. */
  | { readonly state: "other" };

/** A number that two users compare to rule out a man-in-the-middle attack. Both must see the same digits. */
export interface SafetyNumber {
  /** 60 digits in twelve groups. Absent while the other user has no device. */
  readonly digits?: string;
  /** The number of the other user's devices that the safety number covers. */
  readonly devices: number;
  /** How many of those devices are not signed by an account key. Adding or removing such a device changes the number. */
  readonly unsigned?: number;
}

/** Why an encryption operation failed. */
export interface EncryptionFailure {
  /**
   * The server's error code if it rejected a request. Otherwise `nobody` (no recipient has a device yet), `changing` (the device list
   * changed on every attempt), `too_long`, `unexpected_recipient` (the server lists a third user in a direct thread), `unreachable`,
   * `invalid_membership` (the server withholds or has replaced a signed group's log), `keys_changed` (see
   * {@link Encryption.holdForVerified}), `not_linked` (this device lacks the account key),
   * `in_use` (another tab or process has the store open), `locked` (see `lockEncryption`), `store` or `closed`.
   */
  readonly code: string;
  readonly message: string;
  /** Whether a retry may succeed. */
  readonly retryable: boolean;
  /** Set in a browser if the module was loaded, but its store could not be opened, read or written. */
  readonly inStore?: boolean;
}

/** Thrown by all methods of {@link Encryption}. */
export class EncryptionError extends Error implements EncryptionFailure {
  readonly code: string;
  readonly retryable: boolean;
  declare readonly inStore?: boolean;

  constructor({ code, message, retryable, inStore }: EncryptionFailure) {
    super(message);
    this.name = "EncryptionError";
    this.code = code;
    this.retryable = retryable;
    if (inStore) this.inStore = true;
  }
}

/** The location of a device's store. A browser uses `indexeddb` if it provides no file system, which usually means a private window. */
export type StoreKind = "file" | "indexeddb" | "memory";

/** Options for opening a device's encryption. */
export interface EncryptionOptions {
  readonly userId: string;
  readonly deviceId: string;
  /** The user's tenant. A browser keeps the stores of different tenants apart. */
  readonly tenant?: string | undefined;
  readonly call: CallCluster;
  readonly onNews?: (news: DeviceNews) => void;
  /** Default: `persistent`. Falls back to `memory` in browsers that do not support persistent storage. */
  readonly storage?: "persistent" | "memory";
  /** In a browser, rejects with `store` instead of creating new keys if the persistent store is missing. */
  readonly mustExist?: boolean;
  /** Called in a browser if the store has failed and cannot be opened again. */
  readonly onStoreLost?: () => void;
}

/**
 * A device's end-to-end encryption. Only one tab or process can have it open at a time.
 *
 * After each connect, call {@link connected}; after the first, also call {@link publish}. Pass every realtime frame to {@link take}
 * before acknowledging it. To send messages, call {@link queue} and then {@link deliver}, one message at a time in queue order.
 *
 * A custom implementation can omit the optional methods. The built-in one is a {@link FullEncryption}.
 */
export interface Encryption {
  /** Whether keys and messages survive a restart. */
  readonly isPersistent: boolean;
  /** Where keys and messages are stored. */
  readonly store?: StoreKind;

  /** Publishes this device's keys and replenishes its one-time keys. Also call it on a `prekeys_low` frame. */
  publish(): Promise<void>;
  /** Republishes this device's keys if the server no longer has them, and returns whether it did. Call it after a reconnect. */
  publishIfGone(): Promise<boolean>;

  /**
   * Signals that the server has lost data, for example in a restore. It durably replaces this device's group keys, forgets which devices
   * hold them, and discards the ciphertexts of queued messages. Call it before adopting the new history token, while no {@link deliver} or
   * {@link edit} is running, and call {@link publishIfGone} afterward. It must send no request, and be safe to repeat.
   */
  historyChanged?(): Promise<void>;

  /** Signals a new connection: frames until `caught_up` are a replay, and device changes may have been missed. */
  connected(): Promise<void>;
  /** Processes an unmodified realtime frame: `msg`, `edit`, `del`, `reaction`, `device` or `caught_up`. Other frames are ignored. */
  take(frame: object): Promise<Taken>;
  /** Processes messages from the REST API, such as those that fill a `gap` or a page of history. */
  takeMessages(messages: readonly object[]): Promise<Taken>;
  /**
   * Requests resends of undecryptable messages and serves other devices' resend requests. Returns the number of milliseconds until it
   * should be called again, or `null` if no further call is needed.
   */
  recover(): Promise<number | null>;

  /**
   * Fetches the group keys that stored messages are waiting for, and returns the messages that became readable. Call it before
   * {@link recover}.
   */
  fetchKeys?(): Promise<Taken>;

  /**
   * Records a thread's members as the user first saw them. A `direct` thread is then never encrypted for anyone else, and changes to a
   * group are reported as `recipient_added` and `recipient_removed`. A later call for a group has no effect. A later `direct` call rejects
   * with `unexpected_recipient` if the thread is pinned as a group or would have a third user. A thread that was never pinned is pinned
   * when this device first sends to it.
   */
  pinMembers?(threadId: string, memberIds: readonly string[], direct: boolean): Promise<void>;
  /**
   * Returns the kind that applies to a thread: `e2e` if this device has ever seen it as encrypted, and otherwise `reported`, the kind
   * that the server reports. A report of `e2e` is stored permanently, and stored or queued encrypted messages count too. Never send
   * plain text to such a thread, or display `content` in it.
   */
  pinEncryption?(threadId: string, reported?: ThreadEncryption): Promise<ThreadEncryption | null>;

  /** Returns the verified members of a signed group, or `null` for any other thread. `fetchesDevices` first updates their devices. */
  signedMembers?(threadId: string, fetchesDevices: boolean): Promise<SignedMember[] | null>;
  /**
   * Signs the creation of a group, or returns `null` if this device lacks the account key. The `api` of a client or chat calls this and
   * the next three methods automatically.
   */
  signNewGroup?(idempotencyKey: string, memberIds: readonly string[]): Promise<SignedEntry | null>;
  /** Signs a change to users or invites. If the user is not authorized, it applies only to the user's own messages. */
  signMembership?(threadId: string, action: MembershipAction, ids: readonly string[]): Promise<void>;
  /** Signs a new invite, and returns its code with a secret appended. A limit of 0 means none. */
  signInvite?(threadId: string, inviteId: string, code: string, lifetimeSeconds: number, maxUses: number): Promise<string>;
  /** Signs this user's join with such a code. */
  signJoin?(code: string): Promise<SignedEntry>;
  /** Returns `null` unless the thread is a signed group. */
  groupStatus?(threadId: string): Promise<GroupStatus | null>;
  /**
   * Creates a signed group with the title and the verified, active members of another one, and returns its id. This user is its admin. A
   * repeated call returns the same group. `Messenger.continueGroup` also copies the settings and closes the old group.
   */
  continueGroup?(threadId: string): Promise<string>;

  /** Queues a message and returns its `clientSeq`. */
  queue(threadId: string, text: string, options?: QueueOptions): Promise<number>;
  /** Returns the queued messages of all threads, in queue order. */
  waiting(): Promise<QueuedMessage[]>;
  /**
   * Sends a queued message to all devices of the given users. Returns the committed message, or `null` if it is no longer queued. After
   * an error the message stays queued, and the next call resends the same bytes.
   */
  deliver(clientSeq: number, memberIds: readonly string[]): Promise<KeptMessage | null>;
  /** Removes a message from the queue. If a send was already attempted, the message may still have been delivered. */
  giveUp(clientSeq: number): Promise<void>;
  /** Edits a message sent from this device. `reason` is not encrypted. */
  edit(threadId: string, messageId: string, text: string, memberIds: readonly string[], reason?: string): Promise<KeptMessage | null>;

  /** Returns a thread's locally stored messages, oldest first: the latest `count`, or the last `count` before `beforeId`. */
  history(threadId: string, count: number, beforeId?: string): Promise<KeptMessage[]>;
  /** Returns up to 49 earlier versions of an encrypted message that this device has stored, oldest first, without the current one. */
  versions?(threadId: string, messageId: string): Promise<KeptMessage[]>;
  /** Returns the latest locally stored message of each thread. */
  latest(): Promise<KeptMessage[]>;
  /** Searches locally stored messages for `text`, ignoring case, accents and character width. Returns the newest first. */
  search(text: string, count: number, threadId?: string): Promise<KeptMessage[]>;
  /**
   * Returns the read marker to report once all messages up to `shownTo` have been displayed. The marker stops before the first message
   * that may still be recovered. Returns `null` if no message counts as read.
   */
  readUpTo(threadId: string, shownTo: string): Promise<string | null>;

  /** Fetches a user's current devices and returns the safety number. Later changes to that user's keys are reported. */
  safetyNumber(userId: string): Promise<SafetyNumber>;
  /** Returns the warnings about other users, without a request. They can change with news, a restore and {@link backUp}. */
  keyWarnings?(): Promise<KeyWarning[]>;
  /** Dismisses these warnings and trusts their keys. Pass only the ids of warnings that the user has seen. */
  acceptKeys?(userId: string, ids: readonly string[]): Promise<void>;
  /** Records the `digits` that the user has compared, or clears them. If they are current, the keys that they cover are accepted. */
  setVerified?(userId: string, digits: string | null): Promise<void>;
  /** Returns the recorded digits. The contact is verified while they equal those of {@link safetyNumber}. */
  verifiedNumber?(userId: string): Promise<string | null>;
  /**
   * Makes {@link deliver}, {@link edit} and {@link recover} reject with the retryable code `keys_changed` while a verified recipient has
   * a device with a warning. It is off whenever the encryption is opened.
   */
  holdForVerified?(isOn: boolean): Promise<void>;
  /** Confirms that the user agrees to resend the held messages (`resend_held`) to the devices of `userId`, or of all users. */
  agreeToResend(userId?: string): Promise<void>;

  /**
   * Fetches the user's own devices and returns the ids of those that need a warning: they receive the user's messages, but were neither
   * linked nor approved. A device without the account key reports only devices that appeared after its first check. Call it after
   * connecting and whenever the user's own devices change.
   */
  unverifiedDevices?(): Promise<string[]>;
  /** Confirms that one of {@link unverifiedDevices} belongs to the user. It can then request past messages from this device. */
  approveDevice?(deviceId: string): Promise<void>;
  /** Returns whether this device has the account key. If not, contacts see it as unsigned until it is linked or the backup is restored. */
  hasAccountKey?(): Promise<boolean>;
  /**
   * Replaces the account key, for example after a device was stolen or all linked devices were lost. Contacts are warned, and the user's
   * other devices must be linked again unless they share this device's recovery key. After a theft, call {@link endBackup} first, because
   * the thief has that key too.
   */
  resetAccountKey?(): Promise<void>;

  /**
   * Returns the recovery key of the backup that this device writes to, or `null`. The key is seven groups of four letters and digits,
   * which the user should save. Another device may have deleted or replaced the backup; {@link backupState} checks with the server.
   */
  recoveryKey(): Promise<string | null>;
  /** Fetches the current state of the backup. */
  backupState(): Promise<BackupState>;
  /**
   * Creates an encrypted backup of all messages on the server and returns the recovery key, which is required to decrypt it. Rejects with
   * `backup_exists` if another device has created a backup; restore or delete that one first.
   */
  beginBackup(): Promise<string>;
  /**
   * Uploads a batch of messages that are not backed up yet, and returns whether there may be more. Call it periodically. Does nothing if
   * there is no backup.
   */
  backUp(): Promise<boolean>;
  /**
   * Restores the messages that this device is missing and returns their number. The device then writes to this backup. Rejects with
   * `wrong_recovery_key` if the key is incorrect. Use {@link resumeRestore} to continue an interrupted restore.
   */
  restoreBackup(recoveryKey: string): Promise<number>;
  /**
   * Resumes an interrupted restore, however it was started. Returns the number of additional messages, or `null` if there was nothing to
   * resume. Call it after connecting, because the device may have been closed during a restore.
   */
  resumeRestore(): Promise<number | null>;
  /** Deletes the backup, regardless of which device created it. */
  endBackup(): Promise<void>;

  /** On a new device, requests the message history from the user's other devices. Then poll {@link asked} every second. */
  askForKey(): Promise<void>;
  /**
   * Returns the state of the request. A non-retryable error ends the request. After a retryable error, call it again: once the correct
   * code has been entered, an interrupted transfer resumes.
   */
  asked(): Promise<KeyRequest>;
  /**
   * Reports whether the other device accepted the code, according to the user. The transfer starts with the next call to {@link asked}. If
   * `accepted` is false, the answer is discarded and the request ends as `refused`.
   */
  confirmLink?(accepted: boolean): Promise<void>;
  /** Returns the ids of the user's devices that are requesting message history. */
  askingDevices(): Promise<string[]>;
  /**
   * Responds to a requesting device, which then displays a code. Poll {@link offered} every second, and pass the code that the user
   * enters to {@link giveKey}.
   */
  offerKey(deviceId: string): Promise<void>;
  /** Returns the state of the offer. A non-retryable error may indicate a man-in-the-middle attack. */
  offered(): Promise<KeyOffer>;
  /** Returns whether the other device is displaying its code. {@link offered} returns the full state. */
  isShown(): Promise<boolean>;
  /** Transfers all messages if the code is correct, and returns whether it was. A wrong code ends the offer. */
  giveKey(code: string): Promise<boolean>;

  /** Closes the store and releases its lock. */
  close(): Promise<void>;
}

/** An {@link Encryption} that has all optional methods, as `openEncryption` returns it. */
export type FullEncryption = Required<Omit<Encryption, "store">> & Pick<Encryption, "store">;
