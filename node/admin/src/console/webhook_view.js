// The elements of the webhook pages. URLs, descriptions, requests and responses come from users, and are only ever text.

import { html } from "./dom.js";
import { count, milliseconds, number } from "./words.js";

const VERSIONS = ["2026-12-26", "preview"];
const FILTERS = { "": "All", pending: "Pending", retrying: "Retrying", delivered: "Delivered", missed: "Missed", dead: "Dead letters" };
const DISABLED = {
  requested: "Disabled",
  failing: "Disabled because its deliveries kept failing",
  gone: "Disabled because its endpoint returned 410 Gone",
  unauthorized: "Disabled because its owner or API key lost access",
};

const time = (at) => (at ? new Date(at).toLocaleString() : "never");
const nameOf = (webhook) => webhook.url ?? "Local listener";
const isWrong = (webhook) => (webhook.enabled ? webhook.failing_since !== null : webhook.disabled_reason !== "requested");

const stateOf = (webhook) => {
  if (!webhook.enabled) return DISABLED[webhook.disabled_reason] ?? "Disabled";
  if (webhook.failing_since) return `Failing since ${time(webhook.failing_since)}`;
  return webhook.status.is_replaying ? "Replaying events" : "Enabled";
};

/** The address of the list, of a webhook, or of its deliveries in one state. */
export const address = (...parts) => ["#webhooks", ...parts.filter(Boolean)].join("/");

export const button = (name, text, click) => {
  const element = html("button", { type: "button", name }, text);
  element.addEventListener("click", click);
  return element;
};

export const secret = (message, value) =>
  html("p", {}, `${message} Copy its signing secret now, because it is not shown again: `, html("code", { id: "secret" }, value));

export const failure = (message) =>
  html("div", { class: "stack" }, html("p", { class: "wrong", role: "alert" }, message), html("a", { href: address() }, "All webhooks"));

export const replayed = (results) => {
  const errors = results.map(({ error }) => error).filter(Boolean);
  const failed = errors.length ? ` ${count(errors.length, "dead letter")} could not be replayed: ${[...new Set(errors)].join(", ")}.` : "";
  return `${count(results.length - errors.length, "dead letter")} queued again.${failed}`;
};

const field = (label, control, hint) => html("label", {}, label, control, hint && html("span", { class: "quiet" }, hint));

const select = (name, options, chosen) =>
  html("select", { name }, options.map((value) => html("option", { value, selected: value === chosen && "" }, value || "none")));

/** The settings of a webhook, or an empty form for a new one. */
const form = (submit, webhook) => {
  const input = (name, value, more) => html("input", { name, value, spellcheck: "false", ...more });
  const events = "Types or wildcards, separated by commas, such as message.created or thread.*. A single * selects all except receipts.";
  const element = html(
    "form",
    { id: "webhook-settings" },
    webhook?.url === null ? null : field("URL", input("url", webhook?.url, { type: "url", required: "" })),
    field("Description", input("description", webhook?.description)),
    field("Events", input("events", webhook?.events.join(", ") ?? "*", { required: "" }), events),
    field("Payload", select("payload", ["thin", "fat"], webhook?.payload), "A thin payload has ids only. A fat one includes the resource."),
    field("Payload version", select("api_version", VERSIONS, webhook?.api_version)),
    webhook && field("Also deliver in version", select("next_api_version", ["", ...VERSIONS], webhook.next_api_version)),
    html("button", {}, webhook ? "Save" : "Create webhook"),
  );
  element.addEventListener("submit", submit);
  return element;
};

/** The request body for a submitted form. For an existing webhook, it has only the settings that were changed. */
export const settingsOf = (submitted, webhook) => {
  const settings = Object.fromEntries([...new FormData(submitted)].map(([name, value]) => [name, value.trim() || null]));
  settings.events = (settings.events ?? "").split(/[\s,]+/).filter(Boolean);
  const isChanged = ([name, value]) => !webhook || JSON.stringify(value) !== JSON.stringify(webhook[name]);
  return Object.fromEntries(Object.entries(settings).filter(isChanged));
};

const table = (label, headings, rows) =>
  html(
    "div",
    { class: "wide", tabindex: "0", role: "region", "aria-label": label },
    html("table", {}, html("thead", {}, html("tr", {}, headings.map((text) => html("th", { scope: "col" }, text)))), html("tbody", {}, rows)),
  );

const cells = (...values) => values.map((value) => html("td", {}, value));

const incomplete = (webhooks) =>
  webhooks.some(({ status }) => !status.is_complete) ? html("p", { class: "wrong" }, "Some shards did not respond, so the counts may be too low.") : null;

export const overview = (webhooks, { create, refresh }) => {
  const row = (webhook) => {
    const { backlog, dead_letters, missed, dropped } = webhook.status;
    const link = html("a", { href: address(webhook.id) }, nameOf(webhook));
    const dead = html("a", { href: address(webhook.id, "dead"), "aria-label": count(dead_letters, "dead letter") }, number(dead_letters));
    return html(
      "tr",
      { class: isWrong(webhook) && "wrong" },
      html("th", { scope: "row" }, link, html("p", { class: "quiet" }, webhook.description)),
      cells(webhook.owner_id ?? "operator", stateOf(webhook), number(backlog), dead, number(missed), number(dropped)),
    );
  };
  return html(
    "div",
    { class: "stack", id: "webhook-list" },
    html("div", { class: "actions" }, html("h2", {}, "Webhooks"), button("refresh", "Refresh", refresh)),
    webhooks.length
      ? table("Webhooks", ["Endpoint", "Owner", "State", "Backlog", "Dead letters", "Missed", "Dropped"], webhooks.map(row))
      : html("p", { class: "quiet" }, "There are no webhooks. A webhook sends messages and other events to an HTTPS endpoint."),
    incomplete(webhooks),
    html("section", { class: "card stack" }, html("h3", {}, "New webhook"), form(create)),
  );
};

const outcomeOf = (attempt) => (attempt.status === null ? (attempt.error ?? "no response") : `HTTP ${attempt.status}`);

/** One entry of the delivery log. A dead letter has a checkbox if it can be selected for replay. */
export const delivery = (entry, resend, isSelectable) => {
  const last = entry.attempts.at(-1);
  const state = entry.dead_reason ? `dead (${entry.dead_reason})` : entry.state;
  const summary = [time(entry.created_at), entry.type, state, last && outcomeOf(last), last && milliseconds(last.duration_ms)];
  const attempts = entry.attempts.map((attempt) => html("tr", {}, cells(time(attempt.at), outcomeOf(attempt), milliseconds(attempt.duration_ms))));
  const headers = Object.entries(entry.request.headers).map(([name, value]) => `${name}: ${value}\n`);
  const body = html(
    "div",
    { class: "stack" },
    html("p", { class: "quiet" }, `Delivery ${entry.id}, event ${entry.event_id}, version ${entry.api_version}.`),
    entry.next_attempt_at && html("p", {}, `Next attempt: ${time(entry.next_attempt_at)}`),
    last && table("Attempts", ["Attempt", "Outcome", "Duration"], attempts),
    html("h4", {}, "Request"),
    html("pre", {}, headers, "\n", entry.request.body),
    entry.response && [html("h4", {}, "Last response"), html("pre", {}, `HTTP ${entry.response.status}\n\n`, entry.response.body)],
    html("p", {}, button("resend", "Resend", resend)),
  );
  return html(
    "li",
    { class: entry.state === "dead" || entry.state === "retrying" ? "wrong" : null },
    isSelectable ? html("input", { type: "checkbox", value: entry.id, "aria-label": `Select delivery ${entry.id}` }) : null,
    html("details", {}, html("summary", {}, summary.filter(Boolean).join(" · ")), body),
  );
};

const facts = (webhook) => {
  const { status } = webhook;
  const all = {
    State: stateOf(webhook),
    Receives: webhook.all_threads ? "All threads and users" : "Its owner's threads",
    Owner: webhook.owner_id ?? "operator",
    Backlog: number(status.backlog) + (status.oldest_queued_at ? `, oldest from ${time(status.oldest_queued_at)}` : ""),
    "Dead letters": number(status.dead_letters),
    "Missed while disabled": number(status.missed) + (status.oldest_missed_at ? `, oldest from ${time(status.oldest_missed_at)}` : ""),
    Dropped: number(status.dropped) + (status.last_dropped_at ? `, last overflow at ${time(status.last_dropped_at)}` : ""),
    "Last hour": `${number(status.recent_failures)} of ${count(status.recent_attempts, "attempt")} failed`,
    "Last success": time(status.last_success_at),
    "Previous secret signs until": webhook.previous_secret_expires_at && time(webhook.previous_secret_expires_at),
  };
  const fact = ([name, value]) => html("div", {}, html("dt", {}, name), html("dd", {}, value));
  return html("dl", { class: "card", id: "webhook-status" }, Object.entries(all).filter(([, value]) => value).map(fact));
};

export const details = (webhook, state, log, { refresh, save, toggle, test, replay, rotate, remove }) => {
  const { missed, dead_letters } = webhook.status;
  const filter = ([value, text]) => html("a", { href: address(webhook.id, value), "aria-current": value === (state ?? "") && "page" }, text);
  return html(
    "div",
    { class: "stack", id: "webhook-details" },
    html("div", {}, html("h2", {}, nameOf(webhook)), html("p", { class: "quiet" }, [webhook.description, webhook.id].filter(Boolean).join(" · "))),
    facts(webhook),
    incomplete([webhook]),
    html(
      "p",
      { class: "actions" },
      button("refresh", "Refresh", refresh),
      button("test", "Send a test event", test),
      button("toggle", webhook.enabled ? "Disable" : "Enable", toggle),
      webhook.enabled && missed ? button("replay-missed", `Replay ${count(missed, "missed event")}`, replay(false)) : null,
      webhook.enabled && dead_letters ? button("replay-all", `Replay all ${missed ? "missed events and " : ""}dead letters`, replay(true)) : null,
      button("rotate", "Rotate the secret", rotate),
      button("remove", "Delete", remove),
    ),
    html("details", { class: "card" }, html("summary", {}, "Settings"), form(save, webhook)),
    html("nav", { class: "actions", "aria-label": "Deliveries" }, html("h3", {}, "Deliveries"), Object.entries(FILTERS).map(filter)),
    log,
  );
};
