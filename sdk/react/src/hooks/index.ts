"use client";
/** The provider and the hooks. They use no DOM, so they also work in React Native. */
export { useDraft } from "./draft.js";
export { ChatProvider, useChat, type ChatProviderProps } from "./provider.js";
export { useReplies } from "./replies.js";
export { useStore } from "./store.js";
export { useConnection, useConversations, useMe, useStatus, useThread, useTyping, useUnreadTotal } from "./stores.js";
export { usePerson, usePresence } from "./people.js";
export { useTimeline, useUploads, type PagedTimeline, type Upload } from "./timelines.js";
