// The page for who is not signed in: it offers what the cluster allows, and each way leads in.

import assert from "node:assert/strict";
import { URLSearchParams } from "node:url";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after, before } from "node:test";
import { escrowed, message, openBrowser, PASSWORD, resetPassword, send, signUp, stage, test, WAIT_MS, writeTo } from "../harness.mjs";
import { missing } from "../support/missing.mjs";
import { SECRET, startProvider } from "../support/provider.mjs";
import { provision } from "../support/scim.mjs";

const NEXT = "staple battery horse";
// The provider's redirects pass through the service worker.
const all = stage({ serviceWorker: true });
let provider;
after(() => provider?.stop());
before(
  async () => {
    provider = await startProvider();
    if (provider !== null) all.neighbours.push(provider.issuer);
  },
  { timeout: WAIT_MS },
);

/** Has the cluster take newcomers as `registration` says, and people of the provider, if there is one. */
async function allow(registration) {
  const secret = join(all.cluster.data, "secret");
  await writeFile(secret, SECRET);
  const { issuer } = provider ?? {};
  const table = `\n[accounts.providers.work]\nname = "Work"\nissuer = "${issuer}"\nclient_id = "messenger"\nclient_secret_file = "${secret}"\n`;
  await all.cluster.configure((config) => {
    const changed = config.replace(/^registration = .*$/m, `registration = "${registration}"`);
    return provider === null || changed.includes("[accounts.providers.work]") ? changed : changed + table;
  });
}

async function open(hash = "") {
  const page = await (await openBrowser(all)).newPage();
  await page.goto(all.site.url + hash);
  return page;
}

const isIn = (page) => page.getByRole("heading", { name: "No conversations yet" }).waitFor();
const says = (page, text) => page.getByRole("alert").filter({ hasText: text }).waitFor();

/** The code in the mail with such a subject. */
async function mailed(subject) {
  return (await all.cluster.heard(new RegExp(`${subject}[^]*?code is (\\w{4}-\\w{4}-\\w{4})`, "i")))[1];
}

async function signInAtWork(page, who) {
  await page.getByRole("button", { name: "Continue with Work" }).click();
  await page.getByLabel("Name", { exact: true }).fill(who);
  await page.getByRole("button", { name: "Sign in" }).click();
}

/** Completes a second trip to the provider, which may not prompt again. */
async function confirmAtWork(page, who) {
  const name = page.getByLabel("Name", { exact: true });
  await name.or(page.getByRole("heading", { name: "No conversations yet" })).waitFor();
  if (!(await name.isVisible())) return;
  await name.fill(who);
  await page.getByRole("button", { name: "Sign in" }).click();
}

async function choosePassword(page, code) {
  await page.getByLabel("Code").fill(code);
  await page.getByLabel("New password", { exact: true }).fill(NEXT);
  await page.getByRole("button", { name: "Save and sign in" }).click();
}

test("it speaks the language of the browser", async () => {
  const page = await (await openBrowser(all, { locale: "de-DE" })).newPage();
  await page.goto(all.site.url);
  await page.getByRole("button", { name: "Konto anlegen" }).waitFor();
  assert.equal(await page.locator("html").getAttribute("lang"), "de");
});

test("who forgot the password gets in by a code that is mailed, and by no other", async () => {
  const first = await open();
  await first.getByLabel("Username").fill("gina");
  await first.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await first.getByLabel("Email address (optional)").fill("gina@example.org");
  await first.getByRole("button", { name: "Create account" }).click();
  await isIn(first);
  const reminder = first.getByRole("note").filter({ hasText: "Confirm your email address" });
  await reminder.getByRole("button", { name: "Enter code" }).click();
  await first.getByRole("textbox", { name: /^Code/ }).fill(await mailed("Confirm your email"));
  await first.getByRole("button", { name: "Confirm", exact: true }).click();
  await reminder.waitFor({ state: "detached" });
  assert.match(await first.evaluate(() => localStorage.getItem("messenger.deviceToken")), /mdt_/);

  const page = await open();
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByRole("button", { name: "Forgot password?" }).click();
  await page.getByLabel("Username or email address").fill("gina");
  await page.getByRole("button", { name: "Send code" }).click();
  await page.getByRole("status").filter({ hasText: "we’ve sent a code to it" }).waitFor();
  await choosePassword(page, "AAAA-BBBB-CCCC");
  await says(page, "This code is incorrect");
  await choosePassword(page, await mailed("Set a new password"));
  await isIn(page);
  // All other devices were signed out.
  await first.getByText("You were signed out.").waitFor();
});

test("an account that an operator made begins with its code, also by a link", async () => {
  const code = await all.cluster.tell("user", "create", "hugo");
  const page = await open(`#code=${code}&for=hugo`);
  assert.equal(await page.getByLabel("Username or email address").inputValue(), "hugo");
  await page.getByLabel("New password", { exact: true }).fill(NEXT);
  await page.getByRole("button", { name: "Save and sign in" }).click();
  await isIn(page);
  await page.reload();
  await isIn(page);
});

test("a provider lets in who goes through with it, and nothing of that stays in the address", async (context) => {
  if (provider === null) return context.skip(missing(context.name, "the OpenID provider is not installed (run .ci/servers)"));
  await allow("open");
  await provider.know({ sub: "kim", preferred_username: "kim", name: "Kim Lee" });
  const page = await open();
  await page.getByRole("button", { name: "Continue with Work" }).click();
  await page.getByRole("link", { name: "Cancel" }).click();
  await says(page, "Sign-in was cancelled.");
  assert.equal(new URL(page.url()).search, "");

  const asked = page.waitForRequest(/auth\/oauth\/work$/);
  await signInAtWork(page, "kim");
  await isIn(page);
  assert.equal(new URL(page.url()).search, "");
  const { code, state } = JSON.parse((await asked).postData());

  // The same address in another tab is worth nothing.
  const other = await open(`?code=${code}&state=${state}`);
  await says(other, "This sign-in attempt has expired");
  await page.getByRole("button", { name: "Settings" }).click();
  await page.getByRole("button", { name: "Account", exact: true }).click();
  await page.getByText("You can sign in with Work.").waitFor();

  // A sign-in through the provider resumes the user's own retained device, and never another user's.
  await escrowed(page);
  await resetPassword(all, "kim");
  await page.getByText("This browser has a locked copy of your messages.").waitFor();
  const devices = [];
  page.on("request", (request) => /auth\/oauth\/work$/.test(request.url()) && devices.push(request.postDataJSON().device_id));
  await provider.know({ sub: "max", preferred_username: "max", name: "Max Berg" });
  await page.context().clearCookies();
  const restarted = page.waitForRequest((request) => request.url().endsWith("/start") && devices.length === 1);
  await signInAtWork(page, "max");
  await restarted;
  await confirmAtWork(page, "max");
  await isIn(page);
  await page.getByRole("button", { name: "Settings" }).click();
  await page.getByRole("button", { name: "Add account" }).click();
  await page.context().clearCookies();
  await signInAtWork(page, "kim");
  await isIn(page);
  assert.match(devices[0], /^d/);
  assert.deepEqual(devices, [devices[0], null, devices[0]]);
});

test("a provider's logout ends the session, and the next sign-in continues with the device's history", async (context) => {
  if (provider === null) return context.skip(missing(context.name, "the OpenID provider is not installed (run .ci/servers)"));
  await provider.know({ sub: "lia", preferred_username: "lia", name: "Lia Moss" });
  const [page, friend] = [await open(), await signUp(all, "Noa")];
  await signInAtWork(page, "lia");
  await isIn(page);
  await writeTo(page, friend);
  await send(page, "Before the logout");
  await friend.page.getByRole("link", { name: /Lia Moss/ }).click();
  await message(friend.page, "Before the logout").waitFor();
  await escrowed(page);

  const { token } = await (await fetch(`${provider.issuer}/logout-token?sub=lia&latest=true`)).json();
  const ended = await fetch(new URL("/v1/auth/oauth/work/logout", all.site.url), {
    method: "POST",
    body: new URLSearchParams({ logout_token: token }),
  });
  assert.equal(ended.status, 200);
  await page.getByText("This browser has a locked copy of your messages.").waitFor();
  await send(friend.page, "While you were out");
  await page.context().clearCookies();
  await signInAtWork(page, "lia");
  await page.getByRole("link", { name: /Noa/ }).click();
  for (const text of ["Before the logout", "While you were out"]) await message(page, text).waitFor();
});

test("a provider's address opens no account, whose owner links the provider instead", async (context) => {
  if (provider === null) return context.skip(missing(context.name, "the OpenID provider is not installed (run .ci/servers)"));
  await allow("open");
  assert.equal(await provision(all, { userName: "ivy", emails: [{ value: "ivy@example.com" }] }), 201);
  const code = await all.cluster.tell("user", "reset", "ivy");
  await provider.know({ sub: "ivy", email: "ivy@example.com", email_verified: true });
  const stranger = await open();
  await signInAtWork(stranger, "ivy");
  await says(stranger, "Sign in to it, and link Work");

  const owner = await open(`#code=${code}&for=ivy`);
  await owner.getByLabel("New password", { exact: true }).fill(NEXT);
  await owner.getByRole("button", { name: "Save and sign in" }).click();
  await isIn(owner);
  for (const name of ["Settings", "Account", "Linked identities", "Link Work"])
    await owner.getByRole("button", { name, exact: true }).click();
  await owner.getByLabel("Name", { exact: true }).fill("ivy");
  await owner.getByRole("button", { name: "Sign in" }).click();
  await owner.getByText("You can now sign in with Work.").waitFor();
  const later = await open();
  await signInAtWork(later, "ivy");
  await isIn(later);
});

test("where accounts take an invitation, its field is there from the start, and a provider's newcomers need one, too", async (context) => {
  if (provider === null) return context.skip(missing(context.name, "the OpenID provider is not installed (run .ci/servers)"));
  await allow("invitation");
  await provider.know({ sub: "lea", preferred_username: "lea", name: "Lea Wolf" });
  const page = await open();
  await signInAtWork(page, "lea");
  await says(page, "You don’t have an account yet. To create one, enter your invitation code and continue with Work again.");
  await page.getByLabel("Invitation code").fill(await all.cluster.tell("user", "invite"));
  await signInAtWork(page, "lea");
  await isIn(page);

  const second = await open();
  await second.getByRole("button", { name: "Create account" }).click();
  await second.getByLabel("Invitation code").fill("inv_none");
  await second.getByLabel("Username").fill("mia");
  await second.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await second.getByRole("button", { name: "Create account" }).click();
  await says(second, "This invitation is invalid");
  await second.getByLabel("Invitation code").fill(await all.cluster.tell("user", "invite"));
  await second.getByRole("button", { name: "Create account" }).click();
  await isIn(second);
});

test("where registration is closed there is no form for it", async () => {
  await allow("closed");
  const page = await open();
  await page.getByText("Registration is closed. Ask your administrator for an account.").waitFor();
  assert.equal(await page.getByRole("button", { name: "Create account" }).count(), 0);
  const invited = await open("#invite=inv_none");
  await invited.getByRole("heading", { name: "Registration is closed" }).waitFor();
  assert.equal(await invited.getByRole("textbox").count(), 0);
});
