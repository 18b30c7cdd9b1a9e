// What the page says of an overview, part by part.

import { html, svg } from "./dom.js";
import { behind, bytes, count, list, milliseconds, number, seconds } from "./words.js";

const SHOWN = 256; // Rows of the table of shards.
const MARKS = { bad: "✕", warn: "!", note: "i" };

const tolerance = ({ survives }) => {
  if (!survives) return "Part of the cluster has no leader or no reachable majority.";
  if (survives.nodes === 0) return "Survives no node or zone failure.";
  const zones = survives.zones === 0 ? ", but no zone failure" : ` or ${count(survives.zones, "zone failure")}`;
  return `Survives ${count(survives.nodes, "node failure")}${zones}.`;
};

const learner = ({ node, shards_behind: behind }) =>
  behind === 0 ? ` Node ${node} is a learner with a copy of every shard.` : ` Node ${node} is not an up-to-date learner of ${count(behind, "shard")}.`;

const redundancy = (row) => (row ? `. ${tolerance(row)}${row.learner ? learner(row.learner) : ""}` : "");

const storedData = (scrub) => {
  if (!scrub || scrub.state === "unused") return [];
  const time = (at, otherwise) => (at ? new Date(at).toLocaleString() : otherwise);
  const { state, restorable } = scrub;
  const parts = [`Last complete check of stored data: ${time(scrub.last_complete_at, state === "unknown" ? "unknown" : "none yet")}.`];
  if (state === "running") parts.push("A check is running.");
  if (scrub.budget) {
    const { monthly_bytes: monthly, used_bytes: used, full_read_seconds: seconds } = scrub.budget;
    const gib = (bytes) => (bytes / 2 ** 30).toFixed(1);
    parts.push(`Read this month: ${gib(used)} of ${gib(monthly)} GiB.`);
    if (seconds) parts.push(`Reading everything takes ${count(Math.ceil(seconds / 86400), "day")}.`);
  }
  if (restorable) parts.push(`Newest restorable time: ${time(restorable.newest, restorable.checked_at && !restorable.error ? "none" : "unknown")}.`);
  return [html("p", { class: "quiet" }, parts.join(" "))];
};

export const verdict = ({ troubles, cluster }) => {
  const serious = troubles.filter((trouble) => trouble.level !== "note");
  const nodes = cluster.nodes.filter((node) => node.state !== "removed").length;
  const size = `${count(nodes, "node")}, ${count(cluster.shards.length, "shard")}`;
  const title = serious.length ? `${count(serious.length, "problem needs", "problems need")} attention` : "Cluster is healthy";
  return [
    html("h2", { class: serious.length ? "wrong" : "well" }, html("i", { "aria-hidden": "true" }, serious.length ? "!" : "✓"), title),
    html("p", { class: "quiet" }, size + redundancy(cluster.redundancy)),
    ...storedData(cluster.scrub),
    html("ul", {}, troubles.map(({ level, what, advice }) =>
      html("li", { class: level }, html("i", { "aria-hidden": "true" }, MARKS[level]), html("div", {}, html("strong", {}, what), html("p", {}, advice))))),
  ];
};

/** Replaces the verdict while the node that serves the page returns no overview. `since` is the time of its last one, if any. */
export const unknown = (what, since) => [
  html("h2", { class: "wrong" }, html("i", { "aria-hidden": "true" }, "?"), "Cluster state is unknown"),
  html("ul", {},
    html("li", { class: "bad" }, html("i", { "aria-hidden": "true" }, MARKS.bad),
      html("div", {}, html("strong", {}, what),
        html("p", {}, since ? `Its last report was at ${since}. ` : "", "This page keeps trying. Open the console of another node, or run messenger cluster status.")))),
];

/** Links to the consoles of the nodes other than the one that reported the overview. */
export const otherConsoles = ({ cluster, answered_by: own }) => {
  const others = cluster.nodes.filter((node) => node.state !== "removed" && node.id !== own);
  return others.map((node) => html("p", {}, `Node ${node.id}: `, elsewhere(node)));
};

/** The last values as a line over a surface, from nothing to the highest. */
const line = (values) => {
  const from = values.findIndex((value) => value !== null);
  const highest = Math.max(...values.map((value) => value ?? 0), 1e-9);
  const place = (value, at) => `${((100 * at) / (values.length - 1)).toFixed(1)} ${(23 - (21 * (value ?? 0)) / highest).toFixed(1)}`;
  const path = from < 0 || from === values.length - 1 ? "" : "M" + values.slice(from).map((value, at) => place(value, from + at)).join("L");
  return svg("svg", { viewBox: "0 0 100 24", preserveAspectRatio: "none", "aria-hidden": "true" },
    svg("path", { class: "surface", d: path && `${path}L100 24L${path.slice(1).split(" ")[0]} 24Z` }),
    svg("path", { class: "line", d: path, "vector-effect": "non-scaling-stroke" }));
};

/** Of a first look nothing is known that takes two. */
const since = (of) => (live) => (live.over_s > 0 ? of(live) : null);
const failures = since((live) => live.failed_per_s);

const FIGURES = [
  ["Messages per second", since((live) => live.sends_per_s), number],
  ["Send latency, p50", (live) => live.p50_ms, milliseconds],
  ["Send latency, p99", (live) => live.p99_ms, milliseconds],
  ["Failures per second", failures, number],
  ["Connected devices", (live) => live.devices, number],
  ["File traffic per second", since((live) => live.file_bytes_per_s ?? 0), bytes],
];

export const live = (past) =>
  FIGURES.map(([name, of, words]) => {
    const values = past.map((each) => (each === null ? null : of(each)));
    const wrong = of === failures && values.at(-1) > 0;
    return html("div", { class: wrong && "wrong" }, html("dt", {}, name), html("dd", {}, words(values.at(-1)), line(values)));
  });

const STATES = {
  active: ["●", "active"],
  starting: ["◐", "starting"],
  draining: ["◒", "draining"],
  absent: ["✕", "absent"],
  misconfigured: ["!", "misconfigured"],
  unreachable: ["✕", "unreachable"],
  unknown: ["?", "unknown"],
};

/** The console of another node, by the way this one was reached. */
const elsewhere = (node) => {
  const url = URL.parse(`${location.protocol}//${node.admin_addr}/`);
  return url === null || url.host === location.host ? node.admin_addr : html("a", { href: url.href }, node.admin_addr);
};

/** What keeps a node from leading, though it serves. */
const handicap = (node) =>
  node.disk_stalled ? "disk stalled" : node.short_of_disk ? "disk full" : node.clock_off ? "clock skew" : null;

const card = (node, doing, shards) => {
  const held = handicap(node);
  const [mark, word] = held ? ["!", held] : (STATES[node.state] ?? STATES.unknown);
  const leads = shards.filter((shard) => shard.leader === node.id).length;
  const holds = shards.filter((shard) => shard.replicas.some((replica) => replica.node === node.id)).length;
  const wrong = held || ["absent", "misconfigured", "unreachable"].includes(node.state);
  const facts = [
    ["shards", `leads ${leads} of ${holds}`],
    ["messages", doing ? `${number(doing.sends_per_s)}/s` : "–"],
    ["disk", doing?.disk_free_bytes == null ? "–" : `${bytes(doing.disk_free_bytes)} free`],
  ];
  return html("li", { class: wrong ? "wrong" : node.state },
    html("h4", {}, html("i", { "aria-hidden": "true" }, mark), `Node ${node.id}`, html("span", {}, word)),
    html("dl", {}, facts.map(([name, value]) => html("div", {}, html("dt", {}, name), html("dd", {}, value)))),
    html("p", { class: "quiet" }, elsewhere(node)));
};

export const nodes = ({ cluster, nodes: doing }) => {
  const present = cluster.nodes.filter((node) => node.state !== "removed");
  const zones = [...new Set(present.map((node) => node.zone))].sort();
  return zones.map((zone) =>
    html("section", { class: "zone" },
      html("h3", {}, zone === "" ? "No zone" : zone),
      html("ul", {}, present.filter((node) => node.zone === zone).map((node) =>
        card(node, doing.find((each) => each.id === node.id), cluster.shards)))));
};

const STEPS = { begins: "starting", copies: "copying", catches_up: "catching up", switches: "switching", ends: "finishing" };

const split = ({ shard, child, at, state, percent, waits_for: waits }) => {
  const waiting = waits.length > 0 ? `, waiting for ${waits.length === 1 ? "node" : "nodes"} ${list(waits)}` : "";
  const progress = state === "preparing" ? `${percent}% copied${waiting}` : "finishing";
  return html("li", {}, html("strong", {}, `Shard ${shard}: splitting at slot ${at} into new shard ${child}`), " ", progress);
};

export const moves = ({ cluster: { moves, splits } }) => {
  const rows = moves.shards.map((move) => {
    const left = [
      move.bytes_left === null ? "" : `${bytes(move.bytes_left)} left`,
      move.entries_left === null ? "" : `${count(move.entries_left, "entry", "entries")} behind`,
      move.estimate_s === null ? "" : `about ${seconds(move.estimate_s)}`,
    ];
    const way = `Shard ${move.shard}: ${list(move.from)} → ${list(move.to)}`;
    return html("li", {}, html("strong", {}, way), " ", [STEPS[move.step] ?? "moving", ...left].filter(Boolean).join(", "));
  });
  if (splits.current) rows.unshift(...[splits.current, ...(splits.concurrent ?? [])].map(split));
  const auto = html("p", { class: "quiet" }, `Automatic splitting is ${splits.auto_split ? "on" : "off"}.`);
  const rest = moves.to_move > 0 ? `${count(moves.to_move, "replica")} still to move${moves.paused ? "; moves are paused" : ""}.` : "";
  if (rows.length === 0) return [html("p", { class: "quiet" }, rest || "No replicas need to move."), auto];
  return [html("ul", { class: "moves" }, rows), html("p", { class: "quiet" }, rest), auto];
};

export const threads = ({ threads, cluster }) => {
  if (threads.length === 0) return html("p", { class: "quiet" }, "No messages in the last minute.");
  const most = threads[0].per_minute;
  const leader = (id) => cluster.shards.find((shard) => shard.id === id)?.leader ?? "–";
  return html("table", {},
    html("caption", {}, "Messages per minute (lower bound)"),
    html("thead", {}, html("tr", {}, ["Thread", "Shard", "Node", "Per minute"].map((name) => html("th", { scope: "col" }, name)))),
    html("tbody", {}, threads.map((thread) =>
      html("tr", {},
        html("th", { scope: "row" }, html("code", {}, thread.thread_id)),
        html("td", {}, String(thread.shard)),
        html("td", {}, String(leader(thread.shard))),
        html("td", {}, number(thread.per_minute), html("meter", { max: most, value: thread.per_minute, "aria-hidden": "true" }))))));
};

export const shards = ({ cluster }) => {
  const lag = (shard) => Math.max(0, ...behind(shard).map((each) => each ?? 0));
  const ill = (shard) => (shard.leader === null ? 2 : shard.replicas.some((replica) => replica.applied === null) ? 1 : 0);
  const rows = [...cluster.shards].sort((a, b) => ill(b) - ill(a) || a.id - b.id).slice(0, SHOWN);
  const left = cluster.shards.length - rows.length;
  return [
    html("table", {},
      html("thead", {}, html("tr", {}, ["Shard", "Slots", "Size", "Leader", "Replicas", "Lag"].map((name) => html("th", { scope: "col" }, name)))),
      html("tbody", {}, rows.map((shard) =>
        html("tr", { class: ill(shard) ? "wrong" : null },
          html("th", { scope: "row" }, String(shard.id)),
          html("td", {}, `${shard.slots[0]}–${shard.slots[1]}`),
          html("td", {}, shard.bytes === null ? "–" : bytes(shard.bytes)),
          html("td", {}, shard.leader === null ? "none" : `node ${shard.leader}`),
          html("td", {}, shard.replicas.map(({ node, role, applied }) => (applied === null ? `${node} (unreachable)` : role === "learner" ? `${node} (learner)` : node)).join(", ")),
          html("td", {}, lag(shard) > 0 ? count(lag(shard), "entry", "entries") : "–"))))),
    left > 0 ? html("p", { class: "quiet" }, `and ${count(left, "more", "more")}: messenger cluster status`) : [],
  ].flat();
};
