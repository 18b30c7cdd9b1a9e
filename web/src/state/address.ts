// Pages of a tab by their addresses: the part of them that no server sees. Pure.

export type Route =
  | { page: "list" }
  | { page: "thread"; thread: string; message?: string; /** The root of the open reply thread. */ root?: string }
  | { page: "view"; view: "inbox" | "unread" | "later" }
  | { page: "search" }
  | { page: "invite"; code: string }
  | { page: "admin"; section: string }
  /** Choosing a password by a code, as a link in a mail has it. */
  | { page: "code"; code: string; login: string; /** The link of an imported account. */ isClaim?: true };

export function parse(hash: string): Route {
  const [path = "", message] = hash.replace(/^#\/?/, "").split("@", 2);
  if (path === "inbox" || path === "unread" || path === "later") return { page: "view", view: path };
  if (path === "search") return { page: path };
  if (path.startsWith("invite=")) return { page: "invite", code: decode(path.slice(7)) };
  if (path.startsWith("join=")) return { page: "invite", code: decode(path.slice(5)) };
  if (/^admin(\/\w*)?$/.test(path)) return { page: "admin", section: path.slice(6) };
  if (hash.startsWith("#code=")) {
    const members = new URLSearchParams(hash.slice(1));
    return { page: "code", code: members.get("code") ?? "", login: members.get("for") ?? "", ...(members.has("claim") && { isClaim: true }) };
  }
  if (path.startsWith("t/") && path.length > 2) {
    const [id = "", root] = path.slice(2).split("/r/", 2);
    const thread = decode(id);
    if (root !== undefined && /^\w+$/.test(root)) return { page: "thread", thread, root };
    return message === undefined ? { page: "thread", thread } : { page: "thread", thread, message };
  }
  return { page: "list" };
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return "";
  }
}

export function format(route: Route): string {
  if (route.page === "thread") return `#/t/${encodeURIComponent(route.thread)}${route.root === undefined ? "" : `/r/${route.root}`}${route.message === undefined ? "" : `@${route.message}`}`;
  if (route.page === "search") return "#/search";
  if (route.page === "view") return `#/${route.view}`;
  return route.page === "admin" ? `#/admin/${route.section}` : "#/";
}
