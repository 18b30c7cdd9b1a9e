import { fileURLToPath } from "node:url";

export default {
  resolve: { alias: { "#websocket": fileURLToPath(new URL("src/websocket.ts", import.meta.url)) } },
  // The default timeout is too short for the tests with random input on a busy machine.
  test: { include: ["src/**/*.test.ts"], testTimeout: 60_000, setupFiles: ["test/support/unit-setup.ts"] },
};
