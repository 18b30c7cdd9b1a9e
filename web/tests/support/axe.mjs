// Finds serious and critical accessibility violations with axe.

import { readFile } from "node:fs/promises";

const source = await readFile(new URL("../../node_modules/axe-core/axe.min.js", import.meta.url), "utf8");

/**
 * Returns one line for each rule that the page violates.
 * @param {import("playwright-core").Page} page
 * @returns {Promise<string[]>}
 */
export async function violationsOf(page) {
  // The page's policy blocks script tags, so axe is loaded through the debugger.
  if (!(await page.evaluate(() => "axe" in globalThis))) await page.evaluate(source);
  return page.evaluate(async () => {
    const { axe } = globalThis;
    // A rule's impact is the impact of all its violations, so the rules with a lower one need not run.
    const isNeeded = ({ impact }) => impact !== "minor" && impact !== "moderate";
    const rules = Object.fromEntries(axe._audit.rules.filter((rule) => !isNeeded(rule)).map(({ id }) => [id, { enabled: false }]));
    const { violations } = await axe.run(document, { rules, resultTypes: ["violations"], selectors: false });
    const describe = ({ html, any }) => `${html.slice(0, 200)} ${any[0]?.message ?? ""}`;
    return violations
      .filter(({ impact }) => impact === "serious" || impact === "critical")
      .map(({ id, nodes }) => `${id}: ${nodes.slice(0, 3).map(describe).join(" | ")}`);
  });
}
