// Numbers and states in words.

const format = (digits) => new Intl.NumberFormat("en", { maximumFractionDigits: digits });
const [whole, tenths] = [format(0), format(1)];

export const number = (value) => (value === null ? "–" : (Math.abs(value) < 10 ? tenths : whole).format(value));
export const count = (value, one, many = one + "s") => `${whole.format(value)} ${value === 1 ? one : many}`;
export const milliseconds = (value) => (value === null ? "–" : `${number(value)} ms`);
export const list = (ids) => (ids.length ? new Intl.ListFormat("en").format(ids.map(String)) : "none");

export const bytes = (value) => {
  const units = ["B", "KB", "MB", "GB", "TB", "PB"];
  const power = Math.min(units.length - 1, Math.floor(Math.log10(Math.max(value, 1)) / 3));
  return `${number(value / 1000 ** power)} ${units[power]}`;
};

export const seconds = (value) => {
  if (value < 90) return `${whole.format(value)} s`;
  return value < 5400 ? `${whole.format(value / 60)} min` : `${tenths.format(value / 3600)} h`;
};

/** How far each replica of a shard is behind the one that is furthest. */
export const behind = (shard) => {
  const furthest = Math.max(0, ...shard.replicas.map((replica) => replica.applied ?? 0));
  return shard.replicas.map((replica) => (replica.applied === null ? null : furthest - replica.applied));
};

export const describe = (shard) => {
  const led = shard.leader === null ? "No leader" : `Led by node ${shard.leader}`;
  const lags = behind(shard);
  const places = shard.replicas.map(({ node }, at) => ({ node, lag: lags[at] })).filter(({ node }) => node !== shard.leader);
  const others = places.sort((a, b) => a.node - b.node).map(({ node, lag }) => {
    const how = lag === null ? " (unreachable)" : lag > 0 ? ` (${count(lag, "entry", "entries")} behind)` : "";
    return `${node}${how}`;
  });
  const also = others.length ? `; also on ${list(others)}` : "";
  return `Shard ${shard.id}, slots ${shard.slots[0]} to ${shard.slots[1]}. ${led}${also}.`;
};
