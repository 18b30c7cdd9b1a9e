// Passkeys and authenticator apps for browser tests.

import { createHmac } from "node:crypto";
import { PASSWORD } from "../harness.mjs";

/** Browsers offer passkeys at `localhost`, but not at an IP address. Takes a URL, or a stage whose site is then opened there. */
export function atLocalhost(at) {
  return typeof at === "string" ? at.replace("127.0.0.1", "localhost") : { ...at, site: { ...at.site, url: atLocalhost(at.site.url) } };
}

/** Attaches Chromium's virtual authenticator, which approves every request, to a page. */
export async function addAuthenticator(page, { hasPrf = false, isSynced = true } = {}) {
  const session = await page.context().newCDPSession(page);
  await session.send("WebAuthn.enable");
  const options = { protocol: "ctap2", transport: "internal", hasResidentKey: true, hasUserVerification: true, isUserVerified: true, automaticPresenceSimulation: true };
  const syncing = { defaultBackupEligibility: isSynced, defaultBackupState: isSynced };
  const { authenticatorId } = await session.send("WebAuthn.addVirtualAuthenticator", { options: { ...options, ...syncing, hasPrf } });
  return { verifyUser: (isUserVerified) => session.send("WebAuthn.setUserVerified", { authenticatorId, isUserVerified }) };
}

/** The code of an authenticator app (RFC 6238), `ahead` time steps from now. The server accepts one step ahead. */
export function totpCode(secret, ahead = 0) {
  const bits = secret.replaceAll(" ", "").replace(/./g, (letter) => "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".indexOf(letter).toString(2).padStart(5, "0"));
  const step = Buffer.alloc(8);
  step.writeUInt32BE(Math.floor(Date.now() / 30_000) + ahead, 4);
  const mac = createHmac("sha1", Buffer.from(bits.match(/.{8}/g).map((byte) => parseInt(byte, 2)))).update(step).digest();
  return String((mac.readUInt32BE(mac[19] & 15) & 0x7fffffff) % 1_000_000).padStart(6, "0");
}

export async function openTwoFactor(page) {
  await page.getByRole("button", { name: "Settings", exact: true }).click();
  await page.getByRole("button", { name: "Account", exact: true }).click();
  await page.getByRole("button", { name: "Two-factor sign-in" }).click();
}

export async function confirmPassword(page, password = PASSWORD) {
  const dialog = page.getByRole("dialog", { name: "Confirm that it’s you" });
  await dialog.getByLabel("Password", { exact: true }).fill(password);
  await dialog.getByRole("button", { name: "Continue" }).click();
}

/** Acknowledges the recovery codes that the page shows, and returns them. */
export async function saveRecoveryCodes(page) {
  const dialog = page.getByRole("dialog", { name: "Recovery codes", exact: true });
  await dialog.getByLabel("I’ve saved my recovery codes").check();
  const codes = await dialog.getByRole("listitem").allInnerTexts();
  await dialog.getByRole("button", { name: "Done" }).click();
  return codes;
}

/** Adds the first passkey of the signed-in user, closes the settings, and returns the recovery codes. */
export async function addPasskey(page, password = PASSWORD) {
  await openTwoFactor(page);
  await page.getByRole("button", { name: "Add a passkey" }).click();
  await confirmPassword(page, password);
  await page.getByRole("button", { name: "Create passkey" }).click();
  const codes = await saveRecoveryCodes(page);
  await page.getByRole("dialog", { name: "Two-factor sign-in" }).getByRole("button", { name: "Close" }).click();
  return codes;
}

/** Signs in from the sign-in or the registration form. */
export async function signInWithPasskey(page) {
  const [passkey, toSignIn] = [page.getByRole("button", { name: "Sign in with a passkey" }), page.locator("button.link", { hasText: /^Sign in$/ })];
  await passkey.or(toSignIn).waitFor();
  if (await toSignIn.isVisible()) await toSignIn.click();
  await passkey.click();
}
