// Opens the direct conversation with a person from places that offer no choice of its kind.

import { failureOf } from "messenger-sdk/chat";
import { td } from "../../i18n/dialogs";
import { go } from "../../state/route";
import { call, explain, say } from "../../state/store";
import { ask, closeDialogs } from "../shared/dialog";

/** Opens the encrypted conversation. If the server allows only readable ones, the user must agree first. */
export async function writeTo(user: string, onOpened?: () => void, readable = false): Promise<void> {
  try {
    const { thread } = await call("direct", { user, readable });
    closeDialogs();
    onOpened?.();
    go({ page: "thread", thread });
  } catch (error) {
    const kinds = !readable && failureOf(error).code === "forbidden" ? await call("kinds", {}).catch(() => []) : [];
    if (kinds.join() !== "server") return say(explain(error));
    ask(td().readableAsk, `${td().onlyReadable} ${td().kindHints.server}`, td().startChat, () => void writeTo(user, onOpened, true));
  }
}
