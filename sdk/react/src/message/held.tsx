// Explains that no recipient can receive an encrypted message, and offers a readable chat. Loaded on demand.

import { linkTo } from "messenger-sdk/text";
import { useContext, useEffect, useState, type ReactElement } from "react";
import { useUi } from "../shared/context.js";
import { ask } from "../shared/dialog.js";
import type { ThreadProps } from "../shared/parts.js";
import { AppearanceContext } from "../shared/surface.js";
import actions from "../strings/generated/actions.js";
import { stringsOf } from "../strings/index.js";
import { wordsOf } from "../strings/words.js";

export function Held({ thread }: ThreadProps): ReactElement {
  const ui = useUi();
  const { chat, t, linkBase, isOnline, partner, titleOf, attempt, notify } = ui;
  const { onOpenLink } = useContext(AppearanceContext);
  const words = stringsOf(t, actions);
  const user = partner(thread);
  const [isAllowed, setAllowed] = useState(false);
  useEffect(() => {
    if (user !== null && isOnline)
      chat.call("kinds", {}).then(
        (kinds) => setAllowed(kinds.includes("server")),
        () => undefined,
      );
  }, [isOnline]);
  if (user === null) return <p className="held">{wordsOf(t).heldGroup}</p>;
  const name = titleOf(thread);
  const move = async (): Promise<void> => {
    const target = await attempt("direct", { user, readable: true });
    if (!target || (await attempt("moveWaiting", { from: thread.id, to: target.thread })) === undefined) return;
    if (onOpenLink) onOpenLink(target);
    else if (linkBase !== undefined) location.assign(linkTo(linkBase, target));
    else notify(words.movedToReadable(name));
  };
  return (
    <p className="held">
      {chat.people.peek().get(user)?.bot ? words.botHasNoKeys : wordsOf(t).held(name)}{" "}
      {isAllowed && (
        <button
          type="button"
          className="link"
          onClick={() => ask(ui, words.useReadableAsk, words.useReadableHint(name), t.send, () => void move())}
        >
          {words.useReadable}
        </button>
      )}
    </p>
  );
}
