// The calls that the web client adds to those of the SDK, for its settings and dialogs.

import type { NotificationPreferences } from "messenger-sdk";
import type { AskingDevice, Millis } from "messenger-sdk/chat";

export interface SessionInfo extends AskingDevice {
  kind: "device" | "app" | "api_key";
  /** The name of the app or the API key. */
  name: string | null;
  current: boolean;
  lastUsed: Millis;
}

export interface Privacy {
  lastSeen: boolean;
  onlineStatus: boolean;
  readReceipts: boolean;
  search: boolean;
  contacts: "everyone" | "known" | "nobody";
}

export interface AccountInfo {
  /** Signs in at this cluster; otherwise with tokens of another issuer. */
  isOwn: boolean;
  /** Other providers that it can sign in by. */
  providers: string[];
  email: string | null;
  /** An address whose code is yet to be entered: the one that is there, or the one that takes its place. */
  unconfirmed: string | null;
}

/** An app of somebody else that was let in. */
export interface AppInfo {
  id: string;
  name: string;
  canWrite: boolean;
  lastUsed: Millis;
}

/** Where this device's messages also are: in a complete `backup`, possibly on other `devices`, or nowhere. */
export type Copies = "backup" | "devices" | "none";

/** How far an export is. */
export interface ExportInfo {
  id: string;
  ready: boolean;
  done: number;
  of: number | null;
}

export type ExportFormat = "html" | "jsonl";

/** The export of one conversation. */
export interface ChatExport extends Omit<ExportInfo, "ready"> {
  state: "running" | "ready" | "failed" | "cancelled";
  /** Why it failed. */
  error: string | null;
}

/** An incoming webhook, which posts as `sender`. */
export interface WebhookInfo {
  id: string;
  name: string;
  sender: string;
  created: Millis;
  /** Posts are rejected, because its creator's password, session or API key has ended, or the creator is suspended. */
  ended: boolean;
}

export interface AccountCalls {
  sessions(args: Record<string, never>): SessionInfo[];
  endSession(args: { device: string }): null;
  changePassword(args: { current: string; next: string }): null;
  account(args: Record<string, never>): AccountInfo;
  /** The account's address, if it awaits its confirmation. */
  unconfirmedEmail(args: Record<string, never>): string | null;
  /** A code is mailed there. The password is needed where there is one. */
  changeEmail(args: { email: string; password: string }): null;
  verifyEmail(args: { code: string }): null;
  apps(args: Record<string, never>): AppInfo[];
  endApp(args: { id: string }): null;
  /** Asks for all that the cluster has of this user; within an hour it is the same export. */
  export(args: Record<string, never>): ExportInfo;
  exportState(args: { id: string }): ExportInfo;
  exported(args: { id: string }): Blob;
  /** Starts the export of a readable conversation. {@link AccountCalls.exported} downloads it. */
  exportChat(args: { thread: string; format: ExportFormat; key: string }): ChatExport;
  chatExport(args: { id: string }): ChatExport;
  cancelExport(args: { id: string }): null;
  webhooks(args: { thread: string }): WebhookInfo[];
  /** `url` contains the secret, and cannot be requested again. */
  createWebhook(args: { thread: string; name: string; key: string }): WebhookInfo & { url: string };
  revokeWebhook(args: { thread: string; id: string }): null;
  /** Deletes the user, for good. */
  deleteAccount(args: { password: string; eraseMessages: boolean }): null;
  /** Has the cluster wake this device while no page is open, or no more; whether it does. Notifications are written in `language`. */
  wake(args: { on: boolean; language: string }): boolean;
  /** What this person wants to be notified of, on all devices. */
  wanted(args: Record<string, never>): NotificationPreferences;
  want(args: NotificationPreferences): null;
  privacy(args: Record<string, never>): Privacy;
  /** Changes only the given settings. */
  savePrivacy(args: Partial<Privacy>): null;
  /** Brings the backup up to date, and reports what would remain after a sign-out. */
  copies(args: Record<string, never>): Copies;
}
