/** What happens in a sequence: every call of the engine, changes that arrive from elsewhere, and faults. */
import type { Args, CallName, Message, Thread } from "../../src/chat/index.js";
import { Inapplicable, type Turn } from "./turn.js";

/** How often an action is chosen, and what it does. */
export type Action = readonly [weight: number, run: (turn: Turn) => unknown];

/** The arguments of a call, or a function that makes it together with the calls that it needs. */
type Use<N extends CallName> = readonly [weight: number, args: (turn: Turn) => Args<N> | Promise<unknown>];

const RARE = 0.15;
const TEXT_FILE = { name: "a.txt", type: "text/plain", width: null, height: null, duration: null, voice: false };
const fileOf = (text: string) => ({ ...TEXT_FILE, blob: new Blob([text]), waveform: null, preview: null, thumbnail: null });

const nothing = () => ({});
const inThread = (turn: Turn) => ({ thread: turn.thread().id });
const ofMessage = (turn: Turn) => turn.target();
const ofUser = (turn: Turn) => ({ user: turn.other() });
const ofPoll = (turn: Turn) => turn.target(({ poll }) => poll);
const inGroup = (turn: Turn) => ({ thread: turn.thread(({ group }) => group).id });
const inEncrypted = (turn: Turn) => ({ thread: turn.thread(({ group, readable }) => group && !readable).id });
const own = (turn: Turn) => turn.target(({ sender }) => sender === turn.device.user);
const isRoot = ({ rootId }: Message): boolean => rootId === undefined;
const isDirect = ({ group }: Thread): boolean => !group;
const isReadable = (turn: Turn): boolean => !turn.device.hasEncryption || turn.chance();

function textOf(turn: Turn): string {
  return turn.pick(["", "", "", "@all ", `@[Name](${turn.other()}) `]) + turn.word();
}

function rootOf(turn: Turn): { thread: string; root: string } {
  const { thread, id, rootId } = turn.chance(0.7) ? turn.message(({ rootId }) => rootId) : turn.message();
  return { thread, root: rootId ?? id };
}

function fileIn(turn: Turn) {
  const { thread, id, files } = turn.message(({ files }) => files.length);
  return { thread, message: id, id: files[0]?.id ?? "" };
}

function failed(turn: Turn): { thread: string; id: string } {
  const { id: thread, last } = turn.thread(({ last }) => last?.outgoing === "failed");
  return { thread, id: last?.id ?? "" };
}

function send(turn: Turn): Args<"send"> {
  const common = { key: turn.word(), text: textOf(turn), replyTo: null, files: turn.chance(0.05) ? [fileOf(turn.word())] : [] };
  if (turn.chance(0.65)) return { ...common, ...inThread(turn) };
  const { thread, root } = rootOf(turn);
  return { ...common, thread, extras: { rootId: root } };
}

async function restore(turn: Turn): Promise<void> {
  const sibling = turn.sibling();
  await turn.call("restore", { key: await turn.call("beginBackup", {}) }, sibling);
}

const NEEDS_APP = "It needs a bot or a Slack app, and changes no list. `bots.test.ts` covers it.";
const NEEDS_CODE = "It is a step of linking, in which the user copies a code. The browser tests cover it.";

/** Every call of the engine, with its use or the reason why the model omits it. */
export const CALLS: { [N in CallName]: Use<N> | string } = {
  send: [30, send],
  read: [8, (turn) => (({ thread, id }) => ({ thread, upTo: id }))(turn.message(isRoot))],
  remove: [7, (turn) => (turn.chance(0.8) ? own(turn) : turn.target())],
  deleteForMe: [3, (turn) => (({ thread, id }) => ({ thread, ids: [id] }))(turn.message())],
  edit: [3, (turn) => ({ ...own(turn), text: textOf(turn), reason: "" })],
  react: [3, (turn) => ({ ...turn.target(), emoji: "👍", on: turn.chance(0.7) })],
  pin: [2, (turn) => ({ ...turn.target(), on: turn.chance(0.7) })],
  forward: [1, (turn) => (({ thread, id }) => ({ from: thread, id, to: turn.thread().id, key: turn.word() }))(turn.message())],
  markUnread: [2, (turn) => ({ ...inThread(turn), on: turn.chance() })],
  replyThread: [
    5,
    (turn) => {
      const { id, rootId: root = id } = turn.message(({ rootId }) => rootId ?? turn.chance(0.2));
      return root === id || turn.chance() ? { root, following: turn.chance() } : { root, readUpTo: id };
    },
  ],
  settings: [
    5,
    (turn) => {
      if (turn.chance(0.35)) return { thread: turn.thread(isDirect).id, change: { hidden: true } };
      const mutedUntil = turn.chance() ? Date.now() + 3_600_000 : null;
      const state = turn.chance(0.8) ? "accepted" : "declined";
      const changes = [
        { archived: turn.chance(0.7) },
        { favourite: turn.chance() },
        { mutedUntil },
        { level: "mentions" },
        { state },
      ] as const;
      return { ...inThread(turn), change: turn.pick(changes) };
    },
  ],
  disappear: [1, (turn) => ({ ...inThread(turn), seconds: turn.pick([0, 1]) })],
  direct: [1.5, (turn) => ({ ...ofUser(turn), readable: isReadable(turn) })],
  group: [
    1,
    (turn) => ({ key: turn.word(), title: turn.word(), members: [turn.other()], readable: isReadable(turn), signed: turn.chance() }),
  ],
  rename: [1, (turn) => ({ ...inGroup(turn), title: turn.word(), about: turn.word() })],
  addMembers: [4, (turn) => ({ ...inGroup(turn), users: [turn.other()] })],
  removeMember: [3, (turn) => ({ ...inGroup(turn), ...ofUser(turn) })],
  leave: [1, inGroup],
  block: [0.7, (turn) => ({ ...ofUser(turn), on: turn.chance() })],
  sendPoll: [
    1,
    (turn) => ({ thread: turn.thread(({ readable }) => readable).id, key: turn.word(), question: "?", poll: { options: ["a", "b"] } }),
  ],
  vote: [1, (turn) => ({ ...ofPoll(turn), options: turn.pick([[], [0], [1]]) })],
  closePoll: [RARE, ofPoll],
  connect: [3, () => ({ on: false })],
  history: [1, (turn) => ({ ...inThread(turn), before: null })],
  syncThread: [1, inThread],
  replies: [1, (turn) => ({ ...rootOf(turn), cursor: null })],
  neighbours: [1, (turn) => ({ ...turn.target(), side: turn.pick(["earlier", "later"] as const) })],
  request: [
    1,
    (turn) => ({ method: "PATCH", path: `/v1/threads/${turn.thread().id}/me`, body: JSON.stringify({ favourite: turn.chance() }) }),
  ],
  editSections: [0.5, (turn) => ({ edits: [{ t: "name", id: turn.pick(["a", "b"]), name: turn.word() }] })],
  sendNow: [
    1,
    (turn) => (({ id, last }) => ({ thread: id, id: last?.id ?? "" }))(turn.thread(({ last }) => last?.error === "behind_upload")),
  ],
  resend: [1, failed],
  discard: [1, failed],
  moveWaiting: [RARE, (turn) => ({ from: turn.thread().id, to: turn.thread(({ readable }) => readable).id })],
  resolveMessages: [
    RARE,
    async (turn) => {
      const { messages } = await turn.device.chat.api.get("/v1/threads/{thread_id}/messages", { path: { thread_id: turn.thread().id } });
      return turn.call("resolveMessages", { messages });
    },
  ],
  snapshot: [RARE, nothing],
  wantPeople: [RARE, (turn) => ({ users: [turn.other()] })],
  message: [RARE, ofMessage],
  readableText: [RARE, (turn) => ({ ...inThread(turn), text: `@${turn.other()}` })],
  unmentioned: [RARE, (turn) => ({ ...inThread(turn), text: `@${turn.other()}` })],
  findGroups: [RARE, (turn) => ({ ...inThread(turn), query: "" })],
  media: [RARE, (turn) => ({ ...inThread(turn), cursor: null })],
  file: [RARE, (turn) => ({ ...fileIn(turn), thumbnail: false })],
  part: [RARE, (turn) => ({ ...fileIn(turn), from: 0, to: 1 })],
  versions: [RARE, ofMessage],
  reactions: [RARE, ofMessage],
  recipients: [RARE, own],
  syncVote: [RARE, ofPoll],
  pollVotes: [RARE, (turn) => ({ ...ofPoll(turn), cursor: null })],
  typing: [RARE, (turn) => ({ ...inThread(turn), stop: false })],
  watch: [1, inThread],
  active: [RARE, (turn) => ({ on: turn.chance() })],
  draft: [RARE, (turn) => ({ ...inThread(turn), text: turn.word() })],
  savePosition: [RARE, (turn) => (({ thread, id }) => ({ thread, position: { id, above: 0 } }))(turn.message())],
  kinds: [RARE, nothing],
  members: [RARE, inThread],
  commands: [RARE, inThread],
  findPeople: [RARE, (turn) => ({ query: turn.other() })],
  findMessages: [RARE, (turn) => ({ query: turn.message().text, thread: null })],
  searchServer: [RARE, (turn) => ({ query: turn.message().text, thread: null, cursor: null })],
  presence: [RARE, ofUser],
  directory: [RARE, () => ({ cursor: null })],
  saveStatus: [RARE, (turn) => ({ status: { text: turn.word(), emoji: "", expires: null } })],
  saveProfile: [RARE, (turn) => ({ name: turn.word() })],
  loadSections: [RARE, nothing],
  loadLimits: [RARE, inThread],
  loadPreview: [RARE, inThread],
  blocks: [RARE, nothing],
  report: [RARE, (turn) => ({ user: null, thread: null, message: turn.message().id, reason: "spam" })],
  prepareSignOut: [RARE, () => ({ send: false })],
  reopenKeyStore: [RARE, () => ({ reset: false })],
  membership: [RARE, inEncrypted],
  continueGroup: [0.5, inEncrypted],
  revokeGrant: [RARE, (turn) => ({ ...inEncrypted(turn), ...ofUser(turn) })],
  approveMember: [RARE, (turn) => ({ ...inEncrypted(turn), ...ofUser(turn) })],
  approveDevice: [0.5, (turn) => ({ device: turn.sibling().name })],
  hasAccountKey: [RARE, nothing],
  resetAccountKey: [0.5, nothing],
  safety: [RARE, ofUser],
  verified: [
    0.5,
    async (turn) => {
      const user = turn.other();
      return turn.call("verified", { user, number: (await turn.call("safety", { user })).number });
    },
  ],
  sendAgain: [RARE, ofUser],
  dismissKeys: [0.5, ofUser],
  backup: [RARE, nothing],
  beginBackup: [0.5, nothing],
  keySaved: [RARE, nothing],
  restore: [0.7, restore],
  endBackup: [RARE, nothing],
  startOver: [RARE, nothing],
  decline: [RARE, nothing],
  asking: [RARE, nothing],
  ...{ askForMessages: NEEDS_CODE, cancelLink: NEEDS_CODE, asked: NEEDS_CODE, confirmLink: NEEDS_CODE },
  ...{ offerMessages: NEEDS_CODE, isShown: NEEDS_CODE, giveMessages: NEEDS_CODE },
  ...{ click: NEEDS_APP, submitForm: NEEDS_APP, closeForm: NEEDS_APP, dismissPrivate: NEEDS_APP, runShortcut: NEEDS_APP },
  ...{ reportAppEvent: NEEDS_APP, runCommand: NEEDS_APP, stopStream: NEEDS_APP, syncStream: NEEDS_APP },
  removeLinkPreview: "A preview needs a web server that the node may request.",
  picture: "It needs a browser's image decoder.",
  removeDevice: "It ends the other device, which then displays nothing to compare.",
};

/** Changes that reach the engine only as frames, because another program makes them. */
const ELSEWHERE: Record<string, (turn: Turn) => Promise<unknown>> = {
  "set a maximum age": (turn) =>
    turn.device.chat.api.put("/v1/threads/{thread_id}/retention", {
      path: { thread_id: inGroup(turn).thread },
      body: { max_age_seconds: turn.pick([1, 86_400, null]) },
    }),
  "change a role": (turn) =>
    turn.device.chat.api.patch("/v1/threads/{thread_id}/participants/{user_id}", {
      path: { thread_id: inGroup(turn).thread, user_id: turn.other() },
      body: { role: turn.pick(["admin", "admin", "member"] as const) },
    }),
  "change a rule": (turn) =>
    turn.device.chat.api.patch("/v1/threads/{thread_id}/rules", {
      path: { thread_id: inGroup(turn).thread },
      body: { pin: turn.pick(["admins", "everyone"] as const) },
    }),
  "join a channel": (turn) =>
    turn.device.chat.api.post("/v1/channels/{thread_id}/join", {
      path: { thread_id: turn.pick([...turn.device.chat.threads.peek().values()].filter(({ channel }) => channel)).id },
    }),
};

const AROUND_THE_APP: Record<string, Action> = {
  "open a conversation": [4, (turn) => turn.device.open(turn.thread().id)],
  "close the conversations": [
    1,
    ({ device }) => {
      device.closeConversations();
    },
  ],
  "delay responses": [
    4,
    ({ device }) => {
      device.line.responses.close();
    },
  ],
  "delay frames": [
    3,
    ({ device }) => {
      device.line.frames.close();
    },
  ],
  "release responses": [
    2,
    ({ device }) => {
      device.line.responses.open();
    },
  ],
  "drop connections": [
    2,
    ({ device }) => {
      device.line.cut();
    },
  ],
  "repair the line": [
    3,
    ({ device }) => {
      device.line.repair();
      device.chat.resume();
    },
  ],
  reload: [1.5, ({ device }) => device.reload(false)],
  crash: [1, ({ device }) => device.reload(true)],
  // The first list of a new engine is then overtaken by frames.
  "reload slowly": [
    1.5,
    ({ device }) =>
      device.reload(false).then(() => {
        device.line.responses.close();
      }),
  ],
};

function logged(name: string, [weight, run]: Action): Action {
  return [
    weight,
    (turn) => {
      const result = run(turn);
      turn.log(`${turn.device.name}: ${name}`);
      return result;
    },
  ];
}

function actionOf(name: CallName, [weight, use]: Use<CallName>): Action {
  return [
    weight,
    (turn) => {
      const args = use(turn);
      return args instanceof Promise ? args : turn.call(name, args);
    },
  ];
}

const ACTIONS: readonly Action[] = [
  ...Object.entries(CALLS).flatMap(([name, use]) => (typeof use === "string" ? [] : [actionOf(name as CallName, use)])),
  ...Object.entries(ELSEWHERE).map(([name, run]) => logged(name, [1, run])),
  ...Object.entries(AROUND_THE_APP).map(([name, action]) => logged(name, action)),
];
const TOTAL = ACTIONS.reduce((sum, [weight]) => sum + weight, 0);

/** Starts a random action that applies to the state of some device. */
export function act(nextTurn: () => Turn, random: () => number): unknown {
  for (;;) {
    let left = random() * TOTAL;
    const [, run] = ACTIONS.find(([weight]) => (left -= weight) < 0) ?? [];
    try {
      if (run) return run(nextTurn());
    } catch (error) {
      if (!(error instanceof Inapplicable)) throw error;
    }
  }
}
