// A tab takes over from one that the browser has suspended, and both work afterwards.

import assert from "node:assert/strict";
import { composer, message, send, stage, test } from "../harness.mjs";
import { create, look, member, open, PHONE, sent } from "../support/messaging.mjs";

const all = stage();

async function setUp() {
  const [ann, ben] = [await member(all, "Ann Smith"), await member(all, "Ben Okafor")];
  await create(ann, "encrypted", "Secret", [ben]);
  for (const { page } of [ann, ben]) await open(page, "Secret");
  await send(ann.page, "before");
  await sent(ann.page, "before");
  return { ann, ben, session: await ann.context.newCDPSession(ann.page) };
}

async function secondTab({ context }) {
  const page = await context.newPage();
  await page.goto(all.site.url);
  return page;
}

/** Each function suspends a page, and returns a function that resumes it. */
const SUSPENSIONS = {
  async frozen(session, page) {
    // Chromium does not freeze a page whose focus is emulated. Only Playwright's own session can end that, and it has no public API.
    const impl = page._connection.toImpl(page);
    const { _client: own } = (impl.delegate ?? impl._delegate)._mainFrameSession;
    await own.send("Emulation.setFocusEmulationEnabled", { enabled: false });
    await session.send("Page.setWebLifecycleState", { state: "frozen" });
    return async () => {
      await session.send("Page.setWebLifecycleState", { state: "active" });
      await own.send("Emulation.setFocusEmulationEnabled", { enabled: true });
    };
  },
  async blocked(session) {
    await session.send("Debugger.enable");
    const paused = new Promise((resolve) => session.once("Debugger.paused", resolve));
    void session.send("Runtime.evaluate", { expression: "debugger" }).catch(() => undefined);
    await paused;
    return () => session.send("Debugger.resume");
  },
};

for (const [name, suspend] of Object.entries(SUSPENSIONS)) {
  test(`a second tab takes over from a ${name} one`, async () => {
    const { ann, ben, session } = await setUp();
    const resume = await suspend(session, ann.page);
    const second = await secondTab(ann);
    await open(second, "Secret");
    await message(second, "before").waitFor();
    await send(second, "from the second tab");
    await message(ben.page, "from the second tab").waitFor();
    await composer(second).fill("a draft");

    await resume();
    await message(ann.page, "from the second tab").waitFor();
    await ann.page.getByRole("navigation").getByText("a draft").waitFor();
    await send(ann.page, "from the first tab");
    for (const page of [second, ben.page]) await message(page, "from the first tab").waitFor();
    await second.close();
    await send(ben.page, "an answer");
    await message(ann.page, "an answer").waitFor();
    assert.equal(await ben.page.locator(".message").count(), 4);
  });
}

test("channels work while a suspended tab keeps the key store, and encrypted chats return when it closes", async () => {
  const { ann, ben, session } = await setUp();
  await create(ann, "channel", "town", [ben]);
  // The operating system suspends a page together with its worker.
  await ann.page.workers()[0].evaluate(
    () =>
      void setTimeout(() => {
        for (;;);
      }),
  );
  await SUSPENSIONS.blocked(session);
  const second = await secondTab(ann);
  await open(second, "town");
  await send(second, "in the channel");
  await sent(second, "in the channel");
  await second.getByText("open in another tab that isn’t responding").first().waitFor();
  await look(second, "store-in-use");
  await second.setViewportSize(PHONE.viewport);
  await look(second, "store-in-use");
  await send(ben.page, "meanwhile");
  await sent(ben.page, "meanwhile");

  await ann.page.close();
  await second.getByText("open in another tab that isn’t responding").first().waitFor({ state: "detached" });
  await open(second, "Secret");
  await message(second, "meanwhile").waitFor();
});
