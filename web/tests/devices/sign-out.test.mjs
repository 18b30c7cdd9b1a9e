// The end of a session deletes nothing unsent without saying so.

import { attach, escrowed, message, PASSWORD, resetPassword, send, stage, test } from "../harness.mjs";
import { create, look, member, open, post, sent } from "../support/messaging.mjs";
import { sendOverRest } from "../support/sends.mjs";
import { absent, button, dialog } from "../support/team.mjs";

const all = stage();
const FILE = { name: "plan.txt", mimeType: "text/plain", buffer: Buffer.from("a plan") };

async function conversation(kind) {
  const [ann, ben] = [await member(all, "Ann Smith"), await member(all, "Ben Okafor")];
  await create(ben, kind, "Trip", [ann]);
  for (const { page } of [ann, ben]) await open(page, "Trip");
  return { ann, ben, page: ann.page };
}

/** Writes a message and an upload, which the server does not accept until `page.unrouteAll()`. */
async function writeUnsent(page) {
  await sendOverRest(page);
  const json = { status: 503, code: "unavailable", title: "Unavailable", retryable: true };
  await page.route(/\/v1\/(threads\/.+\/messages|assets|uploads)/, (route) =>
    route.request().method() === "POST" ? route.fulfill({ status: 503, json }) : route.fallback(),
  );
  await attach(page, "File", FILE);
  await post(page, "with a file");
  await message(page, "with a file").waitFor();
  await send(page, "waiting");
  await message(page, "waiting").waitFor();
}

async function turnOnBackup(page) {
  for (const name of ["Protect your history", "Use a recovery key"]) await page.getByRole("button", { name }).click();
  await page.getByLabel("I’ve saved my key").check();
  await button(page, "Done").click();
}

async function signInAgain({ page, username }) {
  await page.getByLabel("Username or email address").fill(username);
  await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await button(page, "Sign in").click();
}

async function openSignOut(page) {
  for (const name of ["Settings", "Sign out"]) await button(page, name).click();
  return dialog(page, "Sign out of this device?");
}

test("signing out reports unsent messages and uploads, and sends them if it can", async () => {
  const { ben, page } = await conversation("encrypted");
  await turnOnBackup(page);
  await writeUnsent(page);
  const asking = await openSignOut(page);
  await asking.getByText("2 messages haven’t been sent").waitFor();
  await absent(asking.getByText("Your messages are backed up."));
  await look(page, "sign-out-unsent");

  await page.unrouteAll();
  await button(asking, "Try again").click();
  await asking.getByText("Your messages are backed up.").waitFor();
  await button(asking, "Sign out").click();
  await page.getByText("Welcome back").waitFor();
  for (const text of ["waiting", "with a file"]) await message(ben.page, text).waitFor();
});

test("signing out stops for a file that was chosen in another tab after the dialog opened", async () => {
  const { ann, page } = await conversation("encrypted");
  const tab = await ann.context.newPage();
  await tab.goto(page.url());
  const asking = await openSignOut(page);
  await asking.getByText("deletes the only copy").waitFor();
  await attach(tab, "File", FILE);
  await tab.getByText(FILE.name).first().waitFor();
  await button(asking, "Sign out").click();
  await asking.getByText("1 draft will be deleted").waitFor();
  await button(asking, "Sign out").click();
  await tab.getByText("Welcome back").waitFor();
});

test("a password reset keeps the unsent messages of a readable chat, and reports a lost upload", async () => {
  const { ann, ben, page } = await conversation("readable");
  await escrowed(page);
  await writeUnsent(page);
  await resetPassword(all, ann.username);
  await page.getByText("1 unsent message couldn’t be kept").waitFor();
  await page.unrouteAll();
  await signInAgain(ann);
  await message(ben.page, "waiting").waitFor();
});

test("after a password reset, the browser reads what only the backup received meanwhile", async () => {
  const { ann, ben, page } = await conversation("encrypted");
  await turnOnBackup(page);
  await escrowed(page);
  await resetPassword(all, ann.username);
  await page.getByText("You were signed out.").waitFor();
  await send(ben.page, "meanwhile");
  await sent(ben.page, "meanwhile");
  await ben.page.close();
  await signInAgain(ann);
  await open(page, "Trip");
  await message(page, "meanwhile").waitFor();
});
