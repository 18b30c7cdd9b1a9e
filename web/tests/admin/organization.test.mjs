// User groups, guests, deactivation, compliance exports and the directory pages.

import assert from "node:assert/strict";
import { composer, message, openBrowser, PASSWORD, programOf, saved, send, signUp, stage, test } from "../harness.mjs";
import { HOSTILE, look, PHONE } from "../support/look.mjs";
import { absent, button, closeDialogs, confirm, details, dialog, openChat, register, row } from "../support/team.mjs";

const all = stage();
const DESKTOP = { width: 1280, height: 800 };
const AT = "2026-01-01T00:00:00.000Z";

const open = (page, section) => page.evaluate((hash) => (globalThis.location.hash = hash), `#/admin/${section}`);
const item = (page, list, text) => page.getByRole("list", { name: list, exact: true }).getByRole("listitem").filter({ hasText: text });

async function choose(page, action, name) {
  await button(page, action).click();
  await dialog(page, action).getByRole("checkbox", { name }).click();
  await button(dialog(page, action), "Add").click();
}

async function lookOnPhone(page, name) {
  await page.setViewportSize(PHONE.viewport);
  await look(page, `organization-${name}`);
  assert.ok(await page.locator(".admin-body").evaluate((body) => body.scrollWidth <= body.clientWidth), `${name} fits the screen`);
  await page.setViewportSize(DESKTOP);
}

test("an organization", async (steps) => {
  const [ann, ben] = await Promise.all([signUp(all, "Ann Admin"), signUp(all, "Ben Okafor")]);
  await all.cluster.tell("user", "role", ann.username, "admin");
  const asAnn = await programOf(all, ann);
  const root = ann.page;
  const launch = await asAnn("POST", "/v1/threads", { type: "CHANNEL", title: "launch", visibility: "private" });
  await asAnn("POST", "/v1/threads", { type: "CHANNEL", title: "lounge", visibility: "public" });

  await steps.test("a group's members join its channel, and are mentioned together", async () => {
    await open(root, "groups");
    await root.getByLabel("Group name").fill(`Design ${HOSTILE}`);
    await root.getByLabel("Handle").fill("design");
    await button(root, "Create group").click();
    await choose(root, "Add people", "Ben Okafor");
    await choose(root, "Add channels", "launch");
    await item(root, "Channels", "launch").waitFor();
    await item(root, "Members", "Ben Okafor").waitFor();
    await lookOnPhone(root, "group");
    await closeDialogs(root);
    await row(ben.page, "launch").waitFor();

    await openChat(root, "launch");
    await composer(root).pressSequentially("@des");
    await root.getByRole("option", { name: "@design" }).click();
    await composer(root).pressSequentially("please review");
    await composer(root).press("Enter");
    await message(root, "@design please review").locator(".mention:not(.me)").waitFor();
    await row(ben.page, /launch.*mention/i).waitFor();
    await openChat(ben.page, "launch");
    await message(ben.page, "@design please review").locator(".mention.me").waitFor();
    await send(root, "Typed in full: @Design.");
    await message(ben.page, "Typed in full").locator(".mention.me").waitFor();
    assert.equal((await asAnn("GET", `/v1/threads/${launch.id}/messages`)).messages[0].group_mentions[0].handle, "design");
  });

  await steps.test("an invited guest is labelled, and is offered only what a guest may do", async () => {
    await open(root, "invites");
    await root.getByLabel("Role").selectOption("Guest");
    await choose(root, "Add channels", "launch");
    await root.getByLabel("Last day of access").fill("2999-01-31");
    await button(root, "Create link").click();
    await item(root, "Existing invitations", "Access until 31 Jan 2999").waitFor();

    const gina = await (await openBrowser(all)).newPage();
    const refused = [];
    gina.on("response", (response) => response.status() === 403 && refused.push(response.url()));
    await gina.goto(await root.getByRole("textbox", { name: "Invitation link" }).inputValue());
    await register(gina, "Gina Vendor", "gina");
    await openChat(gina, "launch");
    await send(gina, "Hello @design in #lo");
    await message(ben.page, "Hello @design").getByText("Guest", { exact: true }).waitFor();
    await absent(message(ben.page, "Hello @design").locator(".mention"));
    await absent(button(gina, "Browse channels"));

    const about = await details(gina);
    await about.getByRole("listitem").filter({ hasText: "Gina Vendor" }).getByText("Guest", { exact: true }).waitFor();
    await absent(about.getByRole("button", { name: /Add people|Invite links|Export chat|Edit/ }));
    await closeDialogs(gina);
    await button(gina, "New chat").click();
    await gina.getByRole("searchbox", { name: "Search by name" }).fill("ben");
    await dialog(gina, "New chat").getByRole("button", { name: "Ben Okafor" }).waitFor();
    await absent(gina.getByRole("button", { name: /New group|New channel/ }));
    await closeDialogs(gina);
    await button(gina, "Settings").click();
    await button(gina, "Privacy").waitFor();
    await closeDialogs(gina);
    await gina.getByRole("searchbox", { name: "Search people and messages" }).fill("lounge");
    await gina.getByText("No chat, channel or person has this name.").waitFor();
    assert.deepEqual(refused, []);
  });

  await steps.test("an admin designates a service account, and ends that", async () => {
    await open(root, "users");
    await item(root, "Users", "Ben Okafor").getByRole("button").click();
    await button(root, "Make service account").click();
    await confirm(root, "Make service account");
    await button(root, "End service account status").click();
    await button(root, "Make service account").waitFor();
    await closeDialogs(root);
  });

  await steps.test("deactivation signs an open page out, and labels the history", async () => {
    await send(ben.page, "My last day");
    await message(ben.page, "My last day").waitFor();
    await open(root, "users");
    await item(root, "Users", "Ben Okafor").getByRole("button").click();
    await button(root, "Deactivate").click();
    await root.getByText("Their sessions, API keys").waitFor();
    await confirm(root, "Deactivate");
    await ben.page.getByText("Your account has been deactivated.").waitFor();
    await button(root, "Reactivate").waitFor();
    await closeDialogs(root);
    await button(root, "Guests").click();
    await item(root, "Users", "Ben Okafor").waitFor({ state: "detached" });
    await item(root, "Users", "Gina Vendor").waitFor();
    await openChat(root, "launch");
    await message(root, "My last day").getByText("Deactivated").waitFor();
    await look(root, "organization-labels");
  });

  await steps.test("an export reports the encrypted chats that it lacks", async () => {
    const { users } = await asAnn("GET", "/v1/admin/users?q=gina");
    await asAnn("POST", "/v1/threads", { type: "GROUP", title: "Encrypted", participants: [users[0].user_id] });
    await open(root, "exports");
    await choose(root, "Add people", "Ann Admin");
    await root.getByLabel("First day").fill("2020-01-01");
    await root.getByLabel("Reason").fill("Case 7");
    await button(root, "Start export").click();
    const entry = item(root, "Your exports", "Case 7");
    await entry.getByText("couldn’t be included: 1").waitFor();
    await entry.getByText("Messages: 4").waitFor();
    const { name, bytes } = await saved(root, () => button(entry, "Download").click());
    assert.match(name, /^compliance-export-\w+-part-1\.zip$/);
    assert.equal(bytes.subarray(0, 2).toString(), "PK");
    await lookOnPhone(root, "export");
  });

  await steps.test("a SCIM token works until it is revoked, and the other protocols explain their setup", async () => {
    await open(root, "directory");
    await root.getByLabel("Name of the identity provider").fill("Okta");
    await button(root, "Create token").click();
    await root.getByRole("textbox", { name: "SCIM token" }).waitFor();
    await button(root, "Test connection").click();
    await root.getByText("The connection works.").waitFor();
    await look(root, "organization-scim");
    await button(root, "Revoke: Okta").click();
    await confirm(root, "Revoke");
    await root.getByText("To set it up, create a token").waitFor();
    for (const protocol of ["LDAP", "SAML"]) {
      await button(root, protocol).click();
      await root.getByRole("heading", { name: `${protocol} isn’t configured` }).waitFor();
    }
  });

  await steps.test("an LDAP run that exceeds the deactivation limit is repeated only after a confirmation", async () => {
    const settings = {
      ...{ preset: "openldap", urls: ["ldaps://127.0.0.1"], bind_dn: "cn=chat", user_base_dn: "ou=people", user_filter: "(uid=*)" },
      ...{ user_base_dns: ["ou=people"], group_base_dns: [] },
      ...{ group_base_dn: null, group_filter: "", link: "never", sync_interval_seconds: 3600, max_deactivation_percent: 10 },
    };
    const held = {
      ...{ id: "1", dry_run: false, outcome: "held", error: null, started_at: AT, finished_at: AT, directory_users: 3 },
      ...{ directory_groups: 0, unchanged_users: 3, members_added: 0, members_removed: 0 },
      changes: [{ action: "deactivate", count: 60, examples: [{ name: HOSTILE, detail: null }] }],
    };
    const status = { settings, pending_run: null, next_run_at: AT, last_success_at: null, last_run: held, last_dry_run: null };
    await root.route("**/v1/admin/ldap", (route) => route.fulfill({ json: status }));
    await root.route("**/v1/admin/ldap/sync", (route) => {
      status.pending_run = { id: "2", dry_run: false, started_at: null };
      return route.fulfill({ status: 202, json: { id: "2" } });
    });
    await button(root, "LDAP").click();
    await root.getByText("Deactivations: 60").click();
    await root.getByText("and 59 more").waitFor();
    await lookOnPhone(root, "ldap");
    await button(root, "Synchronize anyway").click();
    const request = root.waitForRequest("**/v1/admin/ldap/sync");
    await confirm(root, "Synchronize anyway");
    assert.deepEqual((await request).postDataJSON(), { ignore_limit: true });
    await root.getByText("A run is in progress.").waitFor();
    Object.assign(status, { pending_run: null, last_run: { ...held, id: "2", outcome: "succeeded" } });
    await root.getByText("The synchronization succeeded.").waitFor();
  });

  await steps.test("without password sign-in, the form is behind a link for emergency admins", async () => {
    const page = await (await openBrowser(all)).newPage();
    const providers = [{ provider: "corp", name: "Example Corp", is_managed: true }];
    await page.route("**/v1/auth/providers?*", (route) =>
      route.fulfill({ json: { providers, registration: "open", password_sign_in: false } }),
    );
    await page.goto(all.site.url);
    await button(page, "Continue with Example Corp").waitFor();
    await absent(page.getByLabel("Password", { exact: true }));
    await button(page, "Emergency admin sign-in").click();
    await page.getByLabel("Username or email address").fill(ann.username);
    await absent(page.getByRole("button", { name: /Forgot password|Create account/ }));
    await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
    await button(page, "Sign in").click();
    await row(page, "launch").waitFor();
  });
});
