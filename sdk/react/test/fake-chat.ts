// A real `Chat` on a scripted engine.

import { Servers } from "messenger-sdk";
import { Chat, type CallName, type Change, type Message, type Person, type Snapshot, type Thread } from "messenger-sdk/chat";

export const person = (id: string, name = id): Person => ({ id, name, username: null, about: null, picture: null });

export function message(id: string, text: string, fields: Partial<Message> = {}): Message {
  const unused = { files: [], reactions: [], edited: null, expires: null, replyTo: null, outgoing: null, error: null };
  return { ...unused, id, key: id, thread: "t", seq: 1, sender: "ben", at: Date.now(), content: "encrypted", text, ...fields };
}

export function thread(fields: Partial<Thread> = {}): Thread {
  const members = ["ann", "ben"].map((id) => ({ id, admin: false, joined: 0 }));
  const settings = { mutedUntil: null, archived: false, favourite: false, hidden: false, left: false, ttl: 0 };
  const content = { about: null, picture: null, last: null, newest: "", unread: 0, read: "", marks: {}, pins: [], notes: [], draft: "" };
  return { ...settings, ...content, id: "t", group: true, title: "Team", state: "accepted", active: Date.now(), members, ...fields };
}

export function fakeChat(messages: Message[] = [], state: Partial<Snapshot> = {}, results: Partial<Record<CallName, () => unknown>> = {}) {
  const snapshot: Snapshot = {
    ...{ me: person("ann"), device: "d", connection: "online", durability: "durable", offer: null },
    ...{ threads: [thread()], people: [person("ann"), person("ben")], presence: [], blocks: [], asking: [], unverified: [], keyNews: [] },
    ...state,
  };
  const scripted = {
    snapshot: () => snapshot,
    history: () => ({ messages, more: false }),
    findGroups: () => [],
    // The default result, null, would display the warning about an invalid member list, which hides less urgent warnings.
    membership: () => ({ signed: true, unverified: [], unverifiedAdmins: [], outdated: [], signers: [], isLinked: true }),
    ...results,
  };
  const calls: Partial<Record<CallName, unknown[]>> = {};
  const handler = (_: object, name: CallName) => (args: unknown) => {
    (calls[name] ??= []).push(args);
    return scripted[name]?.() ?? null;
  };
  const engines: ((changes: Change[]) => void)[] = [];
  const start = (push: (changes: Change[]) => void) => {
    engines.push(push);
    return Promise.resolve({ handlers: new Proxy({}, { get: handler }) as never, stop: () => Promise.resolve() });
  };
  const chat = new Chat({ servers: new Servers("http://127.0.0.1:1"), device: () => Promise.resolve({ sharedAs: undefined, start }) });
  return { chat, calls, engines, push: (...changes: Change[]) => engines.at(-1)?.(changes) };
}
