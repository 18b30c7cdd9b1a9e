// Steps that the tests of the message backup share.

const button = (page, name) => page.getByRole("button", { name });

/** Resolves when the page has uploaded a batch of messages to the backup. */
export const uploaded = (page) =>
  page.waitForResponse((response) => response.ok() && /"name":"message\./.test(response.request().postData()));

export async function protectWithPasskey(page) {
  await button(page, "Protect your history").click();
  await Promise.all([uploaded(page), button(page, "Use a passkey").click()]);
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await button(page, "Protect your history").waitFor({ state: "detached" });
}

/** The page keeps its authenticator. */
export async function clearSiteData(all, page) {
  await page.goto("about:blank");
  const session = await page.context().newCDPSession(page);
  await session.send("Storage.clearDataForOrigin", { origin: new URL(all.site.url).origin, storageTypes: "all" });
  await page.goto(new URL("icon.svg", all.site.url).href);
  await page.evaluate(() => window.sessionStorage.clear());
}
