// The webhook pages: which one is shown, and the requests behind its buttons.

import { html } from "./dom.js";
import * as view from "./webhook_view.js";

const PATIENCE_MS = 10000;
const ROOT = "admin/webhooks";

const page = document.getElementById("webhooks");
const notice = html("div", { id: "webhook-notice", role: "status", tabindex: "-1" });
const content = html("div", {});
page.append(notice, content);

/** Counts page loads, so that a slow response cannot replace a newer page. */
let loads = 0;

const newKey = () => crypto.getRandomValues(new Uint32Array(4)).join("-");

const describe = (problem, status) => {
  const fields = (problem.errors ?? []).map(({ field, message }) => `${field} ${message}.`);
  return fields.length ? fields.join(" ") : (problem.detail ?? `The node returned status ${status}.`);
};

/** Sends a request, and returns its JSON or throws an error with a message for the operator. */
export const request = async (method, path, { body, key } = {}) => {
  const credential = sessionStorage.getItem("credential");
  const headers = credential === null ? { "x-operator": "console" } : { authorization: `Bearer ${credential}` };
  if (body) headers["content-type"] = "application/json";
  if (key) headers["idempotency-key"] = key;
  const options = { method, headers, body: body && JSON.stringify(body), cache: "no-store", signal: AbortSignal.timeout(PATIENCE_MS) };
  const response = await fetch(path, options).catch(() => {
    throw new Error("This node is not responding. Try again, or use another node.");
  });
  const json = await response.json().catch(() => ({}));
  if (!response.ok) throw new Error(describe(json, response.status));
  return json;
};

const notify = (kind, ...children) => {
  notice.className = kind;
  notice.replaceChildren(...children);
  if (children.length) notice.focus();
};

/** Makes an event handler that disables its button while it works, and shows a failure. */
const action = (work) => async (event) => {
  event.preventDefault();
  const button = event.submitter ?? event.currentTarget;
  button.disabled = true;
  try {
    await work(event);
  } catch (error) {
    notify("wrong", error.message);
  } finally {
    button.disabled = false;
  }
};

/** Loads the page again, and then reports what was done. */
const done = async (...message) => {
  await load();
  notify("well", ...message);
};

const overview = async () => {
  const { webhooks } = await request("GET", ROOT);
  const key = newKey();
  const create = action(async ({ target }) => {
    const webhook = await request("POST", ROOT, { body: view.settingsOf(target), key });
    history.pushState(null, "", view.address(webhook.id));
    await done(view.secret("The webhook was created.", webhook.secret));
  });
  return view.overview(webhooks, { create, refresh: action(open) });
};

/** The deliveries of a webhook, with a button that appends the next page. */
const deliveries = async (path, state) => {
  const first = state === "dead" ? `${path}/dead-letters?` : `${path}/deliveries?${state ? `state=${state}&` : ""}`;
  const resend = (id) =>
    action(async () => {
      await request("POST", `${path}/deliveries/${id}/resend`);
      await done("The event was queued again.");
    });
  const list = html("ul", { id: "deliveries" });
  let cursor = null;
  const next = async () => {
    const found = await request("GET", `${first}page_size=25${cursor ? `&cursor=${cursor}` : ""}`);
    list.append(...found.deliveries.map((delivery) => view.delivery(delivery, resend(delivery.id), state === "dead")));
    cursor = found.next_cursor;
    more.hidden = cursor === null;
  };
  const more = view.button("more", "Show older deliveries", action(next));
  await next();
  if (!list.children.length && more.hidden) return html("p", { class: "quiet", id: "no-deliveries" }, "There are no deliveries to show.");
  if (state !== "dead") return [list, more];
  const boxes = () => [...list.querySelectorAll("input")];
  const replay = action(async () => {
    const ids = boxes().filter((box) => box.checked).map((box) => box.value);
    if (!ids.length) throw new Error("Select the dead letters to replay.");
    const results = [];
    for (let at = 0; at < ids.length; at += 100) {
      const body = { delivery_ids: ids.slice(at, at + 100) };
      results.push(...(await request("POST", `${path}/dead-letters/replay`, { body })).results);
    }
    await done(view.replayed(results));
  });
  const selectAll = () => boxes().forEach((box) => (box.checked = true));
  const buttons = [view.button("select-all", "Select all shown", selectAll), view.button("replay", "Replay selected", replay)];
  return [html("p", { class: "actions" }, buttons), list, more];
};

const details = async (id, state) => {
  const path = `${ROOT}/${id}`;
  const [webhook, log] = await Promise.all([request("GET", path), deliveries(path, state)]);
  const key = newKey();
  const change = async (body, message) => {
    await request("PATCH", path, { body });
    await done(message);
  };
  return view.details(webhook, state, log, {
    refresh: action(open),
    save: action(({ target }) => change(view.settingsOf(target, webhook), "The settings were saved.")),
    toggle: action(() => change({ enabled: !webhook.enabled }, `The webhook was ${webhook.enabled ? "disabled" : "enabled"}.`)),
    test: action(async () => {
      await request("POST", `${path}/test`);
      await done("A test event was queued. Refresh to see its outcome.");
    }),
    replay: (withDeadLetters) =>
      action(async () => {
        await request("POST", `${path}/replay`, { body: { dead_letters: withDeadLetters } });
        await done("The replay has started. Refresh to see its progress.");
      }),
    rotate: action(async () => {
      if (!confirm("Rotate the secret? The current secret will also sign requests for 24 hours.")) return;
      const rotated = await request("POST", `${path}/rotate-secret`, { key });
      await done(view.secret("The secret was rotated.", rotated.secret));
    }),
    remove: action(async () => {
      if (!confirm("Delete this webhook, its waiting deliveries, its missed events and its dead letters?")) return;
      await request("DELETE", path);
      history.pushState(null, "", view.address());
      await done("The webhook was deleted.");
    }),
  });
};

const load = async () => {
  const turn = ++loads;
  const [, id, state] = location.hash.match(/^#webhooks\/(\w+)(?:\/([a-z]+))?$/) ?? [];
  const built = await (id ? details(id, state) : overview()).catch((error) => view.failure(error.message));
  if (turn === loads) content.replaceChildren(built);
};

/** Whether the address names one of these pages. */
export const isWanted = () => location.hash.startsWith(view.address());

/** Shows the page that the address names. A secret that was shown is removed. */
export const open = () => {
  notify("");
  return load();
};
