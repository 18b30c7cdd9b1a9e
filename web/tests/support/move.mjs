// The steps of a team's move from Slack, on a server with the defaults of `messenger setup`.

import assert from "node:assert/strict";
import { message, openBrowser, PASSWORD } from "../harness.mjs";
import { look } from "./look.mjs";
import { zipExport } from "./slack.mjs";
import { button, closeDialogs, confirm, register, row, toList } from "./team.mjs";

const person = (id, name, real_name, more) => ({ id, name, real_name, profile: { real_name, email: `${name}@acme.example` }, ...more });
const said = (user, second, text) => ({ user, ts: `${1_600_000_000 + second}.000100`, text });
const QUESTION = "Who has the key to the lighthouse?";

/** Ann is the admin. The question is followed by more messages than a chat loads at first. */
const FILES = {
  "users.json": [
    person("U1", "ann", "Ann Smith"),
    person("U2", "bea.costa", "Bea Costa"),
    { id: "U3", name: "cy", real_name: "=Cy", profile: { real_name: "=Cy" } },
    person("U4", "dan", "Dan Left", { deleted: true }),
    person("U5", "deploy", "Deploy", { is_bot: true }),
  ],
  "channels.json": [{ id: "C1", name: "general", creator: "U3", members: ["U1", "U2", "U3"] }],
  "dms.json": [{ id: "D1", members: ["U1", "U2"] }],
  "general/2020-09-13.json": [said("U1", 0, QUESTION), ...Array.from({ length: 120 }, (_, at) => said("U3", at + 1, `Update ${at + 1}`))],
  "D1/2020-09-13.json": [said("U1", 0, "Lunch?")],
};

export const importedPeople = (admin) => admin.getByRole("region", { name: "Imported people" });

export async function visit(all, url, options) {
  const page = await (await openBrowser(all, options)).newPage();
  await page.goto(url);
  return page;
}

export async function choosePassword(page) {
  await page.getByLabel("New password", { exact: true }).fill(PASSWORD);
  await button(page, "Save and sign in").click();
}

export async function submitExport(admin, name) {
  const file = { name: "export.zip", mimeType: "application/zip", buffer: await zipExport(FILES) };
  await admin.getByLabel("Slack or Mattermost export").setInputFiles(file);
  await admin.getByLabel("Your username or email address in the export").fill(name);
  await button(admin, "Import").click();
}

export async function importTeam(admin) {
  await submitExport(admin, "ann");
  await confirm(admin, "Import");
  await admin.getByRole("heading", { name: "The import is complete" }).waitFor();
}

export async function nameWorkspace(admin) {
  await button(admin, "Continue").click();
  await admin.getByLabel("Workspace name").fill("Acme");
  await button(admin, "Save and continue").click();
  await button(admin, "Create link").waitFor();
}

/** Bea tries to register with a shared invitation, which is returned with her page. */
export async function trySharedInvitation(all, admin, options) {
  await importedPeople(admin).waitFor();
  await button(admin, "Create link").click();
  const invitation = await admin.getByRole("textbox", { name: "Invitation link" }).inputValue();
  const bea = await visit(all, invitation, options);
  await bea.getByRole("note").getByText("previous workspace").waitFor();
  await register(bea, "Bea Costa", "bea.costa");
  await bea.getByRole("alert").getByText("open your personal link").waitFor();
  await look(bea, "move-shared");
  return { bea, invitation };
}

async function openQuestion(page) {
  await toList(page);
  await page.locator(".side").getByRole("searchbox").fill("lighthouse");
  await page.getByRole("button", { name: "Search messages" }).click();
  await page.locator(".hits mark").click();
  return message(page, QUESTION);
}

/** Bea opens her link, lands in the only `general`, and answers Ann's old question. */
export async function claimAndAnswer(bea, link, admin) {
  await bea.goto(link);
  await bea.getByText("Your account and your conversations are already here").waitFor();
  await look(bea, "move-claim");
  await choosePassword(bea);
  await message(bea, "Update 120").waitFor();
  await look(bea, "move-general");
  assert.match(await bea.title(), /Acme$/);
  await toList(bea);
  await row(bea, "Lunch?").waitFor();
  await (await openQuestion(bea)).locator(".bubble").click({ button: "right" });
  await bea.getByRole("menuitem", { name: "Reply in thread" }).click();
  const thread = (page) => page.getByRole("complementary", { name: "Thread" });
  await thread(bea).getByRole("textbox", { name: "Reply in thread" }).fill("I still have it");
  await button(thread(bea), "Send").click();

  await admin.getByRole("link", { name: "Invitations" }).click();
  await importedPeople(admin).getByText("Accounts claimed: 1 of 2").waitFor();
  await importedPeople(admin).getByRole("listitem").filter({ hasText: "Bea Costa" }).getByText("Claimed").waitFor();
  await look(admin, "move-people");
  await button(admin, "Browse channels").click();
  const channels = admin.getByRole("dialog").getByRole("listitem");
  await channels.first().waitFor();
  assert.equal(await channels.count(), 1);
  await closeDialogs(admin);
  await (await openQuestion(admin)).getByRole("button", { name: "1 reply" }).click();
  await thread(admin).locator(".timeline").getByText("I still have it").waitFor();
}
