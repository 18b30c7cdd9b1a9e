import js from "@eslint/js";
import { defineConfig } from "eslint/config";
import tseslint from "typescript-eslint";

export default defineConfig(
  { ignores: ["dist/", ".test/", "src/generated/", "src/encryption/wasm/"] },
  js.configs.recommended,
  {
    files: ["src/chat/**/*.ts", "src/text/**/*.ts", "test/support/engine.ts"],
    extends: [tseslint.configs.recommendedTypeChecked],
    languageOptions: { parserOptions: { projectService: true, tsconfigRootDir: import.meta.dirname } },
    // Handlers and store methods are closures, which need no `this`.
    rules: { "@typescript-eslint/unbound-method": "off" },
  },
  {
    files: ["**/*.ts"],
    ignores: ["src/chat/**", "src/text/**", "test/support/engine.ts"],
    extends: [tseslint.configs.strictTypeChecked, tseslint.configs.stylisticTypeChecked],
    languageOptions: { parserOptions: { projectService: true, tsconfigRootDir: import.meta.dirname } },
  },
  {
    files: ["test/**/*.ts"],
    rules: {
      "no-restricted-imports": [
        "error",
        { name: "node:test", importNames: ["default", "it", "test"], message: "Use support/test.js, which sets a time limit." },
      ],
    },
  },
  {
    files: ["**/*.js"],
    languageOptions: { globals: { console: "readonly", fetch: "readonly", process: "readonly", URL: "readonly" } },
  },
);
