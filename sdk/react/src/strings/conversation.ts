import { en as conversation } from "./generated/conversation.js";
import { topLevel } from "./top-level.js";

/** Returns the strings that a conversation needs at once, and a list does not. */
export const conversationWords = /* @__PURE__ */ topLevel(conversation);
