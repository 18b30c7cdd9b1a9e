import { createRequire } from "node:module";

// The examples use the web client's ESLint, so that they need no lint dependencies.
const require = createRequire(new URL("../../web/", import.meta.url));
const { defineConfig } = require("eslint/config");
const globals =
  "AbortSignal Buffer URL URLSearchParams console customElements document fetch indexedDB location navigator process setTimeout window";

export default defineConfig(
  { ignores: ["expo/", "next/.next/", "next/next-env.d.ts"] },
  require("@eslint/js").configs.recommended,
  { files: ["**/*.{ts,tsx}"], extends: [require("typescript-eslint").configs.strict] },
  { languageOptions: { globals: Object.fromEntries(globals.split(" ").map((name) => [name, "readonly"])) } },
);
