import { en as extra } from "./generated/extra.js";
import { topLevel } from "./top-level.js";

/** Returns the strings of the parts that are loaded on demand. No module of the initial bundle may import this. */
export const wordsOf = /* @__PURE__ */ topLevel(extra);
