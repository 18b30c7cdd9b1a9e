/**
 * Compares the cost of requests in a cluster with many tenants and in a reference cluster with one. Both have the same teams of users,
 * and every request is made in both at the same time, so that only the number of tenants differs.
 */
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { connectionPool, Device } from "./clients.js";
import { after, inParallel } from "./load.js";

/** The users of a team. Each creates a group of the whole team, and sends a message to each of the team's groups. */
const TEAM_SIZE = 3;
const IN_FLIGHT = 32;
/** A word of every stored message, in every team. */
const COMMON_WORD = "appointment";
/** A cluster has finished the background work of the setup when it uses less than this part of a core for a second. */
const IDLE_CORES = 0.15;
const IDLE_WITHIN_SECONDS = 30;

/** A member of a team. The team records the ids that its members' requests must return. */
class Member extends Device {
  #sent = 0;

  constructor(cluster, team, id, node) {
    super(cluster, id, node);
    this.id = id;
    this.team = team;
    team.users.push(id);
  }

  get colleagues() {
    return this.team.users.filter((id) => id !== this.id);
  }

  nextText() {
    return { client_seq: ++this.#sent, content: `Message ${this.#sent} from ${this.id} confirms the ${COMMON_WORD} for next week.` };
  }
}

/** Returns a cluster's users. Consecutive users are in different teams, and the teams are spread over `tenants` tenants. */
function membersOf(cluster, teamCount, tenants) {
  const agent = connectionPool();
  // With a fixed width, no name is a prefix of another.
  const padded = (number) => String(number).padStart(String(teamCount).length, "0");
  const teams = Array.from({ length: teamCount }, (_, at) => ({ name: `team${padded(at)}`, users: [], threads: [], messages: [] }));
  return Array.from({ length: TEAM_SIZE * teamCount }, (_, number) => {
    const [team, tenant] = [teams[number % teamCount], `tenant-${padded(number % tenants)}`];
    return new Member({ ...cluster, tenant, agent }, team, `${team.name}-${team.users.length}`, number);
  });
}

const SETUP = [
  (user) => user.call("PATCH", "/v1/users/me", { first_name: "Alex", last_name: user.team.name }),
  async (user) => {
    const group = { type: "GROUP", title: "benchmark", encryption: "server", participants: user.colleagues };
    user.thread = (await user.call("POST", "/v1/threads", group)).id;
    user.team.threads.push(user.thread);
  },
  async (user) => {
    for (const thread of user.team.threads) {
      user.team.messages.push((await user.call("POST", `/v1/threads/${thread}/messages`, user.nextText())).id);
    }
  },
];

const isSameSet = (actual, expected) => isDeepStrictEqual(actual.toSorted(), expected.toSorted());
const findPeople = (team) => ["GET", `/v1/users/search?q=${team.name}`];

/** Each returns a user's request, and a check of the response. Sends are last, because they change the results of searches. */
const OPERATIONS = {
  list: (user) => ({
    request: ["GET", "/v1/threads"],
    isCorrect({ threads }) {
      const found = threads.map(({ id }) => id);
      return isSameSet(found, user.team.threads);
    },
  }),
  message_search: (user) => ({
    request: ["GET", `/v1/search/messages?q=${COMMON_WORD}`],
    isCorrect({ results }) {
      const found = results.map(({ message }) => message.id);
      return isSameSet(found, user.team.messages);
    },
  }),
  people_search: (user) => ({
    request: findPeople(user.team),
    isCorrect({ users }) {
      const found = users.map(({ user_id }) => user_id).filter((id) => id !== user.id);
      return isSameSet(found, user.colleagues);
    },
  }),
  send(user) {
    const text = user.nextText();
    return {
      request: ["POST", `/v1/threads/${user.thread}/messages`, text],
      isCorrect: (sent) => sent.thread_id === user.thread && sent.sender_id === user.id && sent.client_seq === text.client_seq,
    };
  },
};

/** Makes one attempt, and returns the code of its failure, if any. A wrong result ends the benchmark. */
async function perform(operation, user) {
  const { request, isCorrect } = operation(user);
  const { error, text } = await user.attempt(...request);
  if (error) return error;
  const body = JSON.parse(text);
  if (body.partial) return "partial";
  if (!isCorrect(body)) throw new Error(`${request[0]} ${request[1]} returned a wrong result to ${user.id}: ${text}`);
}

/** Fails unless the teams are isolated only in the first cluster. A server that ignores the tenant would otherwise meet the target. */
async function checkIsolation(population) {
  const pages = await Promise.all(population.map(([user, stranger]) => user.call(...findPeople(stranger.team))));
  const found = pages.map(({ users }) => users.length);
  if (!isDeepStrictEqual(found, [0, TEAM_SIZE])) throw new Error(`searches for another team found ${found.join(" and ")} users`);
}

/** Returns a function that reports the seconds of CPU time that each cluster has used since this call. */
function cpuMeter({ pids, reference, ticks_per_s }) {
  const ticksOf = (pid) => {
    // `utime` and `stime` are the 12th and 13th fields after the command name.
    const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1).split(" ");
    return Number(fields[11]) + Number(fields[12]);
  };
  const read = () => [pids, reference.pids].map((nodes) => nodes.reduce((sum, pid) => sum + ticksOf(pid), 0));
  const before = read();
  return () => read().map((ticks, at) => (ticks - before[at]) / ticks_per_s);
}

/** Returns whether both clusters became idle in time. */
async function becomeIdle(settings) {
  for (const isLate = after(IDLE_WITHIN_SECONDS); !isLate();) {
    const used = cpuMeter(settings);
    await sleep(1000);
    if (Math.max(...used()) < IDLE_CORES) return true;
  }
  return false;
}

export async function tenants(settings) {
  const { tenants: count, seconds, rounds } = settings;
  if (count < 2) throw new Error("the comparison needs at least 2 tenants");
  const population = [membersOf(settings, count, count), membersOf(settings.reference, count, 1)];
  const users = TEAM_SIZE * count;
  const inBoth = (number, work) => {
    const pair = population.map((members) => members[number % users]);
    // The clusters take turns to receive their request first.
    return Promise.all((number % 2 ? pair.reverse() : pair).map(work));
  };
  for (const step of SETUP) await inParallel(users, (number) => inBoth(number, step), IN_FLIGHT);
  const wasIdle = await becomeIdle(settings);
  await checkIsolation(population);

  const [operations, errors] = [{}, {}];
  let next = 0;
  const measure = async (operation) => {
    const [first, used, isOver] = [next, cpuMeter(settings), after(seconds)];
    const worker = async () => {
      while (!isOver()) {
        const failures = await inBoth(next++, (user) => perform(operation, user));
        for (const code of failures) if (code) errors[code] = (errors[code] ?? 0) + 1;
      }
    };
    await Promise.all(Array.from({ length: IN_FLIGHT }, worker));
    const requests = next - first;
    const [many, one] = used().map((total) => (1e6 * total) / requests);
    return { requests, many_us: many, one_us: one };
  };
  for (const [name, operation] of Object.entries(OPERATIONS)) {
    // The first window is the warm-up.
    operations[name] = (await inParallel(1 + rounds, () => measure(operation), 1)).slice(1);
  }
  return { operations, errors, attempts: 2 * next, was_idle: wasIdle };
}
