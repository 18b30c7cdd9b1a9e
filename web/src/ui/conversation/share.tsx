// Lets the user choose a chat for the text and files that another app has shared. Loaded on demand.
//
// Invariant: nothing is sent from here. The content is added to the chat's composer, where the user reviews and sends it.

import "../../styles/pages.css";
import "./share.css";
import { filesChunk } from "#react/chunks";
import { whyClosed } from "#react/composer/closed";
import { paneOf } from "#react/conversation/pane";
import { ThreadAvatar } from "#react/shared/avatar";
import { Icon } from "#react/shared/icons";
import { KindMark } from "#react/shared/kind";
import { ConnectionNotice } from "#react/shared/notice";
import type { Thread } from "messenger-sdk/chat";
import { fit, printable } from "messenger-sdk/text";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { t, translated } from "../../i18n";
import strings from "../../i18n/generated/share";
import { tm } from "../../i18n/messaging";
import { BYTES_MAX, FILES_MAX, loadShares, removeShares, TEXT_MAX, type Share } from "../../share/store";
import { openAccount } from "../../state/accounts";
import { preference } from "../../state/preferences";
import { go } from "../../state/route";
import { sharing } from "../../state/share";
import { account, call, chat, explain, ready, say, sorted, titleOf, ui } from "../../state/store";
import { listIcons } from "#react/shared/list-icons";

const LISTED = 50;
const words = translated(strings);

/** Returns the newest share. If there is none, the page closes. */
async function nextShare(): Promise<Share | undefined> {
  const [share] = await loadShares();
  preference.hasShares.value = share !== undefined;
  if (!share) sharing.value = null;
  return share;
}

async function compose({ text, files }: Share, { id, draft }: Thread): Promise<void> {
  const pane = paneOf(chat.peek(), id);
  const { choose } = (filesChunk.loaded ??= await filesChunk.load());
  if (text !== "") await call("draft", { thread: id, text: [draft, text].filter(Boolean).join("\n") });
  choose(ui.peek(), pane, files);
}

function Accounts(): JSX.Element | null {
  const accounts = preference.accounts.value;
  if (accounts.length < 2) return null;
  return (
    <div class="share-accounts" role="group" aria-label={words().account}>
      {accounts.map((other) => (
        <button key={other.id} type="button" class="chip" aria-pressed={other.id === account.value} onClick={() => void openAccount(other)}>
          <bdi>{other.name}</bdi>
        </button>
      ))}
    </div>
  );
}

function Chats({ disabled, onChoose }: { disabled: boolean; onChoose: (thread: Thread) => void }): JSX.Element {
  const [query, setQuery] = useState("");
  const matches = sorted.value.filter((thread) => whyClosed(ui.value, thread) === null && fit(titleOf(thread), query) > 0);
  return (
    <>
      <label class="search">
        <Icon name={listIcons.search} size={18} />
        <input
          type="search"
          placeholder={tm().findChat}
          aria-label={tm().findChat}
          value={query}
          onInput={(event) => setQuery(event.currentTarget.value)}
        />
      </label>
      <ul class="people">
        {matches.slice(0, LISTED).map((thread) => (
          <li key={thread.id}>
            <button type="button" class="person" disabled={disabled} onClick={() => onChoose(thread)}>
              <ThreadAvatar thread={thread} size="m" />
              <bdi class="clip name">{titleOf(thread)}</bdi>
              <KindMark thread={thread} />
            </button>
          </li>
        ))}
      </ul>
      {matches.length === 0 && <p class="quiet none">{ready.value ? tm().noChats : t().loading}</p>}
    </>
  );
}

/** While the user is signed out, it displays only a notice. */
export function SharePage(): JSX.Element | null {
  const [share, setShare] = useState<Share>();
  const [isBusy, setBusy] = useState(false);
  useEffect(() => {
    const fail = (): void => {
      say(sharing.peek() === "too_large" ? words().tooLarge(FILES_MAX, BYTES_MAX / 1e6, TEXT_MAX) : words().failed);
      sharing.value = null;
    };
    if (sharing.peek() !== "stored") return fail();
    nextShare().then((next) => (next && account.peek() === null ? say(words().signIn) : setShare(next)), fail);
  }, []);
  if (!share) return null;

  const finish = async (thread?: Thread): Promise<void> => {
    setBusy(true);
    try {
      if (thread) await compose(share, thread);
      await removeShares([share]);
      if (thread) go({ page: "thread", thread: thread.id });
      setShare(await nextShare());
    } catch (error) {
      say(explain(error));
    }
    setBusy(false);
  };
  return (
    <section class="share-page" aria-label={words().title}>
      <header class="bar">
        <h2 class="grow">{words().title}</h2>
        <button type="button" class="button" disabled={isBusy} onClick={() => void finish()}>
          {words().discard}
        </button>
      </header>
      <ConnectionNotice />
      <div class="scroller picker">
        <div class="shared">
          {share.text !== "" && <p dir="auto">{share.text}</p>}
          {share.files.length > 0 && <p class="name">{share.files.map(({ name }) => printable(name)).join(", ")}</p>}
        </div>
        <p class="quiet small">{words().hint}</p>
        <Accounts />
        <Chats disabled={isBusy || !ready.value} onChoose={(thread) => void finish(thread)} />
      </div>
    </section>
  );
}
