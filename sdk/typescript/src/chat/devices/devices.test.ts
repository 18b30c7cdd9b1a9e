import { afterEach, expect, test, vi } from "vitest";
import { MessengerError, type Api, type FullEncryption } from "../../index.js";
import { LinkOffer, LinkRequest } from "./linking.js";
import { listBackupPasskeys, storePasskey, unwrapKey, wrapKey } from "./wrapped-keys.js";

const RECEIPT = "link-receipt.new";

function server() {
  const entries = new Map<string, string>();
  const get = (_: string, { query }: { query: { prefix: string } }) =>
    Promise.resolve({
      entries: [...entries].filter(([name]) => name.startsWith(query.prefix)).map(([name, value]) => ({ name, value: btoa(value) })),
    });
  const post = (_: string, { body }: { body: { entries: { name: string; value?: string }[] } }) => {
    for (const { name, value } of body.entries) {
      if (value === undefined) entries.delete(name);
      else entries.set(name, atob(value));
    }
    return Promise.resolve(null);
  };
  return { entries, api: { get, post } as unknown as Api };
}

/** A request to which someone has already sent a key. */
function linking() {
  const { entries, api } = server();
  const confirmLink = vi.fn(() => Promise.resolve());
  const encryption = {
    confirmLink,
    askForKey: () => Promise.resolve(),
    offerKey: () => Promise.resolve(),
    asked: () => Promise.resolve({ state: "code", code: "1234 5678", answered: true }),
    giveKey: (code: string) => Promise.resolve(code.replace(" ", "") === "12345678"),
  } as unknown as FullEncryption;
  const [request, offer] = [new LinkRequest("new", api, encryption), new LinkOffer(api, encryption)];
  const showCode = async (onNew = true, onOld = true): Promise<string> => {
    await request.start(onNew);
    await offer.start("new", onOld);
    return ((await request.poll()) as { code: string }).code;
  };
  return { entries, confirmLink, request, offer, showCode };
}

afterEach(() => {
  vi.useRealTimers();
});

test("the server cannot restart either side of a link until the codes are equal", async () => {
  const begin = vi.fn(() => Promise.resolve());
  const [asked, offered] = ["refused", "withdrawn"].map((state) => () => Promise.resolve({ state }));
  const encryption = { askForKey: begin, offerKey: begin, asked, offered } as unknown as FullEncryption;
  const [request, offer] = [new LinkRequest("new", server().api, encryption), new LinkOffer(server().api, encryption)];
  await Promise.all([request.start(true), offer.start("new", true)]);
  for (let poll = 0; poll < 20; poll++) await Promise.allSettled([request.poll(), offer.isShown()]);
  expect(begin).toHaveBeenCalledTimes(10);
  await expect(request.poll()).rejects.toMatchObject({ code: "link_ended" });
});

test.each([
  ["unavailable", true],
  ["unreachable", true],
  ["forbidden", false],
] as const)("a restart that fails with %s counts on both sides", async (code, retryable) => {
  const begin = vi.fn(() => Promise.resolve());
  const [asked, offered] = ["refused", "withdrawn"].map((state) => () => Promise.resolve({ state }));
  const encryption = { askForKey: begin, offerKey: begin, asked, offered } as unknown as FullEncryption;
  const [request, offer] = [new LinkRequest("new", server().api, encryption), new LinkOffer(server().api, encryption)];
  await Promise.all([request.start(true), offer.start("new", true)]);
  begin.mockRejectedValue(new MessengerError("failed", { code, retryable }));
  for (let poll = 0; poll < 20; poll++) await Promise.allSettled([request.poll(), offer.isShown(), offer.isShown()]);
  expect(begin).toHaveBeenCalledTimes(10);
  await expect(request.poll()).rejects.toMatchObject({ code: "link_ended" });
  await expect(offer.isShown()).rejects.toMatchObject({ code: "link_ended" });
});

test.each([
  ["is wrong", () => Promise.resolve(false)],
  ["ends with an error", () => Promise.reject(new Error("failed"))],
])("the offer that follows a code that %s counts as a restart", async (_, giveKey) => {
  const offer = new LinkOffer(server().api, { offerKey: () => Promise.resolve(), giveKey } as unknown as FullEncryption);
  for (let attempt = 0; attempt < 5; attempt++) {
    await offer.start("new", true);
    await offer.give("1234 5678").catch(() => undefined);
  }
  await expect(offer.start("new", true)).rejects.toMatchObject({ code: "link_ended" });
  await expect(offer.start("new", true)).resolves.toBeUndefined();
});

test("the receipt is published only for a correct code, and then confirms the link", async () => {
  const { entries, confirmLink, request, offer, showCode } = linking();
  const code = await showCode();
  expect(code).toMatch(/^1234 5678 \d{3} \d{3}$/);
  expect(await offer.give(code.replace("1", "2"))).toBe(false);
  expect([...entries.values()]).toEqual(["promised"]);
  await request.poll();
  expect(confirmLink).not.toHaveBeenCalled();
  expect(await offer.give(code)).toBe(true);
  expect(await request.poll()).toMatchObject({ confirmed: true, answered: false });
  expect(confirmLink.mock.calls).toEqual([[true]]);
});

test("the server gets one guess at a receipt, even if the request restarts", async () => {
  const { entries, confirmLink, request, offer, showCode } = linking();
  await showCode();
  entries.set(RECEIPT, "guess");
  expect(await request.poll()).toMatchObject({ answered: true });
  await offer.give(await showCode());
  expect(await request.poll()).toMatchObject({ answered: true });
  expect(confirmLink).not.toHaveBeenCalled();
});

test("a published receipt does not confirm a later request", async () => {
  const { confirmLink, request, offer, showCode } = linking();
  const earlier = await showCode();
  await showCode();
  await offer.give(earlier);
  await request.poll();
  expect(confirmLink).not.toHaveBeenCalled();
});

test("the user confirms if the receipt never arrives", async () => {
  vi.useFakeTimers();
  const { confirmLink, request, showCode } = linking();
  const code = await showCode();
  expect(await request.poll()).toMatchObject({ answered: false });
  vi.advanceTimersByTime(11_000);
  expect(await request.poll()).toMatchObject({ answered: true });
  await request.confirm(code, true);
  expect(confirmLink.mock.calls).toEqual([[true]]);
});

test.each([
  [true, false],
  [false, true],
])("the code has eight digits unless both devices use receipts (new: %s, old: %s)", async (onNew, onOld) => {
  const { confirmLink, request, offer, showCode } = linking();
  expect(await offer.give(await showCode(onNew, onOld))).toBe(true);
  expect(await request.poll()).toEqual({ state: "code", code: "1234 5678", answered: true });
  expect(confirmLink).not.toHaveBeenCalled();
});

test("a wrapped key opens only unchanged, with its secret and for its user", async () => {
  const secret = new Uint8Array(32).fill(7);
  const wrapped = await wrapKey("the key", secret, "ann");
  expect(await unwrapKey(wrapped, secret, "ann")).toBe("the key");
  const wrong = { code: "wrong_passkey" };
  await expect(unwrapKey(wrapped, new Uint8Array(32), "ann")).rejects.toMatchObject(wrong);
  await expect(unwrapKey(wrapped, secret, "ben")).rejects.toMatchObject(wrong);
  for (let length = 0; length < wrapped.length - 2; length++)
    await expect(unwrapKey(wrapped.slice(0, length), secret, "ann")).rejects.toMatchObject(wrong);
});

test("malformed passkeys and those of an earlier backup are ignored and then deleted, and the number is limited", async () => {
  const { entries, api } = server();
  const passkey = { credentialId: "AAAA", host: "chat.example", createdAt: 1, wrappedKey: "AAAA" };
  entries.set("backup", "first");
  for (let count = 0; count < 10; count++) await storePasskey(api, passkey);
  await expect(storePasskey(api, passkey)).rejects.toMatchObject({ code: "too_many_passkeys" });
  entries.set("backup", "second").set("recovery-passkey.a", "null").set("recovery-passkey.b", "{");
  expect(await listBackupPasskeys(api)).toEqual([]);
  await storePasskey(api, passkey);
  expect(await listBackupPasskeys(api)).toMatchObject([passkey]);
  expect(entries.size).toBe(2);
});
