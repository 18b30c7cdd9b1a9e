// The provider of the components: a chat, and how to display it.

import type { ReactElement } from "react";
import { Parts } from "./shared/parts.js";
import { useShallow } from "./shared/stable.js";
import { AppearanceContext, type Appearance } from "./shared/surface.js";
import { ChatProvider as StoreProvider, type ChatProviderProps as StoreProviderProps } from "./hooks/provider.js";

export type ChatProviderProps = StoreProviderProps & Appearance;

export function ChatProvider(props: ChatProviderProps): ReactElement {
  const { locale, strings, dir, theme, components, children } = props;
  const appearance = useShallow({ locale, strings: useShallow(strings ?? {}), dir, theme });
  return (
    <StoreProvider {...props}>
      <AppearanceContext.Provider value={appearance}>
        <Parts components={components}>{children}</Parts>
      </AppearanceContext.Provider>
    </StoreProvider>
  );
}
