// The parts that reading and writing plain messages does not need.

export { Commands } from "./composer/commands.js";
export { Mentions } from "./composer/mentions.js";
export { MessageRequest } from "./composer/request.js";
export { ReplyPanel } from "./conversation/replies.js";
export { CustomEmoji } from "./emoji/custom-emoji.js";
export { EmojiPicker } from "./emoji/picker.js";
export { DeviceWarning } from "./security/device-warning.js";
export { KeyWarning } from "./security/key-warning.js";
