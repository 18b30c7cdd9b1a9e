/** Two-factor sign-in against a cluster. Passkeys are tested in the web client, with a virtual authenticator. */
import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { Api, Messenger } from "messenger-sdk";
import { canUsePasskeys, challengeOf, TwoFactor } from "messenger-sdk/team";
import { unique } from "./support/devices.js";
import type { Addresses } from "./support/place.js";
import { test } from "./support/test.js";

const { servers } = JSON.parse(process.env["SDK_TEST"] ?? "") as Addresses;
const password = "correct horse battery";

/** The current code of an authenticator app (RFC 6238). */
function codeOf(secret: string): string {
  const bits = secret.replace(/./g, (letter) => "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".indexOf(letter).toString(2).padStart(5, "0"));
  const step = Buffer.alloc(8);
  step.writeUInt32BE(Math.floor(Date.now() / 30_000), 4);
  const mac = createHmac("sha1", Buffer.from((bits.match(/.{8}/g) ?? []).map((byte) => parseInt(byte, 2)))).update(step).digest();
  return String((mac.readUInt32BE(mac.readUInt8(19) & 15) & 0x7fffffff) % 1_000_000).padStart(6, "0");
}

void test("an authenticator app is set up, required at sign-in, and removed", async () => {
  const username = unique("ann");
  const own = new TwoFactor((await Messenger.register({ servers }, { username, password })).api);
  const confirmed = await own.confirm(password);
  assert.ok("confirmation" in confirmed);
  const setup = await own.startSetup(confirmed);
  const code = codeOf(setup.totp?.secret ?? "");
  const { factor_id, recovery_codes } = await own.addFactor(setup, { code }, "Phone");
  const [first = "", second = ""] = recovery_codes;
  const status = await own.status();
  assert.deepEqual([status.enabled, status.factors[0]?.name, canUsePasskeys(status.passkey_rp_id)], [true, "Phone", false]);

  const api = new Api({ servers });
  const login = (): Promise<unknown> => api.post("/v1/auth/login", { body: { username, password } });
  const challenge = challengeOf(await login().catch((error: unknown) => error));
  assert.ok(challenge !== undefined);
  await assert.rejects(new TwoFactor(api).completeSignIn(challenge, { code }), { code: "invalid_code" });
  const signedIn = await new TwoFactor(api).completeSignIn(challenge, { code: first }, { device_id: "laptop" });
  assert.deepEqual([signedIn.user.user_id, signedIn.device_id], [challenge.user_id, "laptop"]);

  const asked = await own.confirm(password);
  assert.ok("challenge" in asked, "the password is no longer a proof");
  const again = await own.confirmWithFactor(asked, { code: second });
  assert.equal((await own.replaceRecoveryCodes(again)).length, 10);
  await own.removeFactor(again, factor_id);
  await login();
});
