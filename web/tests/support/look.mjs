// Checks a page in both themes: axe finds nothing serious, and nothing is wider than the screen or its dialog.
//
// SCREENSHOTS names a directory for pictures of the pages that are checked.

import assert from "node:assert/strict";
import { join } from "node:path";
import { violationsOf } from "./axe.mjs";

export const PHONE = { viewport: { width: 360, height: 740 }, hasTouch: true, isMobile: true };

/** Markup that would create an element and run a script if it were not displayed as text. */
export const HOSTILE = '<img src=x id=injected onerror="throw 1">';

export async function look(page, name) {
  const device = page.viewportSize().width < 600 ? "phone" : "desktop";
  for (const colorScheme of ["dark", "light"]) {
    await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
    await page.evaluate(() => Promise.allSettled(document.getAnimations().filter((animation) => "transitionProperty" in animation).map(({ finished }) => finished)));
    if (process.env.SCREENSHOTS) await page.screenshot({ path: join(process.env.SCREENSHOTS, `${name}-${device}-${colorScheme}.png`) });
    assert.deepEqual(await violationsOf(page), [], `${name}, ${colorScheme}`);
  }
  const tooWide = await page.evaluate(() =>
    [...document.querySelectorAll("html, dialog[open] > .body, .invitation")].filter((element) => element.scrollWidth > element.clientWidth).map(({ tagName, className }) => `${tagName}.${className}`),
  );
  assert.deepEqual(tooWide, [], `${name} fits the screen`);
  assert.equal(await page.locator("#injected").count(), 0, `${name} displays markup as text`);
}

/** Checks a page at its desktop width and at a phone's. */
export async function lookAtBoth(page, name) {
  const desktop = page.viewportSize();
  await look(page, name);
  await page.setViewportSize(PHONE.viewport);
  await look(page, name);
  await page.setViewportSize(desktop);
}
