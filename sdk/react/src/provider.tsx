// The provider of the components: a chat, and how to display it.

import { useEffect, type ReactElement } from "react";
import { Parts } from "./shared/parts.js";
import { useHandlers, useShallow } from "./shared/stable.js";
import { AppearanceContext, type Appearance } from "./shared/surface.js";
import { ChatProvider as StoreProvider, useChat, type ChatProviderProps as StoreProviderProps } from "./hooks/provider.js";

export type ChatProviderProps = StoreProviderProps & Appearance;

function ProblemLog(): null {
  const chat = useChat();
  useEffect(() => {
    // Only developers read this log, so the first render does not wait for its code.
    const logging = import("./problems.js").then(
      ({ logProblems }) => logProblems(chat),
      () => undefined,
    );
    return () => void logging.then((stop) => stop?.());
  }, [chat]);
  return null;
}

export function ChatProvider(props: ChatProviderProps): ReactElement {
  const { locale, strings, dir, theme, messageLayout, profileCards, components, linkBase, onOpenLink, children } = props;
  const appearance = useShallow({
    locale,
    strings: useShallow(strings ?? {}),
    dir,
    theme,
    messageLayout,
    profileCards,
    linkBase,
    onOpenLink: useHandlers({ onOpenLink }).onOpenLink,
  });
  return (
    <StoreProvider {...props}>
      {!props.chat && <ProblemLog />}
      <AppearanceContext.Provider value={appearance}>
        <Parts components={components}>{children}</Parts>
      </AppearanceContext.Provider>
    </StoreProvider>
  );
}
