// Saves what it can before a sign-out, and reports what the sign-out would still delete. Loaded on demand.
//
// Owns: what counts as unsent in a chat.
// Must not know: how a session ends, or how the report is displayed.
// Invariant: a failure or a timeout never makes the history count as backed up.

import { sleep } from "../../backoff.js";
import { BACK_UP_WITHIN_MS, hasOtherDevice, POLL_MS, SEND_WITHIN_MS, within } from "../../sign-out.js";
import type { Engine } from "../engine.js";
import type { Message } from "../model.js";
import type { SignOutReport } from "../tabs/calls.js";
import { backupOf } from "./backup.js";
import { heldDrafts } from "./tab-drafts.js";

const OTHER_DEVICE_WITHIN_MS = 1_500;

type History = SignOutReport["history"];

const unsentOf = (engine: Engine): Message[] => [...engine.threads.keys()].flatMap((id) => engine.toSend(id));

/** Retries the queued messages, reactions and uploads. A failed message is sent again only at the user's request. */
async function send(engine: Engine): Promise<void> {
  const isSending = (): boolean =>
    engine.pending.inProgress > 0 ||
    (engine.reactions?.waiting ?? 0) > 0 ||
    unsentOf(engine).some(({ outgoing }) => outgoing === "waiting");
  if (!isSending()) return;
  engine.pending.run();
  engine.core.wake();
  for (const until = Date.now() + SEND_WITHIN_MS; isSending() && Date.now() < until;) await sleep(POLL_MS);
}

async function backUp(engine: Engine): Promise<History> {
  const { api, user: userId, device: deviceId, encryption } = engine;
  if (!encryption) return engine.keyStoreError === null ? "server" : "unknown";
  const backup = backupOf(engine);
  let fallback: History = "unknown";
  const check = async (): Promise<History> => {
    if ((await encryption.backupState()).state !== "own")
      return (await hasOtherDevice({ api, userId, deviceId, encryption })) ? "devices" : "none";
    const isKeyUnsaved = await backup.custody.isUnsaved();
    fallback = "incomplete";
    await backup.flush();
    return isKeyUnsaved ? "unsaved_key" : "backup";
  };
  return (await within(BACK_UP_WITHIN_MS, check())) ?? fallback;
}

/** A key store that cannot be read may have some. */
async function hasHistory({ encryption }: Engine): Promise<boolean> {
  return (await encryption?.latest().catch(() => undefined))?.length !== 0;
}

/** Whether the history remains available after the sign-out. Another linked device holds the key of the backup too. */
async function isElsewhere({ api, user: userId, device: deviceId, encryption }: Engine, history: History): Promise<boolean> {
  if (history !== "unsaved_key") return ["backup", "devices", "server"].includes(history);
  return (await within(OTHER_DEVICE_WITHIN_MS, hasOtherDevice({ api, userId, deviceId, encryption }))) === true;
}

async function countDrafts(engine: Engine): Promise<number> {
  const drafts = new Set(await heldDrafts(engine.user));
  for (const { id, draft, replyDrafts, draftModes = {} } of engine.threads.values()) {
    for (const [root, text] of Object.entries({ ...replyDrafts, "": draft })) if (text.trim() !== "") drafts.add(`${id} ${root}`);
    for (const [root, { text }] of Object.entries(draftModes)) if (text !== undefined) drafts.add(`${id} ${root}`);
  }
  return drafts.size;
}

export async function prepareSignOut(engine: Engine, shouldSend = true): Promise<SignOutReport> {
  // Stored uploads are listed only after this.
  if (engine.hasFiles) await engine.files();
  if (shouldSend) await send(engine);
  const history = await backUp(engine);
  const drafts = await countDrafts(engine);
  const reactions = engine.reactions?.waiting ?? 0;
  const isOnlyCopy = !(await isElsewhere(engine, history)) && (await hasHistory(engine));
  const messages = unsentOf(engine).length + engine.pending.inProgress;
  return { history, drafts, messages, ...(reactions > 0 && { reactions }), ...(isOnlyCopy && { isOnlyCopy }) };
}
