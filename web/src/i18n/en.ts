// English. Every other language has the same members, which the compiler checks.

import type { ErrorCode } from "messenger-sdk";
import { brief, n } from "./brief.en";

/** Refusals that only a mistake of this client brings about: what the server says of them is shown as it is. */
type Mistake =
  | "invalid_request" | "invalid_cursor" | "method_not_allowed" | "not_a_group" | "not_a_pair" | "duplicate_client_seq" | "idempotency_key_reused" | "idempotency_key_required"
  | "unsupported_media_type" | "upgrade_required" | "two_factor_required" | "headers_too_large" | "key_conflict" | "stale_registration" | "too_many_prekeys" | "device_mismatch" | "presence_hidden" | "precondition_failed" | "not_searchable";
/** Those of files have theirs in `files.ts`. */
export type FileError = "storage_full" | "storage_unavailable" | "range_not_satisfiable" | "checksum_mismatch" | "forbidden_file" | "asset_processing" | "file_missing" | "metadata_not_removed";
/** What the client adds to the codes of the API. */
type Own = "invalid_challenge" | "banned" | "last_admin" | "offline" | "not_activated" | "signed_out" | "sign_in_cancelled" | "wrong_recovery_key" | "backup_exists" | "not_started" | "interrupted" | "too_long" | "store" | "nobody" | "changing" | "unexpected_recipient" | "kind_changed";
/** Whatever else people can meet has a sentence, which the compiler checks. */
type Explained = Own | Exclude<ErrorCode, Mistake | FileError | "unavailable" | "outcome_unknown">;

export const en = {
  ...brief,
  name: "English",
  close: "Close", back: "Back", cancel: "Cancel", save: "Save", done: "Done", retry: "Try again", more: "More", add: "Add", remove: "Remove",
  you: "You", loading: "Loading…",

  // Signing in
  signIn: "Sign in", signUp: "Create account", welcome: "Welcome back", join: "Create your account",
  username: "Username", usernameOrEmail: "Username or email address", password: "Password", showPassword: "Show password", hidePassword: "Hide password",
  displayName: "Your name", displayNameHint: "Shown to others. You can change it later.", passwordHint: "At least 8 characters",
  invitation: "Invitation code", invitationHint: "This server requires an invitation.", invited: "You’ve been invited. Choose a username and password.",
  newHere: "New here?", haveAccount: "Already have an account?", haveInvitation: "Have an invitation?", useToken: "Use a token", usePassword: "Use a password",
  registrationClosed: "Registration is closed. Ask your administrator for an account.", noRegistration: "Registration is closed",
  email: "Email address", emailOptional: "Email address (optional)", emailHint: "Once you confirm it, you can use it to reset your password.",
  continueWith: (provider: string) => `Continue with ${provider}`, or: "or", signingInWith: (provider: string) => `Signing in with ${provider}…`,
  noAccountYet: (provider: string) => `You don’t have an account yet. To create one, enter your invitation code and continue with ${provider} again.`,
  noAccountClosed: "You don’t have an account, and registration is closed. Ask your administrator for one.",
  forgotPassword: "Forgot password?", setPassword: "Choose a new password", haveCode: "I have a code",
  code: "Code",
  token: "Access token", tokenHint: "For accounts managed by another service. Get a token from your administrator or app.",
  tokenEnds: "You’ll be signed out when it expires.", signedOutOnce: "You were signed out. Sign in to continue.",

  // List
  chats: "Chats", search: "Search", searchHint: "Search people and messages", newChat: "New chat",
  channels: "Channels", browseChannels: "Browse channels", invitedToChat: "You’ve been invited to a chat. You need an account on this server to join it.",
  all: "All", unread: "Unread", favourites: "Favourites", archived: "Archived", requests: "Requests",
  requestsHint: (count: number) => n(count, "1 message request", "# message requests"),
  noChats: "No conversations yet", noChatsHint: "Search for someone by name to start a chat.",
  noneHere: "Nothing here", noneHereHint: "No conversations match this filter.",
  pickChat: "Select a conversation", pickChatHint: "Or start a new one.",
  people: "People", messages: "Messages", nothingFound: (query: string) => `No results for “${query}”`,
  draft: "Draft:", unreadCount: (count: number) => n(count, "1 unread message", "# unread messages"), muted: "Muted",

  // Connection
  connecting: "Connecting…", offline: "You are offline. Messages will be sent when you reconnect.",

  // Conversation
  message: "Message", writeTo: (name: string) => `Message to ${name}`, send: "Send", emoji: "Emoji", typing: "typing…",
  typingWho: (names: string[]) => (names.length === 1 ? `${names[0]} is typing…` : names.length === 2 ? `${names[0]} and ${names[1]} are typing…` : `${names.length} people are typing…`),
  online: "online", away: "away", lastSeen: (when: string) => `last seen ${when}`, members: (count: number) => n(count, "1 member", "# members"),
  today: "Today", yesterday: "Yesterday", newMessages: "New messages", toNewest: "Jump to latest",
  beginning: "This is the beginning of your conversation.", encryptedHere: "Messages are end-to-end encrypted.",
  kinds: { e2e: "End-to-end encrypted", server: "Server-readable" }, encrypted: "Encrypted", encryptedMessage: "Encrypted message", readableHere: "The server can read the messages in this chat.",
  disputed: "The server gave conflicting information about this chat’s encryption. This device will only send encrypted messages here, and hides text supplied by the server. Contact your administrator.",
  searchChat: "Search in this chat", notLoaded: "This message couldn’t be loaded. Try again.", editHistory: "Edit history", editReason: "Reason (optional). The server can read it.",
  older: "Load older messages", beforeDevice: "Messages from before you signed in on this device",
  notes: {
    // Whoever is null is the reader.
    added: (by: string | null, who: string | null) => `${by ?? "You"} added ${who ?? "you"}`, joined: (who: string | null) => `${who ?? "You"} joined`,
    removed: (by: string | null, who: string | null) => `${by ?? "You"} removed ${who ?? "you"}`, left: (who: string | null) => `${who ?? "You"} left`,
    receives: (who: string | null) => (who === null ? "You are now a member" : `${who} is now a member and receives new messages`),
    receivesNoMore: (who: string | null) => (who === null ? "You are no longer a member" : `${who} is no longer a member`),
    titled: (by: string | null, title: string) => `${by ?? "You"} named the group “${title}”`, untitled: (by: string | null) => `${by ?? "You"} removed the group name`,
    pictured: (by: string | null) => `${by ?? "You"} changed the group picture`, unpictured: (by: string | null) => `${by ?? "You"} removed the group picture`,
    dismissed: (who: string | null) => (who === null ? "You are no longer an admin" : `${who} is no longer an admin`), rules: (by: string | null) => `${by ?? "You"} changed the permissions`,
    channel: (by: string | null) => `${by ?? "You"} changed the channel details`,
    described: (by: string | null) => `${by ?? "You"} changed the group description`, admin: (who: string | null) => (who === null ? "You are now an admin" : `${who} is now an admin`),
  },
  noMessages: "No messages yet", deleted: "This message was deleted", expired: "This message has disappeared", absent: "Sent before you signed in on this device", unreadable: "This message can’t be decrypted",
  edited: "edited", notEncrypted: "not encrypted", showAll: "Show all", copyCode: "Copy code",
  waiting: "Waiting to be sent", sent: "Sent", delivered: "Delivered", read: "Read", failed: "Not sent",
  readByOf: (read: number, of: number) => `Read by ${read} of ${of}`,
  react: "React", reply: "Reply", edit: "Edit", copy: "Copy text", pin: "Pin", unpin: "Unpin", info: "Details", delete: "Delete", discard: "Discard",
  replyingTo: (name: string) => `Replying to ${name}`, editing: "Edit message", pinned: "Pinned", pinnedCount: (at: number, of: number) => (of === 1 ? "Pinned message" : `Pinned message ${at} of ${of}`),
  deleteAsk: "Delete this message for everyone?", deleteHint: "Others will see that a message was deleted.", copied: "Copied",
  reactionWith: (emoji: string, count: number) => n(count, `${emoji}, 1 person`, `${emoji}, # people`),
  messageActions: "Message actions",
  disappearsAfter: (time: string) => `Disappears after ${time}`, disappearsAt: (when: string) => `disappears ${when}`,
  off: "Off", hours: (count: number) => n(count, "1 hour", "# hours"), days: (count: number) => n(count, "1 day", "# days"), weeks: (count: number) => n(count, "1 week", "# weeks"), minutes: (count: number) => n(count, "1 minute", "# minutes"),
  tooLong: (bytes: number, most: number) => `This message is too long: ${bytes.toLocaleString("en")} bytes. The limit is ${most.toLocaleString("en")}.`,
  deletedAccount: "Deleted account", cannotReply: "You can’t send them messages.", blockedMark: "Blocked", youBlocked: (name: string) => `You blocked ${name}. You won’t receive their messages.`,
  held: (name: string) => `${name} isn’t signed in on any device. This message will be sent when they sign in.`, heldGroup: "No other member is signed in on any device. This message will be sent when one signs in.",
  delayed: (reason: string) => `${reason} Trying again automatically.`, editFailed: (reason: string) => `Your edit wasn’t saved. ${reason}`,
  /** Why a message is still waiting, by error code. */
  delays: {
    changing: "The recipients’ devices keep changing.", rate_limited: "You’ve reached the server’s rate limit.", overloaded: "The server is busy.", prekeys_exhausted: "A recipient’s encryption keys aren’t available right now.",
  } as Record<string, string>,
  joinedLate: "Messages from before you joined this group aren’t available to you.", unavailable: "This message isn’t available to you", failedWith: (code: string) => `Not sent (error: ${code}).`,
  replyInThread: "Reply in thread", replies: (count: number) => n(count, "1 reply", "# replies"), unreadReplies: (count: number) => n(count, "1 unread reply", "# unread replies"), followedThreads: "Followed threads",
  mentioned: "You were mentioned", adminsMentionAll: "Only admins can use @all, @here and @channel in this chat.",
  adminsPost: "Only admins can send messages here.",
  channelReadOnly: "This channel is archived. You can read it, but not write in it.", leftChannel: "You are no longer in this channel.", channelBeginning: "This is the beginning of the channel.",
  forward: "Forward", forwarded: "Forwarded", select: "Select", selectMessages: "Select messages", selectLimit: (most: number) => `You can select up to ${most} messages.`, deleteForMe: "Delete for me",
  markUnread: "Mark as unread", markRead: "Mark as read", media: "Media and files", shortcuts: "Keyboard shortcuts", chatActions: "Chat actions", customEmoji: "Custom", moreEmoji: "Other reaction",
  attach: "Attach", record: "Record voice message", dropHere: "Drop files to send them",

  // Requests
  block: "Block", unblock: "Unblock",

  // Details of a conversation
  details: "Details", mute: "Mute", unmute: "Unmute", forever: "Always", archive: "Archive", unarchive: "Unarchive", favourite: "Add to favourites", unfavourite: "Remove from favourites",
  leftGroup: "You are no longer in this group.",
  next: "Next",

  // Keys
  warningNotLoaded: "A security warning couldn’t be displayed. Reload the page.",

  // Settings
  settings: "Settings",
  download: "Download", downloading: "Downloading…",
  accountDeleted: "Your account has been deleted.",
  durability: {
    evictable: "This browser may delete your messages when space is low. Safari does so after 7 days without a visit.",
    private: "This looks like a private window. Your messages will be deleted when you close it.",
    memory: "This browser can’t store messages. They will be deleted when you close or reload the page.",
    insecure: "This page doesn’t use HTTPS. Others on the network can read your password, and your messages will be deleted when you close or reload the page.",
  },

  // Errors
  errors: {
    wrong_recovery_key: "Incorrect recovery key. Check for missing or mistyped characters.", backup_exists: "You already have a backup. Restore or delete it first.",
    quota_exceeded: "Your backup storage is full. Your latest messages haven’t been backed up.",
    not_activated: "This feature isn’t available until your administrator finishes upgrading the server (messenger cluster finalize).",
    not_started: "Messenger could not start in this browser.", interrupted: "The tab handling this action was closed. Check whether it completed, and try again if it didn’t.",
    offline: "Can’t connect to the server. Try again.", overloaded: "The server is busy. Try again in a moment.", internal: "Something went wrong. Try again.", rate_limited: "Too many attempts. Try again in a moment.",
    wrong_credentials: "Incorrect username or password.", username_taken: "This username is already taken.", email_taken: "This email address is already in use.", registration_closed: "Registration is closed. Ask your administrator for an account.",
    invalid_invitation: "This invitation is invalid or has already been used.", invalid_code: "This code is incorrect, has expired or has already been used.", suspended: "This account is suspended.", account_deleted: "This account was deleted.",
    invalid_sign_in: "This sign-in attempt has expired or was already completed. Try again.", provider_unavailable: "This sign-in provider is unavailable. Try again later or use another sign-in method.", invalid_challenge: "This step has expired. Start again.", sign_in_cancelled: "Sign-in was cancelled. Try again or use another sign-in method.",
    identity_taken: "This account is already linked to another user.", last_sign_in: "This is your only sign-in method. Set a password first.", unauthenticated: "This token is invalid.", missing_scope: "This token doesn’t have the required permission.",
    token_expired: "Your session has ended.", invalid_refresh_token: "Your session has ended.", signed_out: "Your session has ended.", device_revoked: "This device was signed out.", too_many_devices: "You’ve reached the device limit. Sign out of another device first.",
    contact_refused: "This person isn’t accepting new conversations.", user_deleted: "This person has deleted their account.", thread_full: "This group has reached the limit of 250 members.", not_a_member: "You’re not a member of this conversation.", too_many_blocks: "You’ve reached the limit for blocked people.",
    banned: "You’ve been banned from this chat.", last_admin: "The last admin can’t be dismissed. Make someone else an admin first.",
    change_window_closed: "Messages can only be edited or deleted within 15 minutes of sending.", too_many_pins: "You can pin up to 3 messages.", message_deleted: "This message was deleted.", ciphertext_too_large: "This message is too long. The limit is 64 KB after encryption.", body_too_large: "This content is too long. The limit is 1 MB.", too_many_reactions: "This message has too many reactions.",
    too_long: "This message is too long for this conversation. Send it in shorter parts. The limit is much lower if many of the recipients’ devices, or the server, need an update.",
    unexpected_recipient: "The server tried to add someone else to this private conversation, so nothing was sent. Contact your administrator.", changing: "The recipients’ devices keep changing. Try again in a moment.",
    kind_changed: "This chat is now treated as encrypted, so your unencrypted message wasn’t sent.",
    store: "This browser couldn’t save your data. Free up some space and reload the page.", nobody: "No recipient is signed in on any device.",
    prekeys_exhausted: "Can’t start an encrypted conversation with this person right now. Try again later.", forbidden: "You don’t have permission to do this.", not_found: "This item no longer exists.", conflict: "This item was changed in the meantime. Try again.",
  } satisfies Record<Explained, string>,
  /** What is wrong with a field, by the API’s name of it. */
  fields: {
    username: "Usernames must be 2 to 32 characters long and can contain letters, numbers and . _ -", password: "Your password must be at least 8 characters long.", new_password: "Your password must be at least 8 characters long.", email: "Enter a valid email address.",
    redirect_uri: "This page’s URL isn’t an allowed sign-in redirect. Ask your administrator to add it to accounts.redirect_uris.",
  } as Record<string, string>,
  failure: (why: string) => `Something went wrong: ${why}`,

  // Emoji
  emojiSearch: "Search emoji", emojiGroups: ["Smileys", "People", "", "Animals and nature", "Food", "Travel", "Activities", "Objects", "Symbols", "Flags"], recent: "Recent",
};

export type Strings = typeof en;
