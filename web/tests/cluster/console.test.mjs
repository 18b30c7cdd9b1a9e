// The operator console claims only what its node has just reported.

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { openBrowser, stage, test } from "../harness.mjs";
import { lookAtBoth } from "../support/look.mjs";
import { absent, button } from "../support/team.mjs";

const all = stage({ nodes: 3 });

async function openConsole(node) {
  const url = `http://127.0.0.1:${all.cluster.ports[node - 1] + 200}/`;
  all.neighbours.push(url);
  const page = await (await openBrowser(all)).newPage();
  await page.goto(url);
  await page.getByLabel("Your credential").fill(await readFile(join(all.cluster.data, "keys", "operator"), "utf8"));
  await button(page, "Sign in").click();
  await page.getByText(`reported by node ${node}`).waitFor();
  return page;
}

test("the console withdraws its verdict without its node, and reports an outage without a majority", async () => {
  const [first, third] = [await openConsole(1), await openConsole(3)];
  const unknown = first.getByRole("heading", { name: "Cluster state is unknown" });
  await first.route("**/overview", (route) => route.fulfill({ status: 503 }));
  await unknown.waitFor();
  await first.unrouteAll();
  await first.getByRole("heading", { name: "Nodes" }).waitFor();
  await absent(unknown);

  all.cluster.kill(1);
  await unknown.waitFor();
  await absent(first.getByText(/healthy|Survives|active/).filter({ visible: true }));
  await lookAtBoth(first, "console-unknown");

  all.cluster.kill(2);
  await third.getByText("The meta group has no leader").waitFor();
  await third.getByText("No leader for shard").waitFor();
  await absent(third.getByText("Messaging continues"));
  await lookAtBoth(third, "console-no-majority");
});
