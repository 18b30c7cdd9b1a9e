import { expect, test } from "vitest";
import * as browser from "../encryption/browser.js";
import * as native from "./encryption.js";

test("the module has the exports of the browser's, and only forgetting succeeds", async () => {
  expect(Object.keys(native).sort()).toEqual(Object.keys(browser).sort());
  const { forgetEncryption, ...others } = native;
  await expect(forgetEncryption()).resolves.toBeUndefined();
  for (const call of Object.values(others))
    await expect(call()).rejects.toMatchObject({ code: "encryption_unavailable", retryable: false });
});
