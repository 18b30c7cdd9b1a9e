// Continues a signed group in a new one, and leads its members there. Loaded on demand.

import { signal } from "@preact/signals-core";
import type { Result, Thread } from "messenger-sdk/chat";
import { linkTo } from "messenger-sdk/text";
import { useContext, type ReactElement } from "react";
import { paneOf } from "../conversation/pane.js";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { perUser } from "../shared/local.js";
import type { ThreadProps } from "../shared/parts.js";
import { AppearanceContext } from "../shared/surface.js";
import catalogue from "../strings/generated/membership.js";
import { stringsOf } from "../strings/index.js";

/** Whether the user is an admin who can manage the group only by continuing it. */
export function mustContinue({ members }: Thread, membership: Result<"membership"> | null | undefined, me: string | undefined): boolean {
  return Boolean(membership?.isStuck && membership.isLinked) && members.some(({ id, admin }) => admin && id === me);
}

/** Returns a function that opens a group's continuation, and moves the draft there. */
export function useOpenContinuation(from: string): (thread: string) => Promise<void> {
  const { chat, linkBase, attempt, closeDialogs } = useUi();
  const { onOpenLink } = useContext(AppearanceContext);
  return async (thread) => {
    const pane = paneOf(chat, from);
    const text = pane.text.peek();
    // The engine has moved the stored draft, but the user may have typed more since.
    const moved = chat.threads.peek().get(thread)?.draft ?? "";
    if (text && text.startsWith(moved) && (await attempt("draft", { thread, text })) !== undefined) {
      pane.text.value = "";
      pane.draft.store();
    }
    closeDialogs();
    if (onOpenLink) onOpenLink({ thread });
    else if (linkBase !== undefined) location.assign(linkTo(linkBase, { thread }));
    else pane.redirect.value = thread;
  };
}

/** The banner and the details can both have a button. */
const busyOf = /* @__PURE__ */ perUser(() => signal(false));

export function ContinueButton({ thread }: ThreadProps): ReactElement {
  const { chat, t, attempt } = useUi();
  const open = useOpenContinuation(thread.id);
  const busy = busyOf(chat);
  const run = async (): Promise<void> => {
    busy.value = true;
    const next = await attempt("continueGroup", { thread: thread.id });
    busy.value = false;
    if (next) await open(next.thread);
  };
  return (
    <button type="button" className="link small" disabled={useStore(busy)} onClick={() => void run()}>
      {stringsOf(t, catalogue).continueGroup}
    </button>
  );
}

export function OpenContinuation({ thread: { id, continuedIn = id } }: ThreadProps): ReactElement {
  const open = useOpenContinuation(id);
  return (
    <button type="button" className="link" onClick={() => void open(continuedIn)}>
      {stringsOf(useUi().t, catalogue).openContinuation}
    </button>
  );
}
