/**
 * Owns: the format of a scenario file, and its validation.
 * Must not know: how steps are executed.
 * Invariants: an unknown name is an error, so that a typo cannot disable a fault or a check. Every scenario requires an observation.
 */

/** What the runner counts after the setup. The README describes each. */
export const OBSERVATIONS = [
  "send", "request_lost", "response_lost", "request_held", "response_held", "replayed",
  "device_mismatch", "duplicate_client_seq", "idempotency_key_reused", "rate_limited",
  "connection", "data_dropped", "ack_dropped", "duplicate_frame", "gap_frame", "gap_read", "gap_read_held", "going_away",
  "token_rejected", "token_replaced", "token_renewal", "token_lapsed", "clock_offset", "killed",
] as const;
export type Observation = (typeof OBSERVATIONS)[number];

const SEND_FAULTS = ["lose_request", "lose_response", "hold_request", "hold_response", "rate_limit", "forget_key", "reuse_key"] as const;
export type SendFault = (typeof SEND_FAULTS)[number];

const KINDS = ["encrypted", "readable"] as const;
export type Kind = (typeof KINDS)[number];

const SERIES_MAX = 1_000;

/** Validates a value and returns its parsed form. `path` names the value in errors. */
type Parser<T> = (value: unknown, path: string) => T;
type Parsed<P> = P extends Parser<infer T> ? T : never;

function invalid(path: string, expected: string): never {
  throw new Error(`${path}: expected ${expected}`);
}

const string: Parser<string> = (value, path) => (typeof value === "string" && value !== "" ? value : invalid(path, "a string"));
const boolean: Parser<boolean> = (value, path) => (typeof value === "boolean" ? value : invalid(path, "true or false"));

function integer(min: number, max: number): Parser<number> {
  return (value, path) =>
    typeof value === "number" && Number.isInteger(value) && value >= min && value <= max ? value : invalid(path, `an integer from ${String(min)} to ${String(max)}`);
}

function oneOf<const T extends string>(names: readonly T[]): Parser<T> {
  return (value, path) => names.find((name) => name === value) ?? invalid(path, `one of ${names.join(", ")}`);
}

function list<T>(item: Parser<T>): Parser<T[]> {
  return (value, path) => (Array.isArray(value) ? value.map((each, index) => item(each, `${path}[${String(index)}]`)) : invalid(path, "a list"));
}

function optional<T, D>(parser: Parser<T>, fallback: D): Parser<T | D> {
  return (value, path) => (value === undefined ? fallback : parser(value, path));
}

function members(value: unknown, path: string): Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value) ? (value as Record<string, unknown>) : invalid(path, "an object");
}

function object<F extends Record<string, Parser<unknown>>>(fields: F): Parser<{ [K in keyof F]: Parsed<F[K]> }> {
  return (value, path) => {
    const given = members(value, path);
    for (const name of Object.keys(given)) oneOf(Object.keys(fields))(name, `${path}.${name}`);
    const entries = Object.entries(fields).map(([name, parser]) => [name, parser(given[name], `${path}.${name}`)]);
    return Object.fromEntries(entries) as { [K in keyof F]: Parsed<F[K]> };
  };
}

/** Expands `"client {1..3}"` to three texts. */
const series: Parser<string[]> = (value, path) => {
  const text = string(value, path);
  // The check for leaked plain text searches base64, which could contain a single word by chance.
  if (!text.includes(" ") || text.length < 6) invalid(path, "a text of at least 6 characters with a space");
  const [range, first, last] = /\{(\d+)\.\.(\d+)\}/.exec(text) ?? [];
  if (range === undefined) return [text];
  const length = integer(1, SERIES_MAX)(Number(last) - Number(first) + 1, `the length of ${path}`);
  return Array.from({ length }, (_, index) => text.replace(range, String(Number(first) + index)));
};
const texts: Parser<string[]> = (value, path) => list(series)(value, path).flat();

const count = integer(0, 100_000);
const seconds = integer(1, 600);
const offset = integer(-86_400, 86_400);
const observation = oneOf(OBSERVATIONS);

const STEPS = {
  queue: { texts },
  peer_sends: { texts, as_gap: optional(boolean, false) },
  settle: { within_s: optional(seconds, undefined) },
  wait_for: { observation, count: optional(integer(1, 100_000), 1) },
  wait_for_failure: { text: string, code: string },
  retry: { text: string },
  check_waiting: { texts },
  pause: { seconds },
  fault: { send: oneOf(SEND_FAULTS), times: optional(integer(1, 100), Infinity) },
  drop_acks: {},
  drop_frames: {},
  hold_gap_reads: {},
  clear_faults: {},
  network: { state: oneOf(["down", "half_open", "up"]) },
  expire_token: {},
  outlive_token: {},
  add_peer_device: {},
  drain_node: {},
  kill: {},
  start: { clock_offset_s: optional(offset, undefined) },
  connect: {},
};
type Steps = typeof STEPS;
export type Step = { [N in keyof Steps]: { do: N } & { [K in keyof Steps[N]]: Parsed<Steps[N][K]> } }[keyof Steps];

const step: Parser<Step> = (value, path) => {
  const name = oneOf(Object.keys(STEPS) as (keyof Steps)[])(members(value, path)["do"], `${path}.do`);
  return object({ do: string, ...STEPS[name] })(value, path) as Step;
};

const bounds = object({ min: optional(count, 0), max: optional(count, Infinity) });
const observed: Parser<({ name: Observation } & Parsed<typeof bounds>)[]> = (value, path) => {
  const all = Object.entries(members(value, path)).map(([name, each]) => ({ name: observation(name, `${path}.${name}`), ...bounds(each, `${path}.${name}`) }));
  return all.some(({ min }) => min > 0) ? all : invalid(path, "an observation with a min above 0, which proves that the fault happened");
};

const scenario = object({
  description: string,
  threads: list(oneOf(KINDS)),
  mostly_idle: optional(boolean, false),
  token_provider: optional(object({ lifetime_s: integer(1, 86_400) }), undefined),
  clock_offset_s: optional(offset, 0),
  steps: list(step),
  expect: object({ observed, sent: texts, received: texts, stored: texts }),
});
export type Scenario = Parsed<typeof scenario>;

/** Validates the content of a scenario file. */
export function parseScenario(value: unknown, name: string): Scenario {
  const parsed = scenario(value, name);
  return parsed.threads.length > 0 ? parsed : invalid(`${name}.threads`, "at least one kind of thread");
}

export function changesClock({ clock_offset_s, steps }: Scenario): boolean {
  return clock_offset_s !== 0 || steps.some((step) => step.do === "start" && step.clock_offset_s !== undefined);
}

export function drainsNode({ steps }: Scenario): boolean {
  return steps.some((step) => step.do === "drain_node");
}
