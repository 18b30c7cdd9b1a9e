/** The scenarios, in Node. */
import { join } from "node:path";
import { openEncryption } from "messenger-sdk/encryption";
import { fileStorage } from "messenger-sdk/node";
import { placeOf, type Addresses } from "./support/place.js";
import { scenarios, type Note } from "./support/scenarios.js";
import { test } from "./support/test.js";

const addresses = JSON.parse(process.env["SDK_TEST"] ?? "") as Addresses;
const place = placeOf(addresses, "node", {
  storage: (name) => fileStorage(join(addresses.folder, `${name}.json`)),
  encryption: (options) => openEncryption({ ...options, directory: join(addresses.folder, options.deviceId) }),
});

for (const [name, steps] of Object.entries(scenarios)) {
  void test(`in Node, ${name}`, { timeout: 180_000 }, async () => {
    let note: Note = {};
    for (const step of steps) note = await step(place, note);
  });
}
