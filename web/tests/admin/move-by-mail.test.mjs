// A move from Slack to a server with mail, whose admin creates the default channel before the import.

import assert from "node:assert/strict";
import { mkdtemp, readdir, readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { found, stage, test, WAIT_MS } from "../harness.mjs";
import { PHONE } from "../support/look.mjs";
import { missing } from "../support/missing.mjs";
import { choosePassword, claimAndAnswer, importedPeople, importTeam, nameWorkspace, trySharedInvitation, visit } from "../support/move.mjs";
import { SETUP_FLAGS, setUpServer } from "../support/setup.mjs";
import { button } from "../support/team.mjs";

const all = (await found("pebble")) && stage({ startSite: setUpServer, flags: SETUP_FLAGS });

async function until(what, find) {
  for (const end = Date.now() + WAIT_MS; Date.now() < end; await setTimeout(50)) {
    const result = await find();
    if (result) return result;
  }
  assert.fail(`timed out waiting for ${what}`);
}

async function mailedLink(directory, address) {
  const names = (await readdir(directory)).filter((name) => name.endsWith(".txt"));
  const mails = await Promise.all(names.map((name) => readFile(join(directory, name), "utf8")));
  const text = mails.find((mail) => mail.includes(address));
  return /https:\S+#code=\S+/.exec(text ?? "")?.[0];
}

test("a team moves with mailed links", async (move) => {
  if (!all) return move.skip(missing(move.name, "Pebble is not installed (run .ci/need pebble)"));
  const directory = await mkdtemp(join(tmpdir(), "mail-"));
  await all.site.configure(`[mail]\nfrom = "Acme <chat@acme.example>"\ndirectory = ${JSON.stringify(directory)}`);
  const admin = await visit(all, all.site.adminLink);
  await until("the reload", () => admin.evaluate(async () => (await (await fetch("/v1/auth/providers")).json()).sends_mail));
  await choosePassword(admin);
  await nameWorkspace(admin);
  await button(admin, "1. Import history").click();
  await importTeam(admin);
  await button(admin, "3. Invite people").click();
  await button(importedPeople(admin), "Email personal links (1)").click();
  await button(importedPeople(admin), "Download personal links (1)").waitFor();
  await button(admin, "New link: =Cy").click();
  assert.match(await admin.getByRole("textbox", { name: "Personal link for cy" }).inputValue(), /#code=/);

  const { bea } = await trySharedInvitation(all, admin, PHONE);
  await button(bea, "Get a code by email instead").waitFor();
  await claimAndAnswer(bea, await until("the mail", () => mailedLink(directory, "bea.costa@acme.example")), admin);
});
