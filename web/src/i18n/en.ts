// English. Every other language has the same members, which the compiler checks.

import type { extra } from "#react/strings/extra.en";
import { en as shared } from "#react/strings/en";
import type { ErrorCode } from "messenger-sdk";
import { brief, n } from "./brief.en";

/** Refusals that only a mistake of this client brings about: what the server says of them is shown as it is. */
type Mistake =
  | "invalid_request" | "invalid_cursor" | "method_not_allowed" | "not_a_group" | "not_a_pair" | "duplicate_client_seq" | "idempotency_key_reused" | "idempotency_key_required"
  | "unsupported_media_type" | "upgrade_required" | "two_factor_required" | "headers_too_large" | "key_conflict" | "stale_registration" | "too_many_prekeys" | "device_mismatch" | "presence_hidden" | "precondition_failed" | "not_searchable";
/** These have a sentence only for files. */
type FileError = Exclude<keyof typeof extra.fileErrors, "quota_exceeded" | "body_too_large" | "not_found">;
/** What the client adds to the codes of the API. */
type Own = "invalid_challenge" | "banned" | "last_admin" | "offline" | "not_activated" | "signed_out" | "sign_in_cancelled" | "wrong_recovery_key" | "backup_exists" | "not_started" | "interrupted" | "too_long" | "store" | "nobody" | "changing" | "unexpected_recipient" | "kind_changed";
/** Whatever else people can meet has a sentence, which the compiler checks. */
type Explained = Own | Exclude<ErrorCode, Mistake | FileError | "unavailable" | "outcome_unknown">;

export const en = {
  ...shared,
  ...brief,
  name: "English",
  done: "Done", more: "More", add: "Add", remove: "Remove",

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
  search: "Search", searchHint: "Search people and messages", newChat: "New chat",
  channels: "Channels", browseChannels: "Browse channels", invitedToChat: "You’ve been invited to a chat. You need an account on this server to join it.",
  all: "All", favourites: "Favourites", requests: "Requests",
  requestsHint: (count: number) => n(count, "1 message request", "# message requests"),
  noChatsHint: "Search for someone by name to start a chat.",
  noneHere: "Nothing here", noneHereHint: "No conversations match this filter.",
  pickChatHint: "Or start a new one.",
  people: "People", nothingFound: (query: string) => `No results for “${query}”`,

  // Conversation
  searchChat: "Search in this chat",
  off: "Off",
  followedThreads: "Followed threads",
  selectMessages: "Select messages", selectLimit: (most: number) => `You can select up to ${most} messages.`,
  media: "Media and files", shortcuts: "Keyboard shortcuts", chatActions: "Chat actions",

  // Details of a conversation
  next: "Next",

  // Settings
  settings: "Settings",
  accountDeleted: "Your account has been deleted.",
  durability: {
    evictable: "This browser may delete your messages when space is low. Safari does so after 7 days without a visit.",
    private: "This looks like a private window. Your messages will be deleted when you close it.",
    memory: shared.notStored,
    insecure: "This page doesn’t use HTTPS. Others on the network can read your password, and your messages will be deleted when you close or reload the page.",
  },

  // Errors
  errors: {
    ...shared.errors,
    wrong_recovery_key: "Incorrect recovery key. Check for missing or mistyped characters.", backup_exists: "You already have a backup. Restore or delete it first.",
    quota_exceeded: "Your backup storage is full. Your latest messages haven’t been backed up.",
    wrong_credentials: "Incorrect username or password.", username_taken: "This username is already taken.", email_taken: "This email address is already in use.", registration_closed: "Registration is closed. Ask your administrator for an account.",
    invalid_invitation: "This invitation is invalid or has already been used.", invalid_code: "This code is incorrect, has expired or has already been used.",
    invalid_sign_in: "This sign-in attempt has expired or was already completed. Try again.", provider_unavailable: "This sign-in provider is unavailable. Try again later or use another sign-in method.", invalid_challenge: "This step has expired. Start again.", sign_in_cancelled: "Sign-in was cancelled. Try again or use another sign-in method.",
    identity_taken: "This account is already linked to another user.", last_sign_in: "This is your only sign-in method. Set a password first.",
    last_admin: "The last admin can’t be dismissed. Make someone else an admin first.",
  } satisfies Record<Explained, string>,
  /** What is wrong with a field, by the API’s name of it. */
  fields: {
    username: "Usernames must be 2 to 32 characters long and can contain letters, numbers and . _ -", password: "Your password must be at least 8 characters long.", new_password: "Your password must be at least 8 characters long.", email: "Enter a valid email address.",
    redirect_uri: "This page’s URL isn’t an allowed sign-in redirect. Ask your administrator to add it to accounts.redirect_uris.",
  } as Record<string, string>,
};

export type Strings = typeof en;
