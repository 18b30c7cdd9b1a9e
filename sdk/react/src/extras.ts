// The parts that reading and writing plain messages does not need.

export { withLongerNames } from "messenger-sdk/text";
export { BackupNotice, LinkNotice, OpenBackup } from "./backup/notices.js";
export { Commands } from "./composer/commands.js";
export { Completions } from "./composer/completions.js";
export { Mentions } from "./composer/mentions.js";
export { MessageRequest } from "./composer/request.js";
export { runCommand } from "./composer/run-command.js";
export { SlowMode } from "./composer/slow-mode.js";
export { Unmentioned } from "./composer/unmentioned.js";
export { locate } from "./conversation/locate.js";
export { ReplyPanel } from "./conversation/replies.js";
export { CustomEmoji } from "./emoji/custom-emoji.js";
export { withNamedEmoji } from "./emoji/names.js";
export { EmojiPicker } from "./emoji/picker.js";
export { Held } from "./message/held.js";
export { RejectedReactions } from "./message/rejected-reactions.js";
export { openReport } from "./message/report.js";
export { DamagedKeys } from "./security/damaged-keys.js";
export { DeviceWarning } from "./security/device-warning.js";
export { HeldForKeys, KeyWarning } from "./security/key-warning.js";
