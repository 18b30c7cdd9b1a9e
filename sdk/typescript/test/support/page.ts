/** Runs scenarios in a page. */
import { indexedDbStorage, type OpenEncryption } from "messenger-sdk";
import { openEncryption } from "../../dist/encryption/browser.js";
import { placeOf, type Addresses } from "./place.js";
import { scenarios, type Note } from "./scenarios.js";

const startWorker = (): Worker => new Worker("/dist/encryption/worker.js", { type: "module" });
const encryption: OpenEncryption = (options) => openEncryption({ ...options, startWorker });

Object.assign(globalThis, {
  runStep: async (name: string, step: number, addresses: Addresses, note: Note): Promise<Note> => {
    const run = scenarios[name]?.[step];
    if (!run) throw new Error(`there is no step ${String(step)} of ${name}`);
    return run(placeOf(addresses, "chromium", { storage: indexedDbStorage, encryption }), note);
  },
});
