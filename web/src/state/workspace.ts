// The name of the workspace. It is stored in the metadata of a default channel, which every new member receives.
//
// Invariant: other threads are ignored, because any user can create one, whereas only a server admin can make a channel a default.

import { computed } from "@preact/signals";
import { threads } from "./store";

export const NAME_KEY = "messenger.workspace";

/** The user's default channels, oldest first. */
export const defaultChannels = computed(() =>
  [...threads.value.values()]
    .filter(({ channel, left }) => channel?.default && !channel.archived && !left)
    .sort((a, b) => (a.created ?? 0) - (b.created ?? 0)),
);

export const workspaceName = computed(() =>
  defaultChannels.value.map(({ metadata }) => metadata?.[NAME_KEY]).find((name) => typeof name === "string"),
);
