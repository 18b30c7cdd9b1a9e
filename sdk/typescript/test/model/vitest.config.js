import { fileURLToPath } from "node:url";

export default {
  root: fileURLToPath(new URL(".", import.meta.url)),
  resolve: { alias: { "#websocket": fileURLToPath(new URL("network.ts", import.meta.url)) } },
  // A sequence spends most of its time waiting for the node.
  test: { include: ["sequences.ts"], maxConcurrency: 4, testTimeout: 300_000, hookTimeout: 300_000 },
};
