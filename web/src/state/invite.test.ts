import { beforeEach, expect, test, vi } from "vitest";

const stored = new Map<string, string>();
const location = { hash: "" };

/** Loads the module as a new page at this address would. */
async function load(hash: string): Promise<typeof import("./invite")> {
  location.hash = hash;
  vi.resetModules();
  return import("./invite");
}

beforeEach(() => {
  stored.clear();
  vi.stubGlobal("location", location);
  vi.stubGlobal("history", { replaceState: (_state: unknown, _title: string, url: string) => (location.hash = url) });
  vi.stubGlobal("sessionStorage", { getItem: (key: string) => stored.get(key) ?? null, setItem: stored.set.bind(stored), removeItem: stored.delete.bind(stored) });
});

test("a chat's invite code leaves the address, and survives reloads until it is dismissed", async () => {
  expect((await load("#invite=ti_abc")).currentRoute()).toEqual({ page: "list" });
  expect(location.hash).toBe("#/");
  const { invite, dismissInvite } = await load("#/");
  expect(invite.value).toBe("ti_abc");
  dismissInvite();
  expect([invite.value, (await load("#/")).invite.value]).toEqual([null, null]);
});

test("an invitation to create an account still opens the registration form", async () => {
  const { invite, currentRoute } = await load("#invite=inv_abc");
  expect(currentRoute()).toEqual({ page: "invite", code: "inv_abc" });
  expect([invite.value, location.hash]).toEqual([null, "#invite=inv_abc"]);
});
