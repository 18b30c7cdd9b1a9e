/**
 * The clients of `make bench-pressure`. They are separate from the server binary, so that every build and release gets the same load.
 *
 * node/scripts/pressure starts the cluster, and passes a scenario's name and its settings as JSON. This program prints JSON lines:
 * "ready" when the caller should inject its fault, and then the result.
 */
import { fill, offloading, webhooks } from "./background.js";
import { cutOff } from "./cut-off.js";
import { overload } from "./overload.js";
import { storm } from "./storm.js";
import { tenants } from "./tenants.js";

const SCENARIOS = { "cut-off": cutOff, overload, storm, webhooks, fill, offloading, tenants };

const [name, settings] = process.argv.slice(2);
const result = await SCENARIOS[name](JSON.parse(settings), () => console.log(JSON.stringify("ready")));
// Exiting closes the scenario's connections.
process.stdout.write(`${JSON.stringify(result)}\n`, () => process.exit(0));
