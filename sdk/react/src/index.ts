"use client";
/** Chat components. Import `messenger-react/styles.css` once. Exports are named, because a client boundary cannot use `export *`. */
export { Inbox, Later, NotificationCenter, Unread, ViewLinks } from "./attention/public.js";
export type { Destination, NotificationCenterProps, ViewLinksProps, ViewName, ViewProps } from "./attention/public.js";
export { BackupButton } from "./backup/public.js";
export { Composer, Conversation, MessageList, ReplyThread } from "./conversation/conversation.js";
export type { ComposerProps, ConversationProps, MessageListProps, ReplyThreadProps } from "./conversation/conversation.js";
export { useComposerMode, type ComposerMode } from "./conversation/pane.js";
export {
  useChat,
  useConnection,
  useConversations,
  useDraft,
  useMe,
  usePerson,
  usePresence,
  useReplies,
  useStatus,
  useStore,
  useThread,
  useTimeline,
  useTyping,
  useUnreadTotal,
  useUploads,
  type PagedTimeline,
  type Upload,
} from "./hooks/index.js";
export { ConversationList, type ConversationListProps } from "./list/list.js";
export { Sidebar, type SidebarProps } from "./list/sidebar.js";
export type { MessageActions, MessageHandlers } from "./message/actions.js";
export { MessageText } from "./message/rich-text.js";
export { useStatusDialog } from "./people/edit-status.js";
export { AccountLabels, AuthorName } from "./people/name.js";
export { useProfileCard } from "./people/open.js";
export { ChatProvider, type ChatProviderProps } from "./provider.js";
export { Avatar } from "./shared/avatar.js";
export { Dialog } from "./shared/dialog.js";
export { createOverlays, type MenuItem, type Overlays } from "./shared/overlays.js";
export type { Components, PartProps, ReplacementProps } from "./shared/parts.js";
export { ChatSurface, type ChatSurfaceProps } from "./shared/surface.js";
export type { AllStrings as Strings, StringOverrides } from "./strings/index.js";
