// Derives a verb and a subject from a request's method and route. Pure.
//
// The tables are keyed by the end of a route without its parameters, and the longest match wins. For example,
// `POST /admin/users/{user_id}/deactivate` ends with a verb, and the rest of it ends with the subject `account`.
// Invariant: a route with an unknown last segment has no phrase, so that it is never described as an action on its parent.

import type oversight from "../../../i18n/generated/oversight";

type Verb = keyof typeof oversight.en.verbs;
type Subject = keyof typeof oversight.en.subjects;
export type Phrase = readonly [Verb, Subject];
/** Each value lists the ends of routes, separated by commas. */
type Ends<K extends string> = Partial<Record<K, string>>;

/** Subjects that are created, changed and deleted. */
const THINGS: Ends<Subject> = {
  account: "accounts,users,users/me,users/batch,people,imported-users,Users",
  apiKey: "keys",
  app: "apps,slack-apps,oauth/register",
  backup: "backup,backups",
  bot: "bots",
  certificate: "certificate",
  channel: "channels",
  chat: "threads",
  coldHistory: "cold-history,cold-history/damaged",
  delivery: "deliveries,dead-letters,webhooks/requests",
  device: "devices",
  emoji: "emoji",
  export: "exports,compliance-exports,compliance-exports/archive",
  file: "files,files/orphans,files/parts",
  group: "user-groups,Groups",
  import: "imports",
  incomingWebhook: "incoming-webhooks",
  integration: "integrations",
  invitation: "invites,invitations,claim-links",
  job: "jobs,jobs/dead,tasks",
  message: "messages",
  moves: "moves",
  node: "node,nodes",
  overview: "admin,senders",
  poll: "poll",
  reminder: "reminders",
  replica: "replicas,histories",
  report: "reports",
  restore: "restore,restore/shards",
  scheduled: "scheduled-messages",
  scrub: "scrub",
  shard: "shards,shards/rows",
  switchover: "standby/demote",
  webhook: "webhooks",
};

/** Subjects that are added and removed. */
const RELATIONS: Ends<Subject> = {
  ban: "bans",
  block: "blocks",
  groupChannel: "user-groups/channels",
  guest: "guest",
  hold: "legal-holds,user-holds,user-holds/threads",
  identity: "identities,links",
  joinRequest: "join-requests",
  linkPreview: "link-previews",
  member: "participants",
  pin: "pins",
  pushDevice: "notifications/devices",
  reaction: "reactions",
  saved: "saved",
  secondFactor: "two-factor,factors,two-factor/setup",
};

/** Subjects that always exist, so that every write changes them. */
const SETTINGS: Ends<Subject> = {
  access: "access,access-changes",
  accountType: "kind,service-account",
  command: "commands",
  email: "email",
  encryptionKeys: "devices/prekeys",
  identityProvider: "saml,scim,providers",
  ldap: "ldap",
  limits: "limits",
  linkRequest: "link-requests",
  members: "members,membership-log",
  password: "password",
  permissions: "rules",
  privateData: "data",
  readMarker: "read,inbox/seen",
  retention: "retention,retention/threads",
  role: "role",
  settings: "threads/me,reply-thread,contacts,privacy,sidebar,preferences,notifications/mail,unsubscribe",
  split: "splits,splits/auto",
  storage: "storage",
  username: "rename",
  workspace: "workspace",
};

/** Last segments that name an action on the subject before them. */
const ACTIONS: Ends<Verb> = {
  accept: "accept,approve",
  cancel: "cancel",
  check: "check,test,verify,verification",
  confirm: "confirm,confirmation,keep",
  deactivate: "deactivate,off",
  delete: "delete,drop,discard,forget",
  drain: "drain",
  activate: "reactivate,undrain,on",
  join: "join",
  pause: "pause,halt",
  remove: "remove",
  replace: "replace,renew",
  resume: "resume,restart",
  retry: "retry,resend,replay",
  revoke: "revoke",
  start: "start,rebalance",
  stop: "end,close",
  suspend: "suspend",
  sync: "sync",
  takeOver: "takeover",
  undo: "undo",
  unsuspend: "unsuspend",
  view: "preview",
};

/** The routes that the rules above would describe wrongly. An entry without a method applies to all methods. */
const EXCEPTIONS: readonly (readonly [...Phrase, string])[] = [
  ["accept", "app", "oauth/authorize"],
  ["activate", "account", "DELETE deactivation"],
  ["activate", "standby", "standby/promote"],
  ["add", "groupChannel", "channels/attach"],
  ["cancel", "moves", "shards/cancel"],
  ["cancel", "job", "DELETE tasks"],
  ["change", "identity", "relink"],
  ["change", "role", "PATCH participants"],
  ["change", "replica", "POST replicas"],
  ["change", "restore", "restore/note"],
  ["change", "shard", "shards/transfer"],
  ["check", "file", "files/missing"],
  ["confirm", "delivery", "events/ack,webhooks/results"],
  ["confirm", "email", "email/verify"],
  ["confirm", "secondFactor", "auth/two-factor"],
  ["create", "backup", "backup/shards,backup/shards/changes"],
  ["create", "token", "oauth/token,interaction-token"],
  ["deactivate", "account", "PUT deactivation"],
  ["decide", "linkRequest", "link-decisions"],
  ["delete", "file", "DELETE assets,DELETE media"],
  ["delete", "ownCopy", "deleted-for-me"],
  ["remove", "groupChannel", "channels/detach"],
  ["remove", "guest", "promote"],
  ["remove", "identity", "detach"],
  ["remove", "secondFactor", "reset-two-factor"],
  ["reopen", "report", "DELETE resolution"],
  ["replace", "recoveryCodes", "recovery-codes"],
  ["replace", "secret", "credentials,rotate-secret,signing-secret/rotate"],
  ["replace", "token", "auth/refresh"],
  ["request", "encryptionKeys", "v1/prekeys,users/prekeys"],
  ["request", "passwordReset", "password/forgot"],
  ["retry", "delivery", "webhooks/replay"],
  ["revoke", "apiKey", "DELETE keys"],
  ["revoke", "app", "DELETE me/apps"],
  ["revoke", "incomingWebhook", "DELETE incoming-webhooks"],
  ["revoke", "invitation", "DELETE invites"],
  ["revoke", "token", "oauth/revoke"],
  ["run", "command", "threads/commands,shortcuts"],
  ["send", "message", "v1/incoming-webhooks,messages/batch,private-messages,stream,stream/finish"],
  ["send", "testNotification", "notifications/test"],
  ["start", "passwordReset", "accounts/reset"],
  ["start", "restore", "POST restore,restore/threads"],
  ["start", "signIn", "auth/oauth/start,passkey/start"],
  ["start", "split", "split"],
  ["activate", "upgrade", "finalize"],
  ["start", "switchover", "POST standby/demote"],
  ["stop", "message", "stream/stop"],
  ["stop", "session", "DELETE sessions"],
  ["upload", "file", "assets,media,slack/upload"],
  ["use", "app", "app-events,interactions,form-updates,interactions/responses,slack/respond,slack/socket"],
  ["use", "poll", "poll/vote"],
  ["view", "account", "Users/.search,v2/.search"],
  ["view", "group", "Groups/.search"],
];

function byEnd<V>(entries: readonly (readonly [V, string])[]): Map<string, V> {
  return new Map(entries.flatMap(([value, ends]) => ends.split(",").map((end) => [end, value] as const)));
}

const entriesOf = <K extends string>(table: Ends<K>): [K, string][] => Object.entries(table) as [K, string][];

/** The verb of each method that writes. The default is `change`. */
const WRITES: readonly (readonly [Ends<Subject>, Partial<Record<string, Verb>>])[] = [
  [THINGS, { POST: "create", DELETE: "delete" }],
  [RELATIONS, { POST: "add", PUT: "add", DELETE: "remove" }],
  [SETTINGS, {}],
] as const;

const subjects = byEnd(WRITES.flatMap(([table, verbs]) => entriesOf(table).map(([subject, ends]) => [{ subject, verbs }, ends] as const)));
const actions = byEnd(entriesOf(ACTIONS));
const exceptions = byEnd<Phrase>(EXCEPTIONS.map(([verb, subject, ends]) => [[verb, subject], ends] as const));

export const segmentsOf = (route: string): string[] => route.split("/").filter((segment) => segment !== "" && !segment.startsWith("{"));

export function phraseOf(method: string, segments: readonly string[]): Phrase | undefined {
  for (let start = 0; start < segments.length; start++) {
    const end = segments.slice(start).join("/");
    const exception = exceptions.get(`${method} ${end}`) ?? exceptions.get(end);
    if (exception) return exception;
    const found = subjects.get(end);
    if (found) return [method === "GET" || method === "HEAD" ? "view" : (found.verbs[method] ?? "change"), found.subject];
  }
  const verb = actions.get(segments.at(-1) ?? "");
  const parent = verb && phraseOf("GET", segments.slice(0, -1));
  return parent && verb && [verb, parent[1]];
}
