/** Observable stores for a chat UI, independent of any framework. */
export { BACKUP_DEVICE } from "../encryption/backup-device.js";
export { inputProblem, inputValues, type InputProblem } from "./bots/inputs.js";
export { Chat, type SendOptions } from "./chat.js";
export { createChat, type ChatOptions, type EncryptionModule } from "./create.js";
export { addBackupPasskey, restoreWithPasskey, supportsBackupPasskeys } from "./devices/passkeys.js";
export { holdDraft } from "./devices/tab-drafts.js";
export { listBackupPasskeys, removeBackupPasskey, type BackupPasskey } from "./devices/wrapped-keys.js";
export { failureOf, rejectionOf } from "./failure.js";
export { dataUrl, isClear, photo, small, square, withImage } from "./files/pixels.js";
export { limitsOf, mayChange, slowModeOf, UNLIMITED_SECONDS } from "./workspace/limits.js";
export { sectionsOf, type Section } from "./workspace/sections.js";
export type { SectionEdit } from "./workspace/edits.js";
export { Turns } from "./files/turns.js";
export type { TokenFunction, TokenRequest } from "./identity.js";
export { inboxStore, markInboxSeen, type InboxFilter, type InboxItem, type InboxKind } from "./lists/inbox.js";
export { laterOf, type Later, type Reminder, type SavedMessage, type ScheduledMessage } from "./lists/later.js";
export type { List, ListStore } from "./lists/list.js";
export { markAllRead, markItemRead, unreadStore, type UnreadThread } from "./lists/unread.js";
export * from "./model.js";
export { notificationOf } from "./notifications/decision.js";
export { changePreferences, kindOfThread, levelsOf, preferencesStore, setThreadLevel } from "./notifications/preferences.js";
export type { Levels, Preferences, PreferencesChange } from "./notifications/preferences.js";
export { keepLoaded, onChanged } from "./stores/changes.js";
export { collectionStore, type CollectionStore, type Loaded } from "./stores/collection.js";
export { historyStore, lineageOf } from "./stores/history.js";
export { mediaStore, repliesStore } from "./stores/paged.js";
export { place, replyCounts, rowOf, rowsOf, withPrivate, type Place, type PrivateRow, type Row } from "./stores/rows.js";
export type { Store, TimelineStore } from "./stores/store.js";
export { position, withChanges, type Timeline } from "./stores/timeline.js";
export { CallError } from "./tabs/calls.js";
export type {
  Args,
  BackupInfo,
  CallName,
  Calls,
  ClickSource,
  Command,
  FileToSend,
  FormValues,
  ReactionInfo,
  RecipientInfo,
  Result,
  SafetyNumber,
  SearchFilter,
  SignOutReport,
  ThreadSettings,
  Version,
} from "./tabs/calls.js";
export type { Failure } from "./tabs/link.js";
