// The Home tab of a Slack app.
//
// Invariant: the stored view is displayed even if the app is offline, and an older response never replaces a newer one.

import type { AppHome, InstalledApp } from "messenger-sdk";
import { useEffect, useState, type ReactElement } from "react";
import { useUi } from "../shared/context.js";
import type { ThreadProps } from "../shared/parts.js";
import cards from "../strings/generated/cards.js";
import { stringsOf } from "../strings/index.js";
import { Blocks } from "./blocks.js";
import { ClickStatus, explainInteraction, useClicks } from "./clicks.js";
import { Field, useEntries } from "./field.js";

/** An app usually publishes its first view just after it has acknowledged the event. */
const FIRST_VIEW_MS = 3000;

export function Home({ thread, app }: ThreadProps & { app: InstalledApp }): ReactElement {
  const ui = useUi();
  const { chat, t, isOnline } = ui;
  const words = stringsOf(t, cards);
  const [home, setHome] = useState<AppHome>();
  const [problem, setProblem] = useState("");
  const [hasWaited, setWaited] = useState(false);
  const { values, displayed, enter } = useEntries(home?.blocks ?? [], thread.id);
  const clicks = useClicks(home?.state ? { state: home.state } : undefined, values);

  useEffect(() => {
    let [isCurrent, isLoading, isStale] = [true, false, false];
    const fail = (error: unknown): void => void (isCurrent && setProblem(explainInteraction(ui, error)));
    const load = async (): Promise<void> => {
      isStale = isLoading;
      if (isLoading || !isCurrent) return;
      isLoading = true;
      await chat.api
        .get("/v1/threads/{thread_id}/app-home", { path: { thread_id: thread.id } })
        .then((view) => isCurrent && setHome(view), fail);
      isLoading = false;
      if (isStale) void load();
    };
    setProblem("");
    void load();
    // Without a connection, the frame of the app's new view would be missed.
    if (isOnline) {
      const opened = chat.call("reportAppEvent", { thread: thread.id, event: { type: "home_opened" } });
      opened.then(({ acknowledged }) => isCurrent && !acknowledged && setProblem(words.appOffline), fail);
    }
    const timer = setTimeout(() => setWaited(true), FIRST_VIEW_MS);
    const stop = chat.onChanges((changes) => {
      if (!changes.some((change) => change.t === "app_home" && change.bot === app.bot_id)) return;
      setProblem("");
      void load();
    });
    return () => {
      isCurrent = false;
      clearTimeout(timer);
      stop();
    };
  }, [isOnline]);

  return (
    <section className="app-home" aria-label={words.home} tabIndex={0}>
      <div className="bot-blocks bot-form">
        {problem && (
          <p className="wrong" role="alert">
            {problem}
          </p>
        )}
        {!home?.blocks.length && !problem && <p className="quiet">{home && hasWaited ? words.emptyHome : t.loading}</p>}
        <Blocks
          blocks={home?.blocks ?? []}
          clicks={clicks}
          renderInput={(input) => (
            <Field input={input} values={displayed(input)} problem={undefined} onChange={(next) => enter(input, next)} />
          )}
        />
        <ClickStatus clicks={clicks} />
      </div>
    </section>
  );
}
