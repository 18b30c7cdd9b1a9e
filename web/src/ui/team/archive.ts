// Archives a channel, from its details or from the administration pages.

import { tt } from "../../i18n/team";
import { rest } from "../../state/api";
import { call, threads } from "../../state/store";
import { ask } from "../shared/dialog";
import { keepName } from "./workspace-name";

export function askToArchive(isDefault: boolean, run: () => void): void {
  ask(tt().archiveAsk, isDefault ? `${tt().archiveDefaultHint} ${tt().archiveHint}` : tt().archiveHint, tt().archive, run);
}

export async function archiveChannel(id: string, isDefault: boolean): Promise<void> {
  if (isDefault) await keepName();
  await rest("PATCH", "/v1/channels/{id}", { path: { id }, body: { archived: true } });
  // A server admin need not be a member.
  if (threads.peek().get(id)?.left === false) await call("syncThread", { thread: id });
}
