// The console: who looks, and what is going on, asked for again and again.

import { html, show } from "./dom.js";
import * as restore from "./restore.js";
import { Ring } from "./ring.js";
import * as view from "./view.js";
import * as webhooks from "./webhooks.js";

const EVERY_MS = 2000; // Between an answer and the next question.
const PATIENCE_MS = 8000;
const REMEMBERED = 90; // Answers that the lines go back.
const KEY = "credential";

const at = (id) => document.getElementById(id);
const ring = new Ring(at("ring"), at("shard"));
const past = Array(REMEMBERED).fill(null);
let [asked, timer] = [0, 0];
let latest = null; // The last overview.

/** Shows one of the two: the door, or what is behind it. */
const open = (let_in) => {
  const on_webhooks = let_in && webhooks.isWanted();
  if (on_webhooks && at("webhooks").hidden) webhooks.open();
  [at("door").hidden, at("console").hidden, at("webhooks").hidden] = [let_in, !let_in || on_webhooks, !on_webhooks];
  at("pages").hidden = !let_in;
  const link = (href, text, is_current) => html("a", { href, "aria-current": is_current && "page" }, text);
  show(at("pages"), link("#cluster", "Cluster", !on_webhooks), link("#webhooks", "Webhooks", on_webhooks));
  at("leave").hidden = !let_in || sessionStorage.getItem(KEY) === null;
};

const timeOf = (overview) => new Date(overview.at).toLocaleTimeString();

const draw = (overview) => {
  latest = overview;
  at("console").classList.remove("unknown");
  past.push(overview.live);
  past.shift();
  for (const part of ["verdict", "nodes", "moves", "threads"]) show(at(part), view[part](overview));
  show(at("live"), view.live(past));
  ring.draw(overview.cluster);
  restore.draw(overview.cluster);
  if (at("all").open) show(at("shards"), view.shards(overview));
  const serious = overview.troubles.filter((trouble) => trouble.level !== "note").length;
  document.title = serious ? `(${serious}) Messenger` : "Messenger";
  show(at("as-of"), `${timeOf(overview)}, reported by node ${overview.answered_by}`);
  at("as-of").className = "";
};

/** Withdraws everything that the last overview reported, because none of it is known to be true any longer. */
const drawUnknown = (status) => {
  past.push(null);
  past.shift();
  const node = latest ? `Node ${latest.answered_by}, which serves this page,` : "The node that serves this page";
  const what = `${node} ${status ? `responds with status ${status}` : "is not responding"}`;
  show(at("verdict"), view.unknown(what, latest && timeOf(latest)), latest ? view.otherConsoles(latest) : []);
  at("console").classList.add("unknown");
  if (at("door").hidden && at("webhooks").hidden) at("console").hidden = false;
  document.title = "(?) Messenger";
  at("as-of").className = "wrong";
  show(at("as-of"), what);
};

const refuse = async (answer) => {
  const problem = await answer.json().catch(() => ({}));
  const tried = sessionStorage.getItem(KEY) !== null;
  if (answer.status === 401) sessionStorage.removeItem(KEY);
  show(at("refused"), tried || answer.status !== 401 ? `${problem.title ?? answer.status}: ${problem.detail ?? ""}` : "");
  open(false);
  document.title = "Messenger";
  show(at("as-of"));
  at("credential").focus();
};

const look = async () => {
  clearTimeout(timer);
  const turn = ++asked;
  const credential = sessionStorage.getItem(KEY);
  const headers = credential === null ? {} : { authorization: `Bearer ${credential}` };
  let status = 0;
  try {
    const answer = await fetch("v1/cluster/overview", { headers, cache: "no-store", signal: AbortSignal.timeout(PATIENCE_MS) });
    if (turn !== asked) return;
    if (!answer.ok && answer.status < 500) return await refuse(answer);
    if (!answer.ok) throw new Error((status = answer.status));
    const overview = await answer.json();
    if (turn !== asked) return;
    open(true);
    draw(overview);
  } catch {
    if (turn !== asked) return;
    drawUnknown(status);
  }
  timer = setTimeout(look, EVERY_MS);
};

at("door").addEventListener("submit", (event) => {
  event.preventDefault();
  sessionStorage.setItem(KEY, at("credential").value.trim());
  at("credential").value = "";
  look();
});

at("leave").addEventListener("click", () => {
  sessionStorage.removeItem(KEY);
  location.reload();
});

at("all").addEventListener("toggle", look);

window.addEventListener("hashchange", () => {
  if (at("pages").hidden) return;
  if (webhooks.isWanted() && !at("webhooks").hidden) webhooks.open();
  open(true);
});

// Nobody looks at a page that is hidden.
document.addEventListener("visibilitychange", () => (document.hidden ? clearTimeout(timer) : look()));

const THEMES = { auto: "Theme: auto", light: "Theme: light", dark: "Theme: dark" };
const dress = (theme) => {
  document.documentElement.dataset.theme = theme;
  show(at("theme"), THEMES[theme]);
};
dress(localStorage.getItem("theme") in THEMES ? localStorage.getItem("theme") : "auto");
at("theme").addEventListener("click", () => {
  const names = Object.keys(THEMES);
  const next = names[(names.indexOf(document.documentElement.dataset.theme) + 1) % names.length];
  localStorage.setItem("theme", next);
  dress(next);
});

look();
