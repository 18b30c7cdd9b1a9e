// The ring of slots as a picture: each node is a circle of its own, zones keep a distance, and a shard is the same arc of all
// circles that have a replica of it. So where a mark is says as much as its colour.

import { show, svg } from "./dom.js";
import { describe } from "./words.js";

const CENTRE = 200;
const [INNER, OUTER, RIM] = [82, 184, 190];
const OPENING = 0.22; // At the top, in radians: there stand the nodes' numbers.
const KINDS = { leader: "follows", follower: "follows", candidate: "follows", learner: "learns" };

const angle = (part) => OPENING / 2 + part * (2 * Math.PI - OPENING);
const point = (radius, at) =>
  `${(CENTRE + radius * Math.sin(at)).toFixed(2)} ${(CENTRE - radius * Math.cos(at)).toFixed(2)}`;

const arc = (from, to, inner, outer) => {
  const large = to - from > Math.PI ? 1 : 0;
  return (
    `M${point(outer, from)}A${outer} ${outer} 0 ${large} 1 ${point(outer, to)}` +
    `L${point(inner, to)}A${inner} ${inner} 0 ${large} 0 ${point(inner, from)}Z`
  );
};

/** Where each node's circle lies, those of a zone side by side. */
const circles = (nodes) => {
  const present = nodes.filter((node) => node.state !== "removed");
  present.sort((a, b) => (a.zone < b.zone ? -1 : a.zone > b.zone ? 1 : a.id - b.id));
  const zones = new Set(present.map((node) => node.zone)).size;
  const apart = zones > 1 && present.length <= 24 ? 5 : 0;
  const width = (OUTER - INNER - apart * (zones - 1)) / Math.max(1, present.length);
  let outer = OUTER;
  return new Map(
    present.map((node, at) => {
      if (at > 0 && present[at - 1].zone !== node.zone) outer -= apart;
      const circle = { inner: outer - width + Math.min(1.5, width / 6), outer };
      outer -= width;
      return [node.id, circle];
    }),
  );
};

export class Ring {
  #picture;
  #told;
  #cluster = { nodes: [], shards: [] };
  #chosen = null;

  constructor(picture, told) {
    [this.#picture, this.#told] = [picture, told];
    picture.addEventListener("keydown", (event) => this.#key(event));
    for (const kind of ["pointermove", "pointerdown"]) picture.addEventListener(kind, (event) => this.#point(event));
    picture.addEventListener("pointerleave", () => document.activeElement !== picture && this.#choose(null));
    picture.addEventListener("blur", () => this.#choose(null));
  }

  draw(cluster) {
    // After a split, the order of ids is not the order of slots.
    this.#cluster = { ...cluster, shards: [...cluster.shards].sort((a, b) => a.slots[0] - b.slots[0]) };
    this.#render();
  }

  #choose(shard) {
    if (shard === this.#chosen) return;
    this.#chosen = shard;
    this.#render();
  }

  #key(event) {
    const last = this.#cluster.shards.length - 1;
    const step = { ArrowRight: 1, ArrowUp: 1, ArrowLeft: -1, ArrowDown: -1, PageUp: 10, PageDown: -10 }[event.key];
    const ends = { Home: 0, End: last };
    if (step === undefined && !(event.key in ends)) return;
    event.preventDefault();
    const next = step === undefined ? ends[event.key] : this.#chosen === null ? 0 : this.#position() + step;
    this.#choose(this.#cluster.shards[Math.min(last, Math.max(0, next))]?.id ?? null);
  }

  /** The chosen shard's position on the ring; 0 if none is chosen. */
  #position() {
    return Math.max(0, this.#cluster.shards.findIndex((shard) => shard.id === this.#chosen));
  }

  #point(event) {
    const box = this.#picture.getBoundingClientRect();
    const [x, y] = [event.clientX - box.x - box.width / 2, event.clientY - box.y - box.height / 2];
    const [far, turn] = [(Math.hypot(x, y) / box.width) * 400, (Math.atan2(x, -y) + 2 * Math.PI) % (2 * Math.PI)];
    const part = (turn - OPENING / 2) / (2 * Math.PI - OPENING);
    const inside = far >= INNER && far <= 200 && part >= 0 && part < 1;
    const slot = Math.floor(part * this.#slots());
    const found = inside && this.#cluster.shards.find((shard) => slot <= shard.slots[1]);
    this.#choose(found ? found.id : null);
  }

  #slots() {
    return (this.#cluster.shards.at(-1)?.slots[1] ?? 0) + 1;
  }

  #render() {
    const { nodes, shards } = this.#cluster;
    const [places, slots] = [circles(nodes), this.#slots()];
    const between = shards.length <= 128 ? 0.006 : 0;
    const span = (shard) => [angle(shard.slots[0] / slots) + between, angle((shard.slots[1] + 1) / slots) - between];
    const paths = { leads: "", follows: "", learns: "", silent: "", lost: "" };
    for (const shard of shards) {
      const [from, to] = span(shard);
      for (const replica of shard.replicas) {
        const place = places.get(replica.node);
        const role = replica.node === shard.leader ? "leads" : KINDS[replica.role];
        const kind = replica.applied === null || role === undefined ? "silent" : role;
        if (place) paths[kind] += arc(from, to, place.inner, place.outer);
      }
      if (shard.leader === null) paths.lost += arc(from, to, RIM, RIM + 8);
    }
    const chosen = shards.find((shard) => shard.id === this.#chosen);
    const tracks = [...places.values()].map(({ inner, outer }) => arc(angle(0), angle(1), inner, outer)).join("");
    const labels = [...places].map(([id, { inner, outer }]) => {
      const size = Math.min(13, outer - inner + 2);
      const attributes = { x: CENTRE, y: CENTRE - (inner + outer) / 2, "font-size": size.toFixed(1), class: "node" };
      return size < 6 ? [] : svg("text", attributes, String(id));
    });
    const lines = chosen
      ? [`shard ${chosen.id}`, chosen.leader === null ? "no leader" : `leader: node ${chosen.leader}`]
      : [String(shards.length), shards.length === 1 ? "shard" : "shards"];
    show(
      this.#picture,
      svg("path", { class: "track", d: tracks }),
      Object.entries(paths).map(([kind, d]) => svg("path", { class: kind, d })),
      svg("path", { class: "chosen", d: chosen ? arc(...span(chosen), INNER - 2, OUTER + 2) : "" }),
      labels,
      svg("text", { x: CENTRE, y: CENTRE - 6, class: "large" }, lines[0]),
      svg("text", { x: CENTRE, y: CENTRE + 18, class: "small" }, lines[1]),
    );
    const words = chosen ? describe(chosen) : "Point at a shard, or select one with the arrow keys.";
    this.#picture.setAttribute("aria-valuemax", Math.max(0, shards.length - 1));
    this.#picture.setAttribute("aria-valuenow", this.#position());
    this.#picture.setAttribute("aria-valuetext", chosen ? words : "none selected");
    show(this.#told, words);
  }
}
