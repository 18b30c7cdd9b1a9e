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

const draw = (overview) => {
  past.push(overview.live);
  past.shift();
  for (const part of ["verdict", "nodes", "moves", "threads"]) show(at(part), view[part](overview));
  show(at("live"), view.live(past));
  ring.draw(overview.cluster);
  restore.draw(overview.cluster);
  if (at("all").open) show(at("shards"), view.shards(overview));
  const serious = overview.troubles.filter((trouble) => trouble.level !== "note").length;
  document.title = serious ? `(${serious}) Messenger` : "Messenger";
  const time = new Date(overview.at).toLocaleTimeString();
  show(at("as-of"), `${time}, reported by node ${overview.answered_by}`);
  at("as-of").className = "";
};

const refuse = async (answer) => {
  const problem = await answer.json().catch(() => ({}));
  const tried = sessionStorage.getItem(KEY) !== null;
  if (answer.status === 401) sessionStorage.removeItem(KEY);
  show(at("refused"), tried || answer.status !== 401 ? `${problem.title ?? answer.status}: ${problem.detail ?? ""}` : "");
  open(false);
  at("credential").focus();
};

const look = async () => {
  clearTimeout(timer);
  const turn = ++asked;
  const credential = sessionStorage.getItem(KEY);
  const headers = credential === null ? {} : { authorization: `Bearer ${credential}` };
  try {
    const answer = await fetch("v1/cluster/overview", { headers, cache: "no-store", signal: AbortSignal.timeout(PATIENCE_MS) });
    if (turn !== asked) return;
    if (!answer.ok && answer.status < 500) return await refuse(answer);
    if (!answer.ok) throw new Error(answer.status);
    const overview = await answer.json();
    if (turn !== asked) return;
    open(true);
    draw(overview);
  } catch {
    if (turn !== asked) return;
    past.push(null);
    past.shift();
    at("as-of").className = "wrong";
    show(at("as-of"), "This node is not responding, so the data shown is stale. Try another node.");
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
