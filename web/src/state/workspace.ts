// The name of the workspace. A default channel's metadata delivers it and its changes to the members. A user who has no such
// channel, for example because it was archived, reads the cluster's setting instead.
//
// Invariant: other threads are ignored, because any user can create one, whereas only a server admin can make a channel a default.

import { computed, effect, signal } from "@preact/signals";
import type { Thread } from "messenger-sdk/chat";
import { account, chat, connection, threads } from "./store";

export const NAME_KEY = "messenger.workspace";

const everDefault = computed(() =>
  [...threads.value.values()].filter(({ channel, left }) => channel?.default && !left).sort((a, b) => (a.created ?? 0) - (b.created ?? 0)),
);

/** The user's default channels that are not archived, oldest first. */
export const defaultChannels = computed(() => everDefault.value.filter(({ channel }) => !channel?.archived));

const nameIn = (channels: Thread[]): string | undefined =>
  channels.map(({ metadata }) => metadata?.[NAME_KEY]).find((name) => typeof name === "string");

const channelName = computed(() => nameIn(defaultChannels.value));

/** The cluster's setting, and the account that read it. */
export const storedName = signal<{ of: string | null; name: string | null }>({ of: null, name: null });

export const workspaceName = computed(() => {
  const { of, name } = storedName.value;
  return channelName.value ?? (of === account.value ? name : null) ?? nameIn(everDefault.value);
});

/** Reads the cluster's setting once whenever it becomes needed, and again after a failure. */
export function followWorkspaceName(): void {
  let readBy: string | null = null;
  effect(() => {
    const of = account.value;
    if (channelName.value !== undefined) {
      readBy = null;
      // The channel's name stays until the setting has been read.
      storedName.value = { of, name: channelName.value };
    } else if (connection.value === "online" && readBy !== of) {
      readBy = of;
      chat
        .peek()
        .api.get("/v1/workspace")
        .then(
          ({ name }) => (storedName.value = { of, name }),
          () => (readBy = null),
        );
    }
  });
}
