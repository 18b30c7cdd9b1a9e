// The page: the door, or the list and a conversation beside it.

import { useComputed } from "@preact/signals";
import type { JSX } from "preact";
import { t } from "../i18n";
import { invite } from "../state/invite";
import { route } from "../state/route";
import { account, ready, threads, unverified } from "../state/store";
import { Conversation } from "./conversation/conversation";
import { Dialogs, Menu, Toast } from "./shared/dialog";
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

export function App(): JSX.Element {
  const open = useComputed(() => (route.value.page === "thread" && threads.value.has(route.value.thread) ? route.value.thread : ""));
  const section = route.value.page === "admin" ? route.value.section : null;
  const isInside = account.value !== null && route.value.page !== "invite" && route.value.page !== "code";
  const code = ready.value && open.value === "" && section === null ? invite.value : null;
  return (
    <>
      {isInside ? (
        <div class={`shell ${open.value === "" && code === null && section === null ? "" : "open"}`}>
          {unverified.value.length > 0 && <LoadedWarning draw={({ DeviceWarning }) => <DeviceWarning />} />}
          <ThreadList />
          <main>
            {code !== null ? (
              <OnDemand draw={({ Invitation }) => <Invitation key={code} code={code} />} />
            ) : section !== null ? (
              <Admin section={section} />
            ) : open.value === "" ? (
              <div class="nothing">
                <Logo size={64} />
                <h2>{t().pickChat}</h2>
                <p class="quiet">{t().pickChatHint}</p>
              </div>
            ) : (
              <Conversation key={open.value} id={open.value} />
            )}
          </main>
        </div>
      ) : (
        <Door />
      )}
      <Dialogs />
      <Menu />
      <Toast />
    </>
  );
}
