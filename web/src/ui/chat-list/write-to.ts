// Opens the direct conversation with a person from places that offer no choice of its kind.

import actions from "#react/strings/generated/actions";
import { stringsOf } from "#react/strings/index";
import { failureOf } from "messenger-sdk/chat";
import { t } from "../../i18n";
import { td } from "../../i18n/dialogs";
import { go } from "../../state/route";
import { call, explain, say, threads } from "../../state/store";
import { ask, closeDialogs } from "../shared/dialog";

/** Opens a direct conversation, and notifies the user if it is readable although they did not choose that. */
export async function openDirect(user: string, readable: boolean | "auto"): Promise<void> {
  const { thread } = await call("direct", { user, readable });
  closeDialogs();
  go({ page: "thread", thread });
  if (readable === "auto" && threads.peek().get(thread)?.readable) say(`${stringsOf(t(), actions).botHasNoKeys} ${t().readableHere}`);
}

/** Opens the conversation of the default kind. If the server allows only readable ones, the user must agree first. */
export async function writeTo(user: string, onOpened?: () => void, readable = false): Promise<void> {
  try {
    await openDirect(user, readable || "auto");
    onOpened?.();
  } catch (error) {
    const kinds = !readable && failureOf(error).code === "forbidden" ? await call("kinds", {}).catch(() => []) : [];
    if (kinds.join() !== "server") return say(explain(error));
    ask(td().readableAsk, `${td().onlyReadable} ${td().kindHints.server}`, td().startChat, () => void writeTo(user, onOpened, true));
  }
}
