// The values of the stores. They are plain data, because they are sent between tabs and stored on the device.

import type { Card, CardPicture, Form, LinkPreview, Persona, Poll, PostingWebhook, StreamState, SuggestedPrompt } from "../index.js";

/** Milliseconds since 1970. */
export type Millis = number;

export interface Person {
  id: string;
  /** The name to display. It is never empty. */
  name: string;
  username: string | null;
  /** The text of the user's status. Use {@link statusOf}, which applies the expiry. */
  about: string | null;
  statusEmoji?: string;
  statusExpires?: Millis;
  picture: string | null;
  /** Whether the account was deleted. */
  deleted?: boolean;
  /** Whether the account belongs to a program. */
  bot?: boolean;
  /** Whether an admin has designated the account for support or notices. */
  service?: boolean;
  /** Whether the user can see only the threads that they were added to. */
  guest?: boolean;
  /** Whether the account was deactivated. Its history remains, and it can be reactivated. */
  deactivated?: boolean;
}

/** What a user displays beside their name. At least one of `text` and `emoji` is not empty. */
export interface UserStatus {
  text: string;
  emoji: string;
  expires: Millis | null;
}

/** A section of the sidebar that the user has created. */
export interface OwnSection {
  id: string;
  name: string;
  threads: string[];
}

/** The rules that operators set for a thread. 0 seconds forbids editing or deleting, and turns slow mode off. */
export interface Limits {
  editSeconds: number;
  deleteSeconds: number;
  maxPins: number;
  slowModeSeconds: number;
}

/** A result of the people search. */
export interface FoundPerson extends Person {
  /** The number of contacts that this user shares with them; 0 if it is unknown. */
  mutual: number;
}

/** A user group, as the composer suggests it. */
export interface MentionableGroup {
  id: string;
  /** The name in a mention, without the `@`. */
  handle: string;
  name: string;
  /** The number of members. */
  members: number;
}

export interface Presence {
  status: "online" | "away" | "offline";
  lastSeen: Millis | null;
}

export interface Member {
  id: string;
  admin: boolean;
  joined: Millis;
}

export interface Reaction {
  emoji: string;
  by: string[];
}

/** A change to the user's own reaction that the server has not accepted. */
export interface UnsentReaction {
  emoji: string;
  /** Whether it adds or removes the reaction. */
  on: boolean;
  /** The error code if it was rejected, or `null` while it waits. */
  error: string | null;
}

/** The topmost visible row of a list that is not scrolled to its end. */
export interface ReadingPosition {
  /** The id of the row's message, or of the message before it. */
  id: string;
  /** The row's key, if the row is not that message. */
  key?: string | undefined;
  /** How many pixels of the row are above the visible area. */
  above: number;
}

/** A file of a message. */
export interface Attachment {
  /** The asset id, or a local id until the file is uploaded. */
  id: string;
  name: string | null;
  /** The media type. The sender sets it, so it must not be trusted. */
  type: string;
  size: number;
  width: number | null;
  height: number | null;
  duration: Millis | null;
  /** Recorded for the message, as opposed to music. */
  voice: boolean;
  /** Loudness, 0 to 255 each. */
  waveform: number[] | null;
  /** A `data:` URL of a few pixels. */
  preview: string | null;
  hasThumbnail: boolean;
  /** The upload progress from 0 to 1, or `null` once the upload is complete. */
  progress: number | null;
  /** The error code of a failed upload. */
  error: string | null;
}

/** How a message can be read: `plain` came unencrypted, `absent` was not meant for this device. */
export type Content = "plain" | "encrypted" | "unreadable" | "absent" | "deleted" | "expired";

export interface Extras {
  /** The root of the reply thread that the message belongs to. */
  rootId?: string;
  forwarded?: boolean;
}

export interface Message extends Extras {
  /** A ULID, in the thread's order. One that is still to be sent has an id that follows all of them ({@link pendingId}). */
  id: string;
  thread: string;
  /** The thread's event number; 0 while it is to be sent. */
  seq: number;
  sender: string;
  /** Set if the application's back end posted it. `sender` then owns the API key, and need not be a member. */
  system?: boolean | undefined;
  /** The incoming webhook that wrote it. `sender` created the webhook and chose its name, so label the name as a webhook's. */
  webhook?: PostingWebhook | undefined;
  /** The same before and after it was sent. */
  key: string;
  at: Millis;
  content: Content;
  /** With files their caption, which may be empty. */
  text: string;
  files: Attachment[];
  edited: Millis | null;
  expires: Millis | null;
  replyTo: string | null;
  /** The users that it mentions by name. */
  mentions?: readonly string[];
  /** The user groups that it mentions. `own` is set for those that this user belongs to. */
  groupMentions?: readonly { id: string; handle: string; own?: boolean }[];
  mentionAll?: boolean;
  /** How the sender asked for it to notify. Set only in the change that reports its arrival. */
  notify?: "silent" | "normal" | "urgent";
  /** The user deleted it for themselves. It is not displayed. */
  hidden?: boolean;
  /** The server has lost it, for example in a restore, and only this device's copy remains. Offer no action that needs the server. */
  lost?: boolean;
  /** Includes the user's changes that are waiting to be sent. */
  reactions: Reaction[];
  unsentReactions?: readonly UnsentReaction[];
  /** The poll whose question is `text`. */
  poll?: Poll | undefined;
  linkPreviews?: readonly LinkPreview[] | undefined;
  /** The application's own data, which the sender can change. Readable threads only. */
  metadata?: Readonly<Record<string, unknown>> | undefined;
  /** Structured content to display in place of `text`, or below it if the message has `stream`. */
  card?: Card | undefined;
  /** The server's copies of the pictures that `card` names by URL. */
  cardPictures?: readonly CardPicture[] | undefined;
  /** The name and icon that a bot chose for this message. Display them only with a label that marks the sender as a bot. */
  persona?: Persona | undefined;
  /** Set for a reply that also belongs to the main timeline. */
  broadcast?: boolean | undefined;
  /** The state of a streamed reply. While it is `open`, `text` grows. */
  stream?: StreamState | undefined;
  /** The state of an unsent message, or `null` once it is committed. */
  outgoing: "waiting" | "failed" | null;
  /**
   * Why it failed, as an error code. For a waiting message, why it is delayed: `nobody` means that no recipient has a device yet, and
   * `behind_upload` that an earlier message is still uploading its files.
   */
  error: string | null;
  /** The server's explanation of why it rejected the message. Display it only in a readable thread. */
  reason?: string | undefined;
}

/** A bot's message that only this user can see. It is not stored. */
export interface PrivateMessage {
  id: string;
  thread: string;
  rootId?: string | undefined;
  sender: string;
  at: Millis;
  text: string;
  card?: Card | undefined;
  /** Identifies the card in a `click` call. */
  state?: string | undefined;
}

/** A form that a bot has opened on this device. */
export interface OpenForm {
  /** It does not change when the bot updates or replaces the form. */
  key: string;
  id: string;
  thread: string;
  bot: string;
  form: Form;
  /** Identifies the form in a `click` call. */
  state: string;
  notifyOnCancel: boolean;
}

/** A range of a message's text, in UTF-16 code units. */
export interface Highlight {
  start: number;
  end: number;
}

/** A message that matches a search. */
export interface Hit {
  message: Message;
  highlights: Highlight[];
  /** Set if the message is in a public channel that the user has not joined. */
  channel?: { title: string };
}

/** The kind of a thread, as the API names it: end-to-end encrypted, or readable by the server. */
export type Kind = "e2e" | "server";

/** The ids of the latest messages that a member has received and read. */
export interface Mark {
  delivered: string;
  read: string;
  /** The server does not expect the member to read, for a reason that the profile may not show. The member's next receipt clears it. */
  passive?: boolean;
}

/** Something that happened to a group. */
export interface Note {
  /** The thread's event number. One event may leave two notes. */
  seq: number;
  at: Millis;
  kind: "added" | "removed" | "title" | "about" | "picture" | "admin" | "dismissed" | "rules" | "continued";
  /** The user who made the change, or empty if no frame announced it. Users who add or remove themselves join or leave. */
  by: string;
  /** Whom it is about. */
  who: string;
  /** The new title, or the address of the new picture; empty if there is none now. */
  title: string;
  /** For a change that no frame announced: the time of the newest message when it was detected. */
  after?: Millis;
  /** The server's history has changed since, so a later event can have the same or a lower `seq`. */
  beforeReload?: boolean;
}

/** What an app has set in a reply thread. */
export interface AssistantThread {
  thread: string;
  root: string;
  bot: string;
  title?: string;
  /** It ends with an empty `text`, with the bot's next reply, or after 2 minutes. Display the `loading` texts in turn, if there are any. */
  status?: { text: string; loading: string[]; at: Millis };
  /** They are offered until the user's next reply. */
  prompts?: { title: string | null; items: SuggestedPrompt[]; at: Millis };
}

export interface Channel {
  /** Whether anyone can find and join it. */
  public: boolean;
  /** The number of members. `Thread.members` lists only this user and some admins. */
  count: number;
  /** An archived channel is read-only. */
  archived: boolean;
  /** Whether new accounts join it. */
  default?: boolean;
  /** Whether only its admins can list its members. */
  hidesMembers?: boolean;
}

/** The state of a reply thread that this user follows. */
export interface Followed {
  unread: number;
  /** Whether the counts are lower bounds, which can be 0. */
  unreadPartial?: boolean;
  /** How many unread replies mention this user. */
  mentions: number;
  /** The last reply that was read. */
  read: string;
  /** The newest reply that is counted. */
  last: string;
}

/** Which messages of a thread notify the user. `mentions` includes keywords and replies in followed reply threads. */
export type NotificationLevel = "all" | "mentions" | "none";

export type Action = "post" | "add_members" | "pin" | "edit_details" | "mention_all";

export interface Thread {
  id: string;
  /** Also set for a channel. */
  group: boolean;
  channel?: Channel | undefined;
  /** The data that applications have attached. Members can write it, so it must not be trusted. */
  metadata?: Record<string, unknown> | undefined;
  /** The signed group that this one continues. `historyStore` includes its messages. */
  continues?: string;
  /** The group in which an admin has continued this one. Lead the user there instead of offering a composer. */
  continuedIn?: string;
  /** Who may do what, as the API reports it. Use {@link may}. */
  rules?: Partial<Record<Action, string>> | undefined;
  /** An unread message mentions this user. */
  mentioned?: boolean;
  /** A reply under a root that this user does not follow mentions them, until the conversation is read up to this message. */
  orphanMention?: string;
  /** The followed reply threads, by root. */
  followed?: Record<string, Followed>;
  /** The user marked the thread as unread. */
  markedUnread?: boolean;
  /** The message from which the user marked it. Only this device knows it, because the read marker never moves back. */
  unreadFrom?: string | undefined;
  /** Whether the server can read the messages. Absent if the thread was stored by an earlier release, which means that it is encrypted. */
  readable?: boolean;
  /** The server has presented the thread both as encrypted and as readable. It is treated as encrypted. */
  disputed?: boolean;
  title: string | null;
  about: string | null;
  /** The address of a group's picture. */
  picture: string | null;
  members: Member[];
  /** Absent if the thread was stored by an earlier release. */
  created?: Millis;
  /** When something last happened. */
  active: Millis;
  /** The message to preview. It is a reply only if the device has no recent message of the conversation itself. */
  last: Message | null;
  /** The id of the newest known message. */
  newest: string;
  unread: number;
  /** Whether `unread` is a lower bound, which can be 0. */
  unreadPartial?: boolean | undefined;
  /** The id of the last message that this user has read. */
  read: string;
  /** The newest displayed message, if `read` was held back before a message that may still be recovered. */
  seen?: string;
  marks: Record<string, Mark>;
  mutedUntil: Millis | null;
  /** Absent if the user's default for this kind of thread applies. */
  level?: NotificationLevel | undefined;
  archived: boolean;
  favourite: boolean;
  hidden: boolean;
  state: "accepted" | "requested" | "declined";
  /** This user is no longer in it. */
  left: boolean;
  /** The thread was deleted. Only a change reports this, because a chat's stores omit such a thread until it is restored. */
  isDeleted?: boolean | undefined;
  pins: string[];
  /** The group's changes that this device has seen, oldest first. */
  notes: Note[];
  /** What was typed and not sent. */
  draft: string;
  /** The same for replies, by the id of their root. */
  replyDrafts?: Record<string, string>;
  /** The quotes and unfinished edits, by the root of the reply thread. The conversation itself has the key "". */
  draftModes?: Record<string, DraftMode>;
  /** Where the user was reading on this device, by the root of the reply thread. The conversation itself has the key "". */
  positions?: Record<string, ReadingPosition>;
  /** Seconds after which what is written here disappears; 0 = never. */
  ttl: number;
  /** The effective limits, which are loaded with the timeline. Use {@link limitsOf}. */
  limits?: Limits | undefined;
  /** When slow mode allows this user's next message, by this device's clock. */
  slowUntil?: Millis;
}

/** The message that a composer is quoting or editing. */
export interface DraftMode {
  kind: "reply" | "edit";
  /** The message's thread, which can be a group that this one continues. */
  thread: string;
  id: string;
  /** The text and the reason of an edit, once the user has changed them. */
  text?: string | undefined;
  reason?: string | undefined;
}

/** The draft of a thread, or of a reply under `root`. */
export function draftOf(thread: Thread, root: string | undefined): string {
  return root === undefined ? thread.draft : (thread.replyDrafts?.[root] ?? "");
}

/** A device of this person that asks for messages. */
export interface AskingDevice {
  device: string;
  /** As `Firefox`. */
  type: string | null;
  /** As `Linux`. */
  platform: string | null;
}

/** A device of this user that receives their messages, but was neither linked nor approved. The server supplies its description. */
export interface UnverifiedDevice extends AskingDevice {
  /** The name of the app or the API key. */
  name: string | null;
  signedIn: Millis | null;
}

/**
 * The state of earlier messages: this device is `new` and can restore them; there is a `backup` that it can't open; another
 * backup has `replaced` its own, or its own was `ended`; or a backup is `suggested`, because the user has an encrypted conversation
 * and has saved neither a passkey nor a recovery key.
 */
export type Offer = "new" | "backup" | "replaced" | "ended" | "suggested" | null;

/**
 * How long the browser keeps this device's messages: permanently (`durable`), until it needs the space or the site is unused (`evictable`),
 * until a `private` window closes, or until the page closes, because it has only `memory` or the page is `insecure` (plain HTTP).
 */
export type Durability = "durable" | "evictable" | "private" | "memory" | "insecure";

/**
 * The chat reconnects by itself while it is `offline`. It waits for `Chat.resume` after another client with the same device id has
 * `replaced` it, or the server has `refused` it. While the user or the device is `suspended`, unsent messages fail and new ones are
 * rejected. The chat reconnects by itself when the suspension is lifted.
 */
export type Connection = "connecting" | "online" | "offline" | "replaced" | "refused" | "suspended";

export interface Snapshot {
  me: Person;
  device: string;
  connection: Connection;
  durability: Durability;
  keyStoreError?: string | null;
  /** The users that this user has blocked. */
  blocks: string[];
  threads: Thread[];
  people: Person[];
  presence: [string, Presence][];
  offer: Offer;
  asking: AskingDevice[];
  unverified: UnverifiedDevice[];
  keyNews: KeyNews[];
  sections?: OwnSection[] | undefined;
  privateMessages?: readonly PrivateMessage[];
  assistants?: readonly AssistantThread[];
}

/** A change of another user's devices or keys. */
export interface KeyNews {
  /** Identifies it in `dismissKeys`. */
  id?: string;
  /** Whether messages to the user wait until it is dismissed. Their `error` is `keys_changed`. */
  holdsMessages?: boolean;
  kind: "new_device" | "new_keys" | "gone" | "not_believed" | "joined" | "resend_held";
  user: string;
  device: string;
  at: Millis;
}

/** Per-user data on the server whose changes are announced. A change of the `account` is announced only by the next connection. */
export type Collection = "notification_preferences" | "sidebar" | "saved" | "reminders" | "scheduled_messages" | "inbox" | "trust" | "account";

export type Change =
  /** What was known when this device was last open, for as long as the engine starts. */
  | { t: "known"; me: Person; threads: Thread[]; people: Person[]; sections?: OwnSection[] | undefined }
  | { t: "sections"; sections: OwnSection[] }
  | { t: "connection"; state: Connection }
  | { t: "thread"; thread: Thread }
  /** A frame changed something about a thread that pages request themselves, such as a channel's members. */
  | { t: "event"; thread: string; op: string }
  | { t: "message"; message: Message }
  | { t: "message_gone"; thread: string; id: string }
  | { t: "private_messages"; messages: readonly PrivateMessage[] }
  | { t: "forms"; forms: readonly OpenForm[] }
  | { t: "assistants"; assistants: readonly AssistantThread[] }
  /** An app has published a new Home tab. */
  | { t: "app_home"; bot: string }
  /** An app suggests these messages in its direct conversation, outside any reply thread. */
  | { t: "app_prompts"; thread: string; title: string | null; items: SuggestedPrompt[] }
  | { t: "person"; person: Person }
  | { t: "presence"; user: string; presence: Presence }
  | { t: "typing"; thread: string; user: string; until: Millis }
  /** All warnings that were not dismissed, oldest first. */
  | { t: "keys"; news: KeyNews[] }
  | { t: "offer"; offer: Offer }
  | { t: "durability"; durability: Durability }
  | { t: "blocks"; users: string[] }
  | { t: "asking"; devices: AskingDevice[] }
  | { t: "unverified"; devices: UnverifiedDevice[] }
  /** The stored messages have changed or may be outdated, so pages must read them again. */
  | { t: "restored" }
  /** The server has lost data, for example in a restore. Nothing before `branchedAt` was lost. The stores update themselves. */
  | { t: "reload"; branchedAt: Millis | null }
  /** The engine must be replaced, so that it opens its stores again. */
  | { t: "restart" }
  /** A thread's messages or pins have changed without frames, for example by an import. */
  | { t: "imported"; thread: string }
  /** A collection changed on the server. Use `onChanged`, which also covers reconnects. */
  | { t: "changed"; what: Collection }
  | { t: "signed_out"; reason: string };

/** The id of a message that is still to be sent: `~` follows every character of a ULID. */
export function pendingId(number: number): string {
  return `~${number.toString(36).padStart(11, "0")}`;
}

export function isPending(id: string): boolean {
  return id.startsWith("~");
}

/** Whether there is something to read, hear or look at. */
export function isSaid({ content }: Message): boolean {
  return content === "plain" || content === "encrypted";
}

/** Whether a user joined a group after its creation. Pass the time of the oldest message, to exclude a user who was given the history. */
export function joinedLate({ group, channel, members, created }: Thread, user: string | undefined, oldest: Millis = Infinity): boolean {
  const joined = members.find((member) => member.id === user)?.joined;
  return group && channel === undefined && joined !== undefined && joined <= oldest && joined > (created ?? Math.min(...members.map((member) => member.joined)));
}

/** Whether the thread's rules allow a user to do something. The server enforces them. */
export function may({ group, channel, rules, members }: Thread, user: string | undefined, action: Action): boolean {
  if (channel?.archived) return false;
  const isForAdmins = group && (rules?.[action] ?? (action === "add_members" || action === "edit_details" ? "admins" : "everyone")) === "admins";
  return !isForAdmins || members.some(({ id, admin }) => id === user && admin);
}

/** When a user joined a channel; 0 in any other thread. The earlier history of a channel is never unread. */
export function unreadSince({ channel, members }: Thread, user: string | undefined): Millis {
  return (channel && members.find(({ id }) => id === user)?.joined) ?? 0;
}

export function unreadReplies(thread: Thread | undefined): number {
  return Object.values(thread?.followed ?? {}).reduce((sum, { unread }) => sum + unread, 0);
}

/** Whether a user wrote a message. A system message and the post of an incoming webhook are incoming even for their sender. */
export function isWrittenBy({ sender, system, webhook }: Pick<Message, "sender" | "system" | "webhook">, user: string | undefined): boolean {
  return sender === user && !system && !webhook;
}

export function isMentioned(message: Message, user: string | undefined): boolean {
  const { mentions, groupMentions = [], mentionAll } = message;
  return !isWrittenBy(message, user) && (mentionAll === true || groupMentions.some(({ own }) => own) || mentions?.includes(user ?? "") === true);
}

/** The other user of a direct conversation. */
export function partnerOf({ group, members }: Thread, user: string | undefined): string | null {
  return group ? null : ((members.find(({ id }) => id !== user) ?? members[0])?.id ?? null);
}

export function isMuted({ mutedUntil }: Thread): boolean {
  return mutedUntil !== null && mutedUntil > Date.now();
}

/** Whether the user has muted a thread or lowered its notification level. */
export function isQuiet(thread: Thread): boolean {
  return isMuted(thread) || (thread.level ?? "all") !== "all";
}

export function isUnread(thread: Thread): boolean {
  return thread.unread > 0 || thread.unreadPartial === true || thread.markedUnread === true || unreadReplies(thread) > 0;
}

/** Returns `null` if the user has no status, or if it has expired. */
export function statusOf(person: Person | null | undefined, now = Date.now()): UserStatus | null {
  const status = { text: person?.about ?? "", emoji: person?.statusEmoji ?? "", expires: person?.statusExpires ?? null };
  return (status.text || status.emoji) && (status.expires ?? Infinity) > now ? status : null;
}
