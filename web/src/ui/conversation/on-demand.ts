// The parts of a conversation that reading and writing messages does not need.

import "../../styles/pages.css";
import "../../styles/messaging.css";

export { CustomEmoji } from "./custom-emoji";
export { openFollowed } from "./followed";
export { openForward } from "./forward";
export { Mentions } from "./mentions";
export { ReplyPanel } from "./replies";
export { askDeleteForMe, SelectionBar } from "./selection";
export { markUnread, runShortcut } from "./shortcuts";
