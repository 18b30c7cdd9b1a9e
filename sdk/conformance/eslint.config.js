import shared from "../typescript/eslint.config.js";

export default [
  ...shared,
  { ignores: [".build/"] },
  { files: ["**/*.ts"], languageOptions: { parserOptions: { tsconfigRootDir: import.meta.dirname } } },
];
