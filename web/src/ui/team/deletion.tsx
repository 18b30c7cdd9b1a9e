// Deletes a conversation for everyone, and restores deleted ones.
//
// Owns: the entry in the details, its confirmation, and the list of deleted conversations.
// Must not know: how the conversation leaves and rejoins the chat list, which the server's frames cause.

import type { JSX } from "preact";
import { dateTime, tt } from "../../i18n/team";
import type { Thread } from "messenger-sdk/chat";
import { go } from "../../state/route";
import { titleOf } from "../../state/store";
import { ask, closeDialogs, Dialog } from "../shared/dialog";
import { Entry } from "../shared/entries";
import { moreIcons } from "#react/shared/more-icons";
import { ListEnd, perform, usePaged, useValue } from "./loading";
import { isAdminOf } from "./members";
import { deletedThreads, isServerAdmin, type DeletedThread } from "./requests";

export function askToDelete(title: string, run: () => void): void {
  ask(tt().deletion.ask(title), tt().deletion.hint, tt().deletion.action, run);
}

export function DeleteEntry({ thread }: { thread: Thread }): JSX.Element | null {
  const isAllowed = useValue(isServerAdmin).value === true || (isAdminOf(thread) && !thread.channel?.default);
  const leave = (): void => {
    closeDialogs();
    go({ page: "list" });
  };
  const open = (): void => askToDelete(titleOf(thread), () => perform(deletedThreads.add(thread.id).then(leave)));
  return isAllowed ? <Entry icon={moreIcons.trash} label={tt().deletion.action} danger open={open} /> : null;
}

const nameOfDeleted = ({ title, type }: DeletedThread): string => title ?? (type === "1_TO_1" ? tt().deletion.direct : tt().unnamedGroup);

export function DeletedThreads(): JSX.Element {
  const list = usePaged((cursor) => deletedThreads.list(cursor));
  return (
    <Dialog title={tt().deletion.list}>
      <ul class="people">
        {list.items
          .toSorted((a, b) => b.erase_at.localeCompare(a.erase_at))
          .map((thread) => (
            <li key={thread.id} class="person">
              <span class="lines">
                <bdi class="clip name">{nameOfDeleted(thread)}</bdi>
                <span class="quiet small">{tt().deletion.until(dateTime(Date.parse(thread.erase_at)))}</span>
              </span>
              <button
                type="button"
                class="button"
                aria-label={`${tt().deletion.restore}: ${nameOfDeleted(thread)}`}
                onClick={() => perform(deletedThreads.restore(thread.id), list.reload)}
              >
                {tt().deletion.restore}
              </button>
            </li>
          ))}
      </ul>
      <ListEnd list={list} empty={tt().deletion.none} />
    </Dialog>
  );
}
