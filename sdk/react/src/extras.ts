// The parts that reading and writing plain messages does not need.

export { withLongerNames } from "messenger-sdk/text";
export { OpenBackup } from "./backup/notices.js";
export { Commands } from "./composer/commands.js";
export { Completions } from "./composer/completions.js";
export { Mentions } from "./composer/mentions.js";
export { MessageRequest } from "./composer/request.js";
export { runCommand } from "./composer/run-command.js";
export { saveEdit } from "./composer/save-edit.js";
export { SlowMode } from "./composer/slow-mode.js";
export { Unmentioned } from "./composer/unmentioned.js";
export { locate } from "./conversation/locate.js";
export { ReplyPanel } from "./conversation/replies.js";
export { CustomEmoji } from "./emoji/custom-emoji.js";
export { withNamedEmoji } from "./emoji/names.js";
export { EmojiPicker } from "./emoji/picker.js";
export { Reference } from "./message/reference.js";
export { RejectedReactions } from "./message/rejected-reactions.js";
export { openReport } from "./message/report.js";
export { UnsentReason } from "./message/unsent.js";
export { FirstBanner } from "./security/banners.js";
export { DamagedKeys } from "./security/damaged-keys.js";
