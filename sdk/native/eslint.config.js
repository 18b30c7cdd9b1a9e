import { createRequire } from "node:module";

// The SDK's ESLint is used, so that linting needs neither Expo nor Hermes. Run it from sdk/.
const require = createRequire(new URL("../typescript/", import.meta.url));
const globals = ["AbortController", "AbortSignal", "Blob", "Buffer", "URL", "__dirname", "console", "fetch", "process", "setImmediate"];

export default require("eslint/config").defineConfig(
  { ignores: ["**/{.build,.expo,.test,dist}/"] },
  require("@eslint/js").configs.recommended,
  { files: ["**/*.{ts,tsx}"], extends: [require("typescript-eslint").configs.strict] },
  { languageOptions: { globals: Object.fromEntries(globals.map((name) => [name, "readonly"])) } },
);
