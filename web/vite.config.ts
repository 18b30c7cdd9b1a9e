import { createHash } from "node:crypto";
import { readdir, readFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { build, type Plugin, type Rolldown } from "vite";
import { defineConfig } from "vitest/config";
import { LANGUAGES } from "../sdk/react/scripts/catalogues.js";
import { emojiModule, namesModule } from "../sdk/react/scripts/emoji.js";
import { compileStrings } from "./strings.mjs";

const path = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));
/** A node of a cluster, for `vite` and `vite preview`. */
const NODE = process.env["MESSENGER_SERVER"] ?? "http://127.0.0.1:7401";
const proxy = {
  "/v1": { target: NODE, ws: true, changeOrigin: true, rewriteWsOrigin: true },
  "/scim": { target: NODE, changeOrigin: true },
};

/** Emojibase's data, cut down to what the picker needs. */
export function emoji(): Plugin {
  const NAME = /^virtual:emoji-([\w-]+)$/;
  return {
    name: "emoji",
    resolveId: (id) => (NAME.test(id) ? `\0${id}` : undefined),
    load(id) {
      const language = NAME.exec(id.slice(1))?.[1];
      if (!id.startsWith("\0") || language === undefined) return undefined;
      if (language === "names") return namesModule(path("node_modules/emojibase-data/en/compact.json"));
      return emojiModule(path(`node_modules/emojibase-data/${language.toLowerCase()}/compact.json`));
    },
  };
}

/** Recompiles the catalogues when one changes. Importing `strings.mjs` has compiled them once. */
function strings(): Plugin {
  return { name: "strings", watchChange: (file) => void (/\/(?:i18n|strings)\/.*\.json$/.test(file) && compileStrings()) };
}

/** Names the two files of a language differently, so that the element's build can find the components' file. */
function chunkFileNames({ facadeModuleId }: Rolldown.PreRenderedChunk): string {
  return `assets/${facadeModuleId?.includes("/strings/generated/language-") ? "components-" : ""}[name]-[hash].js`;
}

/** Loads the styles of the components' on-demand modules with those modules. */
function chunkStyles(): Plugin {
  return {
    name: "chunk-styles",
    transform(code, id) {
      const isOverlay = /\/sdk\/react\/src\/(?:shared\/dialog|shared\/menu|files\/viewer)\.tsx$/.test(id);
      if (isOverlay) return { code: `import "#react/styles/overlays.css";${code}`, map: null };
      const name =
        /\/sdk\/react\/src\/(?:text\/(?=highlight))?(attention|cards|embeds|extras|files|highlight|workspace)(?:\/index)?\.ts$/.exec(
          id,
        )?.[1];
      return name && { code: `${code}\nimport "#react/styles/${name}.css";`, map: null };
    },
  };
}

/** From their source, so that nothing has to be built first. */
export const alias = {
  "react/jsx-runtime": "preact/jsx-runtime",
  "react/jsx-dev-runtime": "preact/jsx-runtime",
  react: "preact/compat",
  "messenger-react/styles.css?inline": `${path("../sdk/react/src/styles/index.css")}?inline`,
  "messenger-react/styles.css": path("../sdk/react/src/styles/index.css"),
  "messenger-react/hooks": path("../sdk/react/src/hooks/index.ts"),
  "messenger-react": path("../sdk/react/src/index.ts"),
  "#react": path("../sdk/react/src"),
  "messenger-sdk/encryption": path("../sdk/typescript/src/encryption/browser.ts"),
  "messenger-sdk/chat": path("../sdk/typescript/src/chat/index.ts"),
  "messenger-sdk/text": path("../sdk/typescript/src/text/index.ts"),
  "#sdk": path("../sdk/typescript/src"),
  "messenger-sdk/team": path("../sdk/typescript/src/team/index.ts"),
  "messenger-sdk": path("../sdk/typescript/src/index.ts"),
  "#websocket": path("../sdk/typescript/src/websocket.ts"),
};

/** The SDK's sources use this package's copies. */
export const dedupe = ["@preact/signals-core", "chrono-node", "preact", "sugar-high", "turndown"];

/** Browsers that can run the client. */
export const target = ["chrome123", "firefox125", "safari17.5"];

/** The service worker's TypeScript modules, as one script: not all of these browsers have service workers that are modules. */
async function workerModules(): Promise<string> {
  const output = { format: "iife", name: "modules" } as const;
  // The encryption is given its file, and looks for none beside a module.
  const rolldownOptions = { input: path("src/service-worker-modules.ts"), output, transform: { define: { "import.meta": "{}" } } };
  const result = await build({
    configFile: false,
    logLevel: "warn",
    publicDir: false,
    resolve: { alias, dedupe },
    build: { target, rolldownOptions, write: false, assetsInlineLimit: 0 },
  });
  const [{ output: files }] = [result].flat() as [Rolldown.RolldownOutput];
  return files[0].code;
}

/** Writes the service worker, which has to know every file of the build. */
function serviceWorker(): Plugin {
  return {
    name: "service-worker",
    apply: "build",
    enforce: "post",
    async generateBundle(_options, bundle) {
      const source = (await readFile(path("src/service-worker.js"), "utf8")) + (await workerModules());
      const copied = await readdir(path("public"));
      // The picker's data and the languages are fetched when they are first used.
      const tags: string[] = LANGUAGES.map(({ tag }) => tag);
      const filesOf = (tag: string): string[] => Object.keys(bundle).filter((name) => name.includes(`language-${tag}-`));
      const languages = Object.fromEntries(tags.map((tag) => [tag, filesOf(tag).map((name) => `./${name}`)]));
      const skipped = ["index.html", ...tags.flatMap(filesOf)];
      const built = Object.keys(bundle).filter((name) => !skipped.includes(name) && !name.includes("virtual_emoji"));
      const files = ["./index.html", ...[...built, ...copied].sort().map((name) => `./${name}`)];
      const hash = createHash("sha256").update(source);
      for (const name of copied) hash.update(await readFile(path(`public/${name}`)));
      for (const output of Object.values(bundle)) hash.update(output.type === "chunk" ? output.code : output.source);
      const version = hash.digest("hex").slice(0, 16);
      const constants = Object.entries({ VERSION: version, FILES: files, LANGUAGE_FILES: languages });
      const head = constants.map(([name, value]) => `const ${name} = ${JSON.stringify(value)};\n`).join("");
      this.emitFile({ type: "asset", fileName: "service-worker.js", source: head + source });
    },
  };
}

export default defineConfig({
  plugins: [strings(), emoji(), chunkStyles(), serviceWorker()],
  // The page works below any path of a proxy.
  base: "./",
  resolve: { alias, dedupe },
  build: {
    target,
    // Inlined files would need a looser policy.
    assetsInlineLimit: 0,
    rolldownOptions: {
      // "use client" matters only to React servers.
      onLog: (level, log, report) => (log.code === "MODULE_LEVEL_DIRECTIVE" ? undefined : report(level, log)),
      output: { chunkFileNames },
    },
    // A table of each chunk's dependencies would add to the first load, and the service worker has them cached after the first visit.
    modulePreload: { polyfill: false, resolveDependencies: (_file, files, { hostType }) => (hostType === "html" ? files : []) },
  },
  // The annotations in comments are only for bundlers, and the worker is part of the first load.
  worker: { format: "es", rolldownOptions: { output: { comments: { annotation: false } } } },
  server: { proxy, fs: { allow: [path("..")] } },
  preview: { proxy },
  // The default timeout of five seconds is too short for the tests with random input on a busy machine.
  test: { include: ["src/**/*.test.ts"], testTimeout: 60_000 },
});
