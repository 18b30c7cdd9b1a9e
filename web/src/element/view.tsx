// The content of the element's shadow root: one conversation, or the conversation list beside the selected one.

import { BackupButton, ChatProvider, ChatSurface, Conversation, ConversationList, useChat, useStore } from "messenger-react";
import type { Chat } from "messenger-sdk/chat";
import type { ComponentProps, JSX } from "preact";
import { useState } from "preact/hooks";

export interface ViewProps extends Pick<ComponentProps<typeof ChatProvider>, "locale" | "strings" | "dir" | "theme"> {
  chat: Chat;
  thread: string | undefined;
  /** How often the element was inserted. Browsers reset scroll positions at each insertion, so the lists are mounted again. */
  insertions: number;
}

function HeaderActions({ thread }: { thread: string }): JSX.Element | null {
  return useStore(useChat().threads).get(thread)?.readable ? null : <BackupButton />;
}

export function View({ thread, insertions, ...provided }: ViewProps): JSX.Element {
  const [selected, select] = useState<string>();
  const shown = thread ?? selected;
  return (
    <ChatProvider {...provided}>
      <div class="element-layout" key={insertions}>
        <ChatSurface className="element-panes">
          {!thread && <ConversationList className="element-list" selected={selected} onSelect={select} />}
          <Conversation
            className={shown ? "element-conversation" : "element-placeholder"}
            thread={shown}
            headerActions={shown && <HeaderActions thread={shown} />}
            onBack={thread ? undefined : () => select(undefined)}
          />
        </ChatSurface>
      </div>
    </ChatProvider>
  );
}
