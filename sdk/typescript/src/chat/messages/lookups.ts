// Handles message search, edit history, reaction times, slash commands and the server's capabilities. Loaded on demand.
//
// Owns: which queries may reach the server, and which of its results may be displayed.
// Must not know: how results are displayed.
// Invariants: a search within an encrypted thread sends no request; text that the server supplies is used only for readable threads.

import type { KeptMessage } from "../../index.js";
import { isSaid, type Hit } from "../model.js";
import { hasAll, highlightsOf, termsOf } from "../../text/matches.js";
import { isShownReaction } from "../../text/reactions.js";
import { CallError, type Handlers, type Version } from "../tabs/calls.js";
import { resolveMessages } from "./resolve.js";
import type { Engine } from "../engine.js";
import { lineageOf } from "../stores/history.js";
import type { LookupCall } from "../tabs/handlers.js";
import { reactionsOf } from "../../messages/history.js";
import { findGroups } from "../users/groups.js";
import { passes } from "./filter.js";
import { PATIENCE_MS, serverSearch } from "./server-search.js";
import { unmentionedIn, withMembersMentioned } from "./usernames.js";

/** The most matches that a search returns from this device. */
const LOCAL_MAX = 500;
/** The encrypted store applies no filter, so a filtered search examines more of its matches. */
const FILTERED_MAX = 10_000;
const GROUPS_MAX = 20;

export function lookupHandlers(engine: Engine): Pick<Handlers, LookupCall> {
  const { api, contents, isReadable, people } = engine;
  const { encrypted } = contents;
  const readableThreads = (only: string | null): string[] => (only === null ? [...engine.threads.keys()] : [only]).filter(isReadable);

  async function findEncrypted(terms: readonly string[], thread: string | null, limit: number): Promise<KeptMessage[]> {
    if (!encrypted || (thread !== null && isReadable(thread))) return [];
    // That store matches one substring. The whole query comes first, because a common word alone can exceed the limit.
    // A single word is the last resort, and finds a phrase that spans a mention.
    const longest = [terms, terms.join(" ").split(/\s+/)].map((parts) => parts.reduce((a, b) => (b.length > a.length ? b : a), ""));
    const found: KeptMessage[] = [];
    for (const scope of thread === null ? [undefined] : lineageOf(engine.threads, thread)) {
      for (const text of new Set([terms.join(" "), ...longest])) found.push(...(await encrypted.module.search(text, limit, scope)));
    }
    return encrypted.displayed(found.filter(({ threadId }) => !isReadable(threadId)));
  }

  /** Reads the cache in batches, so that arriving messages are not blocked. */
  async function findReadable(thread: string, matches: (message: KeptMessage) => boolean): Promise<KeptMessage[]> {
    const found: KeptMessage[] = [];
    let page: KeptMessage[] = [];
    do {
      page = await contents.history(thread, LOCAL_MAX, page[0]?.id);
      found.push(...page.filter(matches));
    } while (page.length === LOCAL_MAX && found.length < LOCAL_MAX);
    return found;
  }

  /** Returns the versions on this device, oldest first. A ciphertext can be decrypted only once, so the encrypted store keeps earlier texts. */
  async function versionsHere(thread: string, id: string): Promise<Version[]> {
    const kept = await contents.message(thread, id);
    if (kept === undefined) return [];
    const message = engine.shown(kept);
    if (message.content === "deleted" || message.content === "expired") return [];
    const at = message.edited ?? message.at;
    const texts = isReadable(thread) || !encrypted ? [] : await encrypted.versions(thread, id);
    const earlier = texts.map(({ createdAt, editedAt, text }) => ({ at: Date.parse(editedAt ?? createdAt), text })).filter((version) => version.at !== at);
    return [...earlier, { at, text: isSaid(message) ? message.text : null }].map((version) => ({ ...version, reason: null }));
  }

  return {
    resolveMessages: ({ messages }) => resolveMessages(engine, messages),
    async readableText({ thread, text }) {
      await engine.prepareSend(thread);
      if (!isReadable(thread)) throw new CallError("kind_changed", "the conversation is encrypted");
      return withMembersMentioned(engine, thread, text);
    },

    unmentioned: async ({ thread, text }) => unmentionedIn(engine, thread, text),
    findGroups: async ({ thread, query }) => (await findGroups(engine, thread, query)).slice(0, GROUPS_MAX),

    kinds: async () => (await api.get("/v1/capabilities")).encryption,

    async commands({ thread }) {
      if (!isReadable(thread)) return [];
      const { commands } = await api.get("/v1/threads/{thread_id}/commands", { path: { thread_id: thread } });
      people.want(commands.map(({ bot_id }) => bot_id));
      return commands.map(({ invocation, description, usage, bot_id: bot, private: isPrivate }) => ({ invocation, description, usage, bot, isPrivate }));
    },

    async findMessages({ query, thread, filter = {} }) {
      const terms = termsOf(query);
      if (terms.length === 0 && (query.trim() !== "" || (thread === null && Object.keys(filter).length === 0))) return [];
      const hasTerms = ({ text, files = [], poll }: KeptMessage): boolean =>
        hasAll([text, ...files.map(({ name }) => name ?? ""), ...(poll?.options ?? []).map((option) => option.text)].join("\n"), terms);
      const matches = (kept: KeptMessage): boolean => passes(kept, filter) && hasTerms(kept);
      const found = (await findEncrypted(terms, thread, Object.keys(filter).length > 0 ? FILTERED_MAX : LOCAL_MAX)).filter(matches);
      for (const id of readableThreads(thread)) found.push(...(await findReadable(id, matches)));
      const newest = [...new Map(found.map((kept) => [kept.id, kept])).values()].sort((a, b) => (a.id < b.id ? 1 : -1)).slice(0, LOCAL_MAX);
      people.want(newest.map(({ senderId }) => senderId));
      return newest.map((kept) => engine.shown(kept)).filter(isSaid).map((message): Hit => ({ message, highlights: highlightsOf(message.text, terms) }));
    },
    searchServer: serverSearch(engine),
    async versions({ thread, id }) {
      const request = api.get("/v1/messages/{message_id}/edits", { path: { message_id: id }, signal: AbortSignal.timeout(PATIENCE_MS) });
      const listed = await request.then(({ versions }) => versions, () => null);
      const here = await versionsHere(thread, id);
      if (listed === null) return { versions: here, isComplete: false };
      const versions = listed.map(({ content, edited_at, edit_reason }): Version => {
        const at = Date.parse(edited_at);
        const text = isReadable(thread) ? content : here.find((version) => version.at === at)?.text;
        return { at, text: text ?? null, reason: edit_reason };
      });
      // The server cannot hide a version that this device has seen.
      const unlisted = here.filter(({ at }) => !versions.some((version) => version.at === at));
      return { versions: [...versions, ...unlisted].sort((a, b) => a.at - b.at), isComplete: true };
    },
    async reactions({ id }) {
      const shown = (await reactionsOf(api, id)).filter(({ emoji }) => isShownReaction(emoji));
      const all = shown.map(({ emoji, by, at }) => ({ emoji, user: by, at: at === undefined ? null : Date.parse(at) }));
      people.want(all.map(({ user }) => user));
      return all.sort((a, b) => (b.at ?? 0) - (a.at ?? 0));
    },
  };
}
