// The page: the door, or the list and a conversation beside it.

import { ChatContext } from "#react/hooks/provider";
import { useLazy } from "#react/shared/lazy";
import { AppearanceContext } from "#react/shared/surface";
import { ChatSurface } from "messenger-react";
import { useComputed } from "@preact/signals";
import type { JSX } from "preact";
import { locale, t } from "../i18n";
import { invite } from "../state/invite";
import { overlays } from "../state/overlays";
import { preference } from "../state/preferences";
import { route } from "../state/route";
import { sharing } from "../state/share";
import { account, chat, ready, threads, unverified } from "../state/store";
import { Attention } from "./attention/load";
import { parts } from "./parts";
import { Door } from "./sign-in/door";
import { useLoaded } from "./shared/loaded";
import { LoadedWarning } from "./shared/loaded-warning";
import { Logo } from "./shared/logo";
import { OnDemand } from "./shared/on-demand";
import { ThreadList } from "./chat-list/thread-list";

function Admin({ section }: { section: string }): JSX.Element | null {
  const loaded = useLoaded(() => import("./admin"));
  return loaded && <loaded.AdminPages section={section} />;
}

function Share(): JSX.Element | null {
  const loaded = useLoaded(() => import("./conversation/share"));
  return loaded && <loaded.SharePage />;
}

const conversationChunk = { load: () => import("./conversation/open-chat") };

function Page(): JSX.Element {
  const open = useComputed(() =>
    route.value.page === "thread" && (ready.value || threads.value.has(route.value.thread)) ? route.value.thread : "",
  );
  const section = route.value.page === "admin" ? route.value.section : null;
  const view = route.value.page === "view" ? route.value.view : null;
  const isSearch = route.value.page === "search";
  const isSharing = sharing.value !== null && route.value.page === "list";
  const isInside = account.value !== null && route.value.page !== "invite" && route.value.page !== "code";
  const code = ready.value && open.value === "" && section === null ? invite.value : null;
  // The list does not wait for the conversation's code, which is loaded right after it so that the first click is fast.
  const conversation = useLazy(conversationChunk, ready.value || route.value.page === "thread");
  return isInside ? (
    <div
      class={`shell ${open.value === "" && code === null && section === null && view === null && !isSearch && !isSharing ? "" : "open"}`}
    >
      {unverified.value.length > 0 && <LoadedWarning draw={({ DeviceWarning }) => <DeviceWarning />} />}
      <ThreadList />
      <main>
        {code !== null ? (
          <OnDemand draw={({ Invitation }) => <Invitation key={code} code={code} />} />
        ) : isSharing ? (
          <Share />
        ) : section !== null ? (
          <Admin section={section} />
        ) : isSearch ? (
          <OnDemand key="search" draw={({ SearchPage }) => <SearchPage />} />
        ) : view !== null ? (
          <Attention draw={({ View }) => <View view={view} />} />
        ) : open.value === "" ? (
          <div class="nothing">
            <Logo size={64} />
            <h2>{t().pickChat}</h2>
            <p class="quiet">{t().pickChatHint}</p>
          </div>
        ) : conversation === null ? (
          <div class="nothing stack">
            <p role="alert">{t().partFailed}</p>
            <button type="button" class="button" onClick={() => location.reload()}>
              {t().retry}
            </button>
          </div>
        ) : (
          conversation && <conversation.OpenChat key={open.value} id={open.value} />
        )}
      </main>
      <Attention draw={({ Reminders }) => <Reminders key={account.value} />} />
    </div>
  ) : (
    <>
      <Door />
      {isSharing && <Share />}
    </>
  );
}

export function App(): JSX.Element {
  const appearance = useComputed(() => ({
    locale: locale.value,
    strings: t(),
    linkBase: new URL(".", location.href).href,
    messageLayout: preference.messageLayout.value,
    profileCards: true,
  }));
  // `ChatProvider` would open the chat, but the store opens and closes it with the account.
  return (
    <ChatContext.Provider value={chat.value}>
      <AppearanceContext.Provider value={appearance.value}>
        <ChatSurface overlays={overlays} components={parts} fullPage>
          <Page />
        </ChatSurface>
      </AppearanceContext.Provider>
    </ChatContext.Provider>
  );
}
