// Resolves the thread id of a public component, and explains why there is no thread to display.

import { failureOf, type Thread } from "messenger-sdk/chat";
import { useEffect, useLayoutEffect, useState, type ReactElement } from "react";
import { useStore } from "../hooks/store.js";
import { useThread } from "../hooks/stores.js";
import { Boundary } from "../shared/boundary.js";
import { isClosed, useUi } from "../shared/context.js";
import { IconButton } from "../shared/icons.js";
import { ConnectionNotice, Placeholder, SignedOut } from "../shared/notice.js";
import { ChatSurface, type CommonProps } from "../shared/surface.js";
import { paneOf } from "./pane.js";

export interface ThreadIdProps extends CommonProps {
  /** The id of the thread. Without one, the component displays a placeholder. */
  thread: string | null | undefined;
}

interface Props extends ThreadIdProps {
  /** Renders nothing without a thread. A composer leaves the explanation to its message list. */
  isSilent?: boolean;
  onBack?: (() => void) | undefined;
  children: (thread: Thread) => ReactElement;
}

function Missing({ id }: { id: string }): ReactElement {
  const { chat, t, isOnline, sentence } = useUi();
  const signedOut = useStore(chat.signedOut);
  const failure = useStore(chat.failure);
  const [problem, setProblem] = useState("");
  useEffect(() => {
    if (!isOnline) setProblem("");
    if (!id || !isOnline || problem) return;
    // The thread may be newer than the device's list.
    chat.call("syncThread", { thread: id }).then(
      () => setProblem("not_found"),
      (error: unknown) => isClosed(error) || setProblem(failureOf(error).code),
    );
  }, [isOnline, problem]);
  if (signedOut !== null) return <SignedOut reason={signedOut} />;
  const reason = ["not_found", "not_a_member", "forbidden"].includes(problem) ? undefined : sentence(problem);
  return (
    <>
      <ConnectionNotice />
      {!failure && <Placeholder text={!id ? t.pickChat : problem ? (reason ?? t.threadUnavailable) : t.loading} />}
      {problem && (
        <p className="over">
          <button type="button" className="button" onClick={() => setProblem("")}>
            {t.retry}
          </button>
        </p>
      )}
    </>
  );
}

function Resolved(props: Props): ReactElement | null {
  const { thread: id, isSilent, onBack, children } = props;
  const { chat, t } = useUi();
  const thread = useThread(id ?? "");
  const { key, mounted, redirect } = paneOf(chat, id ?? "");
  const next = useStore(redirect);
  useLayoutEffect(() => {
    mounted.value++;
    return () => void mounted.value--;
  }, [mounted]);
  if (next !== null) return <Resolved {...props} thread={next} />;
  // The key discards all component state when the thread or the user changes.
  if (thread) return <Boundary key={key}>{children(thread)}</Boundary>;
  return isSilent ? null : (
    <>
      {id && onBack && <IconButton icon="back" label={t.back} className="to-list" onClick={() => onBack()} />}
      <Missing key={key} id={id ?? ""} />
    </>
  );
}

export function ThreadGate(props: Props): ReactElement {
  return (
    <ChatSurface className={props.className} style={props.style} components={props.components}>
      <Resolved {...props} />
    </ChatSurface>
  );
}
