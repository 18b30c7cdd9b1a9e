// Handles the calls for the sidebar, the people directory, the user's status and a thread's members, receipts, limits and activity.
// Loaded on demand.
//
// Owns: the device's copy of the user's sections.
// Must not know: how sections are displayed.
// Invariant: requests for the sections run one at a time, so an older response never replaces a newer one.

import type { Api, Call, Sidebar } from "../../index.js";
import { watchThread } from "../../realtime/watching.js";
import type { Engine } from "../engine.js";
import { failureOf } from "../failure.js";
import { Turns } from "../files/turns.js";
import { historyOf } from "../messages/history.js";
import { loadRecipients } from "../messages/recipients.js";
import type { OwnSection } from "../model.js";
import { SECTIONS } from "../storage/database.js";
import type { Handlers } from "../tabs/calls.js";
import type { WorkspaceCall } from "../tabs/handlers.js";
import { loadDetails, watchChanges } from "../threads/details.js";
import { limitsFrom } from "../threads/threads.js";
import { personOf } from "../users/people.js";
import { withEdit } from "./edits.js";

/** How often an edit is repeated while other devices keep changing the sections. */
const CONFLICTS_MAX = 3;

const turnsOf = new WeakMap<Engine, Turns>();

const sectionsIn = ({ sections }: Sidebar): OwnSection[] => sections.map(({ id, name, thread_ids }) => ({ id, name, threads: thread_ids }));

export function workspaceHandlers(engine: Engine): Pick<Handlers, WorkspaceCall> {
  const { people } = engine;
  // A feature that awaits `cluster finalize` does not become available within the deadline, so such a request is not retried.
  const answer = (call: Call): ReturnType<Api["answer"]> =>
    engine.api.answer({ ...call, isFinal: (error) => failureOf(error).code === "not_activated" });
  const api = Object.assign(Object.create(engine.api) as Api, { answer });
  const turns = turnsOf.get(engine) ?? new Turns(1);
  turnsOf.set(engine, turns);

  async function keep(sidebar: Sidebar): Promise<null> {
    const sections = (engine.sections = sectionsIn(sidebar));
    engine.push({ t: "sections", sections });
    engine.flush();
    await engine.database.setValue(SECTIONS, sections);
    return null;
  }

  /** Channels that the user has left are not listed, and must not use up the limit on threads. */
  const isListed = (id: string): boolean => {
    const thread = engine.threads.get(id);
    return !(thread?.channel && thread.left);
  };

  return {
    presence({ user, ifChanged }) {
      return ifChanged && people.announced.has(user) ? (people.presence.get(user) ?? null) : people.look(user);
    },
    loadSections: () => turns.take(async () => keep(await api.get("/v1/users/me/sidebar"))),
    editSections: ({ edits }) =>
      turns.take(async () => {
        for (let conflicts = 0; ; conflicts++) {
          const before = await api.get("/v1/users/me/sidebar");
          const sections = edits
            .reduce(withEdit, sectionsIn(before))
            .map(({ id, name, threads }) => ({ id, name, thread_ids: threads.filter(isListed) }));
          try {
            return await keep(await api.put("/v1/users/me/sidebar", { body: { version: before.version, sections } }));
          } catch (error) {
            if (failureOf(error).code !== "conflict" || conflicts === CONFLICTS_MAX) throw error;
          }
        }
      }),
    async directory({ cursor }) {
      const query = { page_size: 50, ...(cursor !== null && { cursor }) };
      const page = await api.get("/v1/users/directory", { query });
      const found = page.users.map(personOf);
      await people.keep(found);
      return { people: found, cursor: page.next_cursor };
    },
    async saveStatus({ status }) {
      const { text = "", emoji = "", expires = null } = status ?? {};
      const status_expires_at = expires === null ? null : new Date(expires).toISOString();
      const saved = await api.patch("/v1/users/me", {
        body: { status_message: text || null, status_emoji: emoji || null, status_expires_at },
      });
      await people.keep([personOf(saved)]);
      return null;
    },
    watch({ thread }) {
      if (engine.core.live) watchThread(engine.core.live, thread);
      return null;
    },
    members({ thread }) {
      // A timeline makes this call when it is opened, and on each connection.
      if (engine.core.live) watchThread(engine.core.live, thread, true);
      return loadDetails(engine, thread);
    },
    recipients: ({ thread, id }) => loadRecipients(engine, thread, id),
    async loadLimits({ thread, ifChanged }) {
      const before = engine.thread(thread);
      const revision = engine.revisions.recent?.limits;
      if (ifChanged && revision && revision === before.limitsRevision) return null;
      const isCurrent = watchChanges(engine, before);
      const { effective } = await api.get("/v1/threads/{thread_id}/limits", {
        path: { thread_id: thread },
      });
      const limits = limitsFrom(effective);
      const limitsRevision = isCurrent() ? revision : undefined;
      // A frame that arrived during the request is newer than the response.
      if (engine.thread(thread).limits !== before.limits) return null;
      if (!limitsRevision && JSON.stringify(limits) === JSON.stringify(before.limits)) return null;
      return engine.commit({ ...engine.thread(thread), limits, limitsRevision });
    },
    async loadPreview({ thread }) {
      await historyOf(engine, thread, null);
      await engine.hidden.replacePreview(thread);
      return null;
    },
  };
}
