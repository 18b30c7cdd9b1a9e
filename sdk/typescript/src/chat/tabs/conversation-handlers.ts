// Handles the calls for reading and writing in a conversation, including all that must take their turn among its messages.

import { NOTHING } from "../../messages/cleartext.js";
import { loadOffline } from "../chunks.js";
import type { Engine } from "../engine.js";
import { takeFetched } from "../messages/fetched.js";
import { historyOf } from "../messages/history.js";
import { Intake } from "../messages/intake.js";
import { draftOf } from "../model.js";
import { withDraft } from "../threads/drafts.js";
import { withPosition } from "../threads/threads.js";
import type { Handlers } from "./calls.js";

type ReadingCall = "syncThread" | "history" | "message" | "read" | "savePosition";
export type ConversationCall = ReadingCall | "send" | "forward" | "sendPoll" | "moveWaiting" | "edit" | "typing" | "draft";

export function conversationHandlers(engine: Engine): Pick<Handlers, ConversationCall> {
  const { api, contents, core, pending } = engine;
  const intake = new Intake(engine);

  /** Checks the thread, and turns typed names into mentions. */
  async function prepared(thread: string, text: string): Promise<string> {
    await engine.prepareSend(thread);
    if (!/@(?!\[)|＠/.test(text)) return text;
    return loadOffline()
      .then((it) => it.withMembersMentioned(engine, thread, text))
      .catch(() => text);
  }

  return {
    syncThread: async ({ thread }) => (await engine.meet(thread), engine.flush(), null),
    history: ({ thread, before, downTo }) => historyOf(engine, thread, before, downTo),
    async message({ thread, id }) {
      const kept = await contents.message(thread, id);
      if (kept !== undefined) return engine.shown(kept);
      const wire = await api.get("/v1/messages/{message_id}", { path: { message_id: id } });
      const [taken] = await takeFetched(engine, thread, [wire]);
      return taken === undefined ? null : engine.shown(taken);
    },
    async send({ thread, key, text: typed, replyTo, files = [], extras = {}, keepDraft }) {
      const known = engine.threads.get(thread);
      const draft = known && draftOf(known, extras.rootId);
      core.typing.sent(thread);
      await intake.add(
        thread,
        prepared(thread, typed).then((text) => ({ key, text, replyTo, files, extras })),
      );
      // The user may have started the next message in the meantime.
      if (!keepDraft && draftOf(engine.thread(thread), extras.rootId) === draft)
        engine.set(withDraft(engine.thread(thread), { root: extras.rootId, text: "" }));
      await engine.save();
      return null;
    },
    // These three take their turn before their module is loaded, so that a later message cannot overtake them.
    forward: (args) =>
      intake
        .add(
          args.to,
          loadOffline().then((it) => it.forwardOf(engine, args)),
        )
        .then(() => null),
    sendPoll: (args) =>
      intake
        .add(
          args.thread,
          loadOffline().then((it) => it.pollOf(engine, args)),
        )
        .then(() => null),
    moveWaiting(args) {
      // The turn in `from` waits for the messages that are still being accepted there.
      const loading = intake.inTurn(args.from, loadOffline(), (it) => it);
      return intake.inTurn(args.to, loading, (it) => it.moveWaiting(engine, intake, args));
    },
    async edit({ thread, id, text: typed, reason }) {
      const text = await intake.inTurn(thread, prepared(thread, typed), (text) => text);
      const kept = await pending.track(contents.edit(thread, id, text, reason || undefined, true));
      if (kept !== null) await engine.took({ ...NOTHING, messages: [kept] });
      return null;
    },
    async read({ thread, upTo }) {
      await engine.reading.read(thread, (await contents.readUpTo(thread, upTo)) ?? "", upTo);
      return null;
    },
    typing: ({ thread, stop }) => (core.typing[stop ? "stopped" : "typed"](thread), null),
    async draft({ thread, ...change }) {
      engine.set(withDraft(engine.thread(thread), change));
      // A controlled text field displays the store again when the call returns.
      engine.flush();
      await engine.save();
      return null;
    },
    async savePosition({ thread, root = "", position }) {
      await engine.commit(withPosition(engine.thread(thread), root, position));
      engine.flush();
      return null;
    },
  };
}
