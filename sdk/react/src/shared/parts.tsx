// The parts that an application can replace through `components`.

import type { Attachment, Message, Millis, Note, Offer, Thread } from "messenger-sdk/chat";
import { createContext, useContext, type ComponentType, type ReactElement, type ReactNode } from "react";
import type { CardProps } from "../cards/card.js";
import type { BotFormProps } from "../cards/form.js";
import type { PrivateMessageProps } from "../cards/private.js";
import type { CommandsProps } from "../composer/commands.js";
import type { ComposerOptions } from "../composer/composer.js";
import type { MentionsProps } from "../composer/mentions.js";
import type { HeaderProps, UnreadRepliesProps } from "../conversation/header.js";
import type { MessageListOptions } from "../conversation/message-list.js";
import type { ReplyThreadOptions } from "../conversation/replies.js";
import type { PollProps } from "../embeds/poll.js";
import type { EmojiPickerProps } from "../emoji/picker.js";
import type { Chosen } from "../files/chosen.js";
import type { ViewerProps } from "../files/viewer.js";
import type { ConversationItemProps, SidebarItemProps } from "../list/item.js";
import type { MessageProps } from "../message/message.js";
import type { MessageTextProps } from "../message/rich-text.js";
import type { ProfileCardProps } from "../people/card.js";
import type { DeviceWarningProps } from "../security/device-warning.js";
import type { KeyWarningProps } from "../security/key-warning.js";
import type { FaceProps } from "./avatar.js";
import type { MenuItem, Notice } from "./overlays.js";
import { useShallow } from "./stable.js";

export interface ThreadProps {
  thread: Thread;
}
export interface ThreadMessageProps extends ThreadProps {
  message: Message;
}

/** The props of each part. */
export interface PartProps {
  Avatar: FaceProps;
  ConnectionNotice: object;
  StorageWarning: object;
  Toast: Notice;
  MenuEntry: { item: MenuItem; onSelect(): void };
  Placeholder: { text: string };
  ConversationItem: ConversationItemProps;
  SidebarItem: SidebarItemProps;
  EmptyList: object;
  ProfileCard: ProfileCardProps;
  Header: HeaderProps;
  Status: ThreadProps;
  Pins: ThreadProps;
  UnreadReplies: UnreadRepliesProps;
  KeyWarning: KeyWarningProps;
  DeviceWarning: DeviceWarningProps;
  BackupNotice: { offer: NonNullable<Offer> };
  LinkNotice: object;
  LinkCode: { code: string };
  LinkCodeField: { value: string; onChange(value: string): void };
  MessageList: ThreadProps & MessageListOptions;
  Beginning: ThreadProps;
  DateSeparator: { at: Millis };
  Note: { note: Note; isChannel: boolean };
  Message: MessageProps;
  MessageText: MessageTextProps;
  Quote: { thread: string; id: string; jump(id: string): void };
  Attachments: { message: Message; small?: boolean };
  Video: { message: Message; file: Attachment; src?: string | null };
  Viewer: ViewerProps;
  Poll: PollProps;
  LinkPreviews: ThreadMessageProps;
  Card: CardProps;
  StreamState: ThreadMessageProps;
  PrivateMessage: PrivateMessageProps;
  BotForm: BotFormProps;
  Reactions: { message: Message };
  Receipt: ThreadMessageProps;
  Composer: ThreadProps & ComposerOptions;
  Mentions: MentionsProps;
  Commands: CommandsProps;
  ChosenFile: { item: Chosen; onRemove(): void };
  EmojiPicker: EmojiPickerProps;
  MessageRequest: ThreadProps & Pick<ComposerOptions, "onDeclined">;
  ReplyThread: ThreadProps & ReplyThreadOptions;
}

/** A replacement also receives the built-in part as `Default`, so that it can wrap it. */
export type ReplacementProps<N extends keyof PartProps> = PartProps[N] & { Default: ComponentType<PartProps[N]> };
export type Components = { [N in keyof PartProps]?: ComponentType<ReplacementProps<N>> };

export const PartsContext = createContext<Components>({});

export function replaceable<N extends keyof PartProps>(
  name: N,
  Default: (props: PartProps[N]) => ReactElement | null,
): (props: PartProps[N]) => ReactElement {
  return function Part(props) {
    const Replacement = useContext(PartsContext)[name];
    const Component = (Replacement ?? Default) as ComponentType<object>;
    return <Component {...props} {...(Replacement && { Default })} />;
  };
}

/** Adds to the replacements of the enclosing components. */
export function Parts({ components, children }: { components: Components | undefined; children: ReactNode }): ReactElement {
  return <PartsContext.Provider value={useShallow({ ...useContext(PartsContext), ...components })}>{children}</PartsContext.Provider>;
}
