// Creates a chat, and keeps it open while the provider is mounted.

import { createChat, type Chat, type ChatOptions } from "messenger-sdk/chat";
import { createContext, createElement, useContext, useEffect, useMemo, type JSX, type ReactNode } from "react";
import { rememberInitialValues } from "./store.js";

export type ChatProviderProps = ({ chat: Chat } | (ChatOptions & { chat?: undefined })) & { children?: ReactNode };

export const ChatContext = createContext<Chat | null>(null);

export function useChat(): Chat {
  const chat = useContext(ChatContext);
  if (chat === null) throw new Error("Messenger components and hooks must be inside a <ChatProvider>");
  return chat;
}

/** A changed `server`, `user`, `tenant`, `session` or `name` creates a new chat. The latest `token` function is always used. */
export function ChatProvider(props: ChatProviderProps): JSX.Element {
  const options = props as ChatOptions;
  const { server, user, session, name, token, encryption } = options;
  const [chat, latest] = useMemo(() => {
    // Each chat has a separate holder, so that one that is closing never receives its successor's tokens.
    const latest = { token };
    const forwarded: typeof token = typeof token === "function" ? (request) => (latest.token ?? token)(request) : token;
    return [rememberInitialValues(props.chat ?? createChat({ ...options, token: forwarded })), latest] as const;
  }, [props.chat, String(server), user, options.tenant, session, name, !encryption]);
  useEffect(() => void (latest.token = token));
  useEffect(() => chat.retain(), [chat]);
  return createElement(ChatContext.Provider, { value: chat }, props.children);
}
