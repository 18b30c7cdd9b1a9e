// The actions of `Chat.call`. Arguments and results are plain data, because they are sent between tabs. A call is repeated if the tab that
// runs the engine closes during it, so calls that create something have a unique `key`.

import type { AppEventResult, Call, GroupStatus, KeyRequest, Membership, Message as WireMessage, NewAppEvent, PollOptions, RawAnswer } from "../../index.js";
import type { AskingDevice, DraftMode, Extras, FoundPerson, Hit, Kind, Member, MentionableGroup, Message, Millis, NotificationLevel, OpenForm, Person, Presence, Snapshot, UserStatus, ReadingPosition } from "../model.js";
import type { SectionEdit } from "../workspace/edits.js";

export interface RecipientInfo {
  user: string;
  state: "sent" | "delivered" | "read" | "failed";
  at: Millis | null;
}

export interface ReactionInfo {
  emoji: string;
  user: string;
  /** Null if the server did not record the time. */
  at: Millis | null;
}

/** One version of an edited message. */
export interface Version {
  at: Millis;
  /** Null if this device never decrypted the version. */
  text: string | null;
  reason: string | null;
}

export interface SafetyNumber {
  /** Sixty digits in groups of five, or null while the other has no device. */
  number: string | null;
  verified: boolean;
  /** Whether the user verified a different number earlier. */
  changed: boolean;
  /** How many of the other user's devices are not signed by their account key. */
  unsigned: number;
}

export interface BackupInfo {
  /** What opens the backup, if this device has it. */
  key: string | null;
  /** Whether this device has `key`, but the user has saved neither it nor a synced passkey on any device. */
  isKeyUnsaved: boolean;
  /** Whether there is a backup. */
  exists: boolean;
  /** Whether all messages that this device had a while ago are in it. */
  isWhole: boolean;
  /** Why it lacks something for now, as an error code. */
  problem: string | null;
}

/** What a sign-out would delete, from all tabs. */
export interface SignOutReport {
  /** The number of queued, held and failed messages, including uploads and edits in progress. */
  messages: number;
  /** The number of reactions that are waiting to be sent. Absent if there are none. */
  reactions?: number;
  drafts: number;
  /**
   * Where else the encrypted history is:
   * - `backup`: all of it is in the backup. With `unsaved_key`, the user has saved neither its recovery key nor a synced passkey.
   * - `incomplete`: the backup could not be updated.
   * - `devices`: this device does not back up, but the user has another one that is linked. With `none`, they do not.
   * - `server`: the chat has no encryption.
   * - `unknown`: the server or the key store is unavailable. Without the key store, `messages` omits encrypted ones.
   */
  history: "backup" | "unsaved_key" | "incomplete" | "devices" | "none" | "server" | "unknown";
  /** Set if this device has encrypted messages, and `history` shows no other complete copy. */
  isOnlyCopy?: boolean;
}

/** A slash command of a conversation. */
export interface Command {
  /** The start of a message that invokes it, such as `/deploy`. */
  invocation: string;
  description: string | null;
  usage: string | null;
  bot: string;
  /** Whether to invoke it with `runCommand` instead of a message. */
  isPrivate?: boolean;
}

export interface ThreadSettings {
  mutedUntil?: Millis | null;
  /** `null` selects the default for the kind of thread. */
  level?: NotificationLevel | null;
  archived?: boolean;
  favourite?: boolean;
  hidden?: boolean;
  state?: "accepted" | "declined";
}

/** A file as pages hand it over. */
export interface FileToSend {
  blob: Blob;
  name: string | null;
  type: string;
  width: number | null;
  height: number | null;
  duration: Millis | null;
  voice: boolean;
  /** Loudness, 0 to 255 each, 64 at most. */
  waveform: number[] | null;
  /** A `data:` URL of a few pixels, 1,024 bytes at most. */
  preview: string | null;
  thumbnail: Blob | null;
  /** Sends the GPS position of a photo or a video, which is otherwise removed. */
  keepLocation?: boolean;
}

/** Narrows a message search. `since` and `until` are exclusive. */
export interface SearchFilter {
  /** The id of the sender. */
  from?: string;
  since?: Millis;
  until?: Millis;
  hasFiles?: boolean;
  hasLink?: boolean;
}

/** The values of a form's fields, by block id. An unset field has none. */
export type FormValues = Record<string, string[]>;

/** What contains a button or a menu: a stored message, or the `state` of a private message or a form. */
export type ClickSource = { thread: string; id: string } | { state: string };

/** The names in a message that notified no one. */
export interface Unmentioned {
  /** The ids of users who are not in the group or channel. Blocked and deactivated users are omitted. */
  absent: string[];
  /** Names that fit several members, or are the full name of an unknown person, each with its `@`. */
  unclear: string[];
}

export interface Calls {
  snapshot(args: Record<string, never>): Snapshot;
  /** Sends an authenticated request for `Chat.api`. */
  request(args: Omit<Call, "signal" | "isStream" | "isFinal">): Omit<RawAnswer, "headers" | "stream"> & { headers: [string, string][] };
  /** Fetches a thread again, for example after a page has created, joined or changed it with a request. */
  syncThread(args: { thread: string }): null;
  /** Loads the profiles of users that a page displays. */
  wantPeople(args: { users: string[] }): null;
  /** Messages before one, oldest first; `more` says whether there are older ones. `downTo` asks for all from there on. */
  history(args: { thread: string; before: string | null; downTo?: string }): { messages: Message[]; more: boolean };
  message(args: { thread: string; id: string }): Message | null;
  /** Converts messages from a REST response, and decrypts them if necessary. One that the user deleted or cannot access is `null`. */
  resolveMessages(args: { messages: WireMessage[] }): (Message | null)[];
  /** Turns typed names into mentions, for a text that is sent to the server unencrypted. Rejects unless the thread is readable. */
  readableText(args: { thread: string; text: string }): string;
  /** Reports the names that notified no one in a text that was just sent, saved as an edit or scheduled. */
  unmentioned(args: { thread: string; text: string }): Unmentioned;
  /** Returns up to 20 user groups that match `query` and can be mentioned in the thread, best first. */
  findGroups(args: { thread: string; query: string }): MentionableGroup[];
  send(args: { thread: string; key: string; text: string; replyTo: string | null; files?: FileToSend[]; extras?: Extras; keepDraft?: boolean | undefined }): null;
  /** Lets a message with the error `behind_upload`, and all others in its thread, overtake the unfinished uploads before it. */
  sendNow(args: { thread: string; id: string }): null;
  forward(args: { from: string; id: string; to: string; key: string }): null;
  /** Sends the waiting messages of a thread in another one instead, except those with files. It has no effect unless they wait with `nobody`. */
  moveWaiting(args: { from: string; to: string }): null;
  /** Deletes up to 100 messages on all of this user's devices. */
  deleteForMe(args: { thread: string; ids: string[] }): null;
  /** Clearing the marker also marks the thread as read, unless `onlyMarker` is set. `from` sets `Thread.unreadFrom`. */
  markUnread(args: { thread: string; on: boolean; onlyMarker?: boolean; from?: string }): null;
  /** Applies the given changes to a reply thread, and updates `Thread.followed`. */
  replyThread(args: { root: string; following?: boolean; readUpTo?: string }): null;
  /** A page of replies from the server, oldest first. `cursor` continues with older ones. */
  replies(args: { thread: string; root: string; cursor: string | null }): { messages: Message[]; cursor: string | null };
  /** A page of the messages next to one, from the server, oldest first and without replies. `replies` has their number, by root. */
  neighbours(args: { thread: string; id: string; side: "earlier" | "later" }): { messages: Message[]; replies: Record<string, number>; more: boolean };
  /** A page of messages with files, like {@link Calls.replies}. It may be empty and still have a cursor. */
  media(args: { thread: string; cursor: string | null }): { messages: Message[]; cursor: string | null };
  /** A file of a message, or its thumbnail, opened. What this device has sent or shown is there without a connection, too. */
  file(args: { thread: string; message: string; id: string; thumbnail: boolean }): Blob;
  /** Bytes of a file from one place to another, without the rest of it. */
  part(args: { thread: string; message: string; id: string; from: number; to: number }): Blob;
  /** Sends a failed one again; its files go on where they broke off. */
  resend(args: { thread: string; id: string }): null;
  /** Deletes an unsent message and its files. With `emoji`, it deletes a rejected reaction to the message instead. */
  discard(args: { thread: string; id: string; emoji?: string }): null;
  /** The server can read `reason` in both kinds of thread. It is empty if the user gave none. */
  edit(args: { thread: string; id: string; text: string; reason: string }): null;
  /** The versions of a message, oldest first. If the server's list is unavailable, only those on this device, and `isComplete` is false. */
  versions(args: { thread: string; id: string }): { versions: Version[]; isComplete: boolean };
  /** The reactions to a message, newest first. */
  reactions(args: { id: string }): ReactionInfo[];
  /** Queues a poll in a readable thread, like {@link Calls.send}. The draft is unchanged. */
  sendPoll(args: { thread: string; key: string; question: string; poll: PollOptions; rootId?: string | undefined }): null;
  /** Replaces the user's vote with these option indexes. An empty list withdraws it. */
  vote(args: { thread: string; id: string; options: number[] }): null;
  /** Fetches `Poll.own_votes`, which no frame reports. */
  syncVote(args: { thread: string; id: string }): null;
  closePoll(args: { thread: string; id: string }): null;
  /** A page of the votes in a poll that is not anonymous. */
  pollVotes(args: { id: string; cursor: string | null }): { votes: { user: string; options: number[] }[]; cursor: string | null };
  /** Removes a link preview from one of the user's messages, for all members. */
  removeLinkPreview(args: { thread: string; id: string; preview: number }): null;
  /** Reports a click or a choice to the bot. It is never retried, and rejects with `bot_unavailable` if the bot does not respond. */
  click(args: { on: ClickSource; block: string; element: string; values?: string[] | undefined; inputs?: FormValues | undefined }): null;
  /** Returns the bot's errors by block id. Otherwise it returns `null`, and `Chat.forms` has the result. It is never retried. */
  submitForm(args: { form: OpenForm; inputs: FormValues }): Record<string, string> | null;
  /** Closes a form without submitting it. */
  closeForm(args: { form: OpenForm }): null;
  /** Removes a private message from this device. */
  dismissPrivate(args: { id: string }): null;
  /** Runs a Slack app's shortcut: on `message`, or else a global one. It is never retried. */
  runShortcut(args: { thread: string; bot: string; callback: string; message?: string | undefined }): null;
  /** Notifies the Slack app of a direct conversation, or starts an assistant thread. It is never retried. */
  reportAppEvent(args: { thread: string; event: NewAppEvent }): AppEventResult;
  /** Ends a streamed reply with its text so far, for all members. */
  stopStream(args: { thread: string; id: string }): null;
  /** Fetches the text so far of a streamed reply. A timeline does this when it gets a subscriber, and after a reconnect. */
  syncStream(args: { thread: string; id: string }): null;
  remove(args: { thread: string; id: string }): null;
  /** Stores the change and, unless offline, waits for the first attempt. A later rejection appears in `Message.unsentReactions`. */
  react(args: { thread: string; id: string; emoji: string; on: boolean }): null;
  pin(args: { thread: string; id: string; on: boolean }): null;
  read(args: { thread: string; upTo: string }): null;
  /** Safe to call on every keystroke. */
  typing(args: { thread: string; stop: boolean }): null;
  /** Receives a thread's typing and presence until the connection ends. It is needed only with the option `activity: "watched"`. */
  watch(args: { thread: string }): null;
  /** Whether a window of this device is looked at. */
  active(args: { on: boolean }): null;
  /** Opens or closes the socket. See `Chat.suspend`. */
  connect(args: { on: boolean }): null;
  /** With `root`, the draft is that of a reply. An omitted `text` or `mode` is unchanged. */
  draft(args: { thread: string; root?: string | undefined; text?: string; mode?: DraftMode | null }): null;
  /** Stores an entry of `Thread.positions`. `null` means the end of the list. */
  savePosition(args: { thread: string; root?: string | undefined; position: ReadingPosition | null }): null;
  disappear(args: { thread: string; seconds: number }): null;
  settings(args: { thread: string; change: ThreadSettings }): null;
  /** The kinds of thread that the server allows users to create. */
  kinds(args: Record<string, never>): Kind[];
  /** With `readable: "auto"`, the thread is encrypted unless the user is a bot that has no keys. */
  direct(args: { user: string; readable: boolean | "auto" }): { thread: string };
  group(args: { key: string; title: string; members: string[]; readable: boolean; signed?: boolean }): { thread: string };
  /** A `picture` that is null is removed; without it the one that is there stays. */
  rename(args: { thread: string; title: string | null; about: string | null; picture?: Blob | null | undefined }): null;
  /** With `history`, the new members of a readable group can read its earlier messages. */
  addMembers(args: { thread: string; users: string[]; history?: boolean }): null;
  /** Checks an encrypted group's members against their signatures. Without `devices`, only devices that are already known count. */
  membership(args: { thread: string; devices?: boolean }): Membership & Partial<GroupStatus> & { isLinked?: boolean };
  /** Continues a signed group in a new one with its verified, active members and its settings. Requires a linked device. */
  continueGroup(args: { thread: string }): { thread: string };
  /** Ends the signed rights of a user whom `membership` lists as `absent`. Rejects any other user with `conflict`. */
  revokeGrant(args: { thread: string; user: string }): null;
  /** Approves an unverified member, or with `admin` an unverified admin. */
  approveMember(args: { thread: string; user: string; admin?: boolean }): null;
  removeMember(args: { thread: string; user: string }): null;
  leave(args: { thread: string }): null;
  members(args: { thread: string }): Member[];
  recipients(args: { thread: string; id: string }): RecipientInfo[];
  findPeople(args: { query: string }): FoundPerson[];
  /** Matching messages that this device holds, of one thread or all, newest first. With a thread or a filter, the query can be empty. */
  findMessages(args: { query: string; thread: string | null; filter?: SearchFilter }): Hit[];
  /** One page of the server's matches in readable threads and public channels. Sends no request if the search can cover neither. */
  searchServer(args: { query: string; thread: string | null; filter?: SearchFilter; cursor: string | null }): { hits: Hit[]; cursor: string | null; partial: boolean };
  /** With `ifChanged`, sends no request if the connection reports the user's presence. */
  presence(args: { user: string; ifChanged?: boolean }): Presence | null;
  /** A page of everyone who can be found, in name order. */
  directory(args: { cursor: string | null }): { people: Person[]; cursor: string | null };
  /** `null` clears the status. */
  saveStatus(args: { status: UserStatus | null }): null;
  /** Updates `Chat.sections`. Call it on each change of the `sidebar` collection; see `onChanged`. */
  loadSections(args: Record<string, never>): null;
  /** Applies the edits together, on top of any change from another device. */
  editSections(args: { edits: SectionEdit[] }): null;
  /** Updates `Thread.limits`. A timeline does this when it gets a subscriber. With `ifChanged`, sends no request if they are current. */
  loadLimits(args: { thread: string; ifChanged?: boolean }): null;
  /** Looks for a message of the conversation itself, if `Thread.last` is a reply. */
  loadPreview(args: { thread: string }): null;
  /** For `picture` see {@link Calls.rename}. Without `about`, the status is unchanged. */
  saveProfile(args: { name?: string | undefined; about?: string; picture?: Blob | null | undefined }): null;
  /** A small copy of a picture that a profile or group names, as a `data:` URL; null if it is not there any more. */
  picture(args: { id: string }): string | null;
  /** Deletes one of the user's devices, whether or not it has a session. */
  removeDevice(args: { device: string }): null;
  /** Confirms that an unverified device belongs to the user. */
  approveDevice(args: { device: string }): null;
  hasAccountKey(args: Record<string, never>): boolean;
  resetAccountKey(args: Record<string, never>): null;
  /**
   * Restarts the engine if `Chat.keyStoreError` is set. `reset` first deletes the keys and the encrypted messages of this device, unless
   * the error is `in_use`.
   */
  reopenKeyStore(args: { reset: boolean }): null;
  commands(args: { thread: string }): Command[];
  /** Runs a private slash command, without storing a message. It is never retried. */
  runCommand(args: { thread: string; text: string; root?: string | undefined }): null;
  blocks(args: Record<string, never>): string[];
  block(args: { user: string; on: boolean }): null;
  report(args: { user: string | null; thread: string | null; message: string | null; reason: string; note?: string }): null;
  safety(args: { user: string }): SafetyNumber;
  /** Resends the messages that one user's devices requested with new keys. */
  sendAgain(args: { user: string }): null;
  /** Records the safety number that the user has compared, and accepts the keys that it covers. `null` clears it. */
  verified(args: { user: string; number: string | null }): null;
  /** Dismisses warnings and accepts their keys. Pass the `ids` of those that were displayed. Default: all about the user in `keyNews`. */
  dismissKeys(args: { user: string; ids?: string[] }): null;
  backup(args: Record<string, never>): BackupInfo;
  /** Turns the backup on if necessary, and returns its recovery key. With `remind`, a new backup stays `suggested` until `keySaved`. */
  beginBackup(args: { remind?: boolean }): string;
  /** Records that the user has saved the recovery key, for all their devices. */
  keySaved(args: Record<string, never>): null;
  /** For a user who cannot restore: deletes the backup permanently, and resets the account key. */
  startOver(args: Record<string, never>): null;
  endBackup(args: Record<string, never>): null;
  /** Sends the queued messages, unless `send` is false, and updates the backup. Waits up to four seconds for each. */
  prepareSignOut(args: { send?: boolean }): SignOutReport;
  /** Returns the number of restored messages. Pass `remind` if the user did not enter the key, so that it does not count as saved. */
  restore(args: { key: string; remind?: boolean }): number;
  /** Leaves earlier messages where they are. */
  decline(args: Record<string, never>): null;
  /**
   * Requests the history from the user's other devices. Then poll {@link Calls.asked}. If both devices pass `receipt`, the code has
   * 14 digits instead of 8, and entering it correctly replaces `confirmLink`.
   */
  askForMessages(args: { receipt?: boolean }): null;
  /** Withdraws the request. */
  cancelLink(args: Record<string, never>): null;
  asked(args: Record<string, never>): KeyRequest;
  /** Reports whether the other device accepted `code`, according to the user. */
  confirmLink(args: { code: string; accepted: boolean }): null;
  /** The devices that are requesting this device's messages. */
  asking(args: Record<string, never>): AskingDevice[];
  /** Has one of them show a code; then {@link Calls.isShown} says whether it does. */
  offerMessages(args: { device: string; receipt?: boolean }): null;
  isShown(args: Record<string, never>): boolean;
  /** Hands over all messages if this is the code; whether it was. */
  giveMessages(args: { code: string }): boolean;
}

export type CallName = keyof Calls;
export type Args<N extends CallName> = Parameters<Calls[N]>[0];
export type Result<N extends CallName> = ReturnType<Calls[N]>;

/** The implementations of a set of calls. */
export type HandlersOf<C> = { [N in keyof C]: C[N] extends (args: infer A) => infer R ? (args: A) => Promise<R> | R : never };
export type Handlers = HandlersOf<Calls>;

/** A failed call. `code` is the API's error code, or `offline` if no server responded. `field` names an invalid field, if it is known. */
export class CallError extends Error {
  constructor(
    readonly code: string,
    detail: string,
    readonly field = "",
  ) {
    super(detail);
    this.name = "CallError";
  }
}
