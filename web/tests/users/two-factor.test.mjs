// Two-factor sign-in, with Chromium's virtual authenticator.

import assert from "node:assert/strict";
import { escrowed, message, openBrowser, PASSWORD, resetPassword, send, signInAnew, signUpByForm, stage, test, writeTo } from "../harness.mjs";
import { HOSTILE, look, PHONE } from "../support/look.mjs";
import { addAuthenticator, addPasskey, atLocalhost, confirmPassword, openTwoFactor, saveRecoveryCodes, signInWithPasskey, totpCode } from "../support/passkeys.mjs";

const all = stage();
const button = (page, name) => page.getByRole("button", { name, exact: true });
const alert = (page, text) => page.getByRole("alert").filter({ hasText: text }).waitFor();

async function enterPassword(page, username) {
  await page.getByLabel("Username or email address").fill(username);
  await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await button(page, "Sign in").click();
}

async function enterCode(page, label, code) {
  await page.getByLabel(label, { exact: true }).fill(code);
  await button(page, "Verify").click();
}

test("a passkey signs in alone or after the password, and the browser keeps its messages", async () => {
  const site = atLocalhost(all);
  const [ann, ben] = [await signUpByForm(site, "Ann Smith"), await signUpByForm(site, "Ben Okafor")];
  const { page } = ann;
  const authenticator = await addAuthenticator(page);
  await writeTo(page, ben);
  await send(page, "before the passkey");
  await ben.page.getByRole("link", { name: "Ann Smith" }).waitFor();
  await addPasskey(page);
  const signedOutAndBack = async (signIn) => {
    await escrowed(page);
    await resetPassword(all, ann.username);
    await button(page, "Sign in with a passkey").waitFor();
    await signIn();
    await page.getByRole("link", { name: "Ben Okafor" }).click();
    await message(page, "before the passkey").waitFor();
  };

  await signedOutAndBack(async () => {
    await look(page, "passkey-sign-in");
    await authenticator.verifyUser(false);
    await signInWithPasskey(page);
    await alert(page, "No passkey was used");
    await authenticator.verifyUser(true);
    await signInWithPasskey(page);
  });
  await signedOutAndBack(async () => {
    await enterPassword(page, ann.username);
    await button(page, "Use a passkey").waitFor();
    await look(page, "second-step-passkey");
    await button(page, "Use a passkey").click();
  });

  // The consent page is served by a node, and has a script of its own.
  const node = `http://localhost:${all.cluster.ports[0]}/`;
  all.neighbours.push(node, all.site.url);
  const client_id = await all.cluster.tell("app", "create", "Calendar", "--public", "--scopes", "chat.read", "--redirect-uri", `${all.site.url}back`);
  const query = { response_type: "code", client_id, redirect_uri: `${all.site.url}back`, code_challenge: "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM", code_challenge_method: "S256" };
  await page.goto(`${node}oauth/authorize?${new globalThis.URLSearchParams(query)}`);
  await page.getByLabel("Username or email address").fill(ann.username);
  await page.getByLabel("Password").fill(PASSWORD);
  await button(page, "Allow").click();
  await button(page, "Use a passkey").waitFor();
  await look(page, "consent-second-step");
  const returned = page.waitForRequest((request) => request.url().startsWith(`${all.site.url}back?code=`));
  await button(page, "Use a passkey").click();
  await returned;
  await Promise.all([ann.context.close(), ben.context.close()]);
});

test("an authenticator app and recovery codes are set up, used and removed on a phone", async () => {
  const site = atLocalhost(all);
  const cleo = await signUpByForm(site, "Cleo Hart", PHONE);
  const { page } = cleo;
  await addAuthenticator(page);
  await openTwoFactor(page);
  await button(page, "Set up an authenticator app").click();
  await confirmPassword(page, "wrong password");
  await alert(page, "Incorrect password.");
  await confirmPassword(page);
  await page.getByRole("img", { name: "QR code" }).waitFor();
  await look(page, "totp-setup");
  const secret = await page.locator(".totp-setup code").innerText();
  await enterCode(page, "Code from your authenticator app", totpCode(secret));
  await page.getByRole("list", { name: "Recovery codes" }).waitFor();
  await look(page, "recovery-codes");
  const codes = await saveRecoveryCodes(page);
  assert.equal(new Set(codes).size, 10);
  await button(page, "Add a passkey").click();
  await page.getByLabel("Name of the passkey").fill(HOSTILE.slice(0, 23));
  await button(page, "Create passkey").click();
  await button(page, `Remove ${HOSTILE.slice(0, 23)}`).waitFor();
  await look(page, "two-factor-settings");

  // At an IP address, passkeys are not offered.
  const other = await signInAnew(all, cleo);
  await other.getByText("Passkeys work only at localhost").waitFor();
  await other.keyboard.press("Escape");
  await alert(other, "Sign-in was cancelled");
  await button(other, "Sign in").click();
  await enterCode(other, "Code from your authenticator app", "12345");
  await alert(other, "That didn’t work");
  await look(other, "second-step-code");
  await enterCode(other, "Code from your authenticator app", totpCode(secret, 1));
  await other.getByRole("dialog", { name: "Restore your messages" }).getByRole("button", { name: "Not now" }).click();

  await openTwoFactor(other);
  await button(other, "Remove Authenticator app").click();
  await button(other, "Remove").click();
  await button(other, "Use a recovery code").click();
  await enterCode(other, "Recovery code", codes[0]);
  await button(other, "Set up an authenticator app").waitFor();
  await other.getByRole("button", { name: "Recovery codes 9 left" }).click();
  await button(other, "Continue").click();
  assert.ok((await saveRecoveryCodes(other)).every((code) => !codes.includes(code)));
  await Promise.all([cleo.context.close(), other.context().close()]);
});

test("a required second factor is set up during registration", async () => {
  await all.cluster.configure((config) => config.replace('required = "none"', 'required = "everyone"'));
  const site = atLocalhost(all);
  const page = await (await openBrowser(site)).newPage();
  await addAuthenticator(page);
  await page.goto(site.site.url);
  await page.getByLabel("Username").fill("dan");
  await page.getByLabel("Password", { exact: true }).fill(PASSWORD);
  await button(page, "Create account").click();
  await button(page, "Create passkey").waitFor();
  await look(page, "enroll");
  await button(page, "Create passkey").click();
  await saveRecoveryCodes(page);
  await page.getByRole("heading", { name: "No conversations yet" }).waitFor();
  await openTwoFactor(page);
  await page.getByRole("button", { name: /^Remove / }).click();
  await page.getByText("Add another method before you remove this one.").waitFor();
});
