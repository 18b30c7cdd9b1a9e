// Drafts that exist only in the memory of one tab, such as chosen files. Each holds a Web Lock, which all tabs can list, and which the
// browser releases if its tab closes or crashes.

const prefixOf = (user: string): string => `messenger draft ${user} `;
/** Without Web Locks, each tab runs its own engine. */
const local = new Set<{ name: string }>();

/** Makes `prepareSignOut` count a draft in `thread`, or under its message `root`, until the returned function is called. */
export function holdDraft(user: string, thread: string, root = ""): () => void {
  const draft = { name: `${prefixOf(user)}${thread} ${root}` };
  let release: () => void;
  const released = new Promise<void>((resolve) => (release = resolve));
  local.add(draft);
  globalThis.navigator?.locks?.request(draft.name, { mode: "shared" }, () => released).catch(() => undefined);
  return () => {
    local.delete(draft);
    release();
  };
}

/** Returns the drafts that the user's tabs hold, each as its thread and root with a space between them. */
export async function heldDrafts(user: string): Promise<string[]> {
  const locks = await globalThis.navigator?.locks?.query().catch(() => undefined);
  const prefix = prefixOf(user);
  return [...local, ...(locks?.held ?? [])].flatMap(({ name }) => (name?.startsWith(prefix) ? name.slice(prefix.length) : []));
}
