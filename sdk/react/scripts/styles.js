// Builds the stylesheet, in which every selector matches only the elements that src/jsx-runtime.ts has marked.
import { readFileSync } from "node:fs";
import postcss from "postcss";
import parser from "postcss-selector-parser";
import { withoutRem } from "./units.js";

const MARK = "[data-messenger]";
/** Adds the specificity of an id, so that a host rule such as `#root p` loses. Every selector gains the same amount. */
const SUBJECT = `${MARK}:not(#_)`;
/** Undoes the host's rules. SVG is exempt, because `revert` would also discard its attributes. */
const RESET = `${SUBJECT}:where(:not(svg, svg *)), ${SUBJECT}::before, ${SUBJECT}::after { all: revert; }\n`;

function read(name) {
  return readFileSync(new URL(`../src/styles/${name}`, import.meta.url), "utf8").replace(/@import "(.+?)";/g, (_, path) => read(path));
}

function scoped(selector) {
  if (selector.includes(".messenger")) return selector;
  let result = "";
  let pseudoElement = "";
  for (const node of parser().astSync(selector).first.nodes) {
    if (pseudoElement || parser.isPseudoElement(node)) pseudoElement += node;
    else result += node.type === "combinator" ? `:where(${MARK})${node}` : node;
  }
  return result + SUBJECT + pseudoElement;
}

/** Private variables are renamed, because replaced parts inherit them and may use the host's `--text` or `--surface`. */
const renamed = (text) => text.replace(/--(?!messenger-)/g, "--messenger-_");

export function stylesheet() {
  const { root } = postcss([withoutRem]).process(read("index.css"), { from: undefined });
  root.walkComments((comment) => void comment.remove());
  root.walkDecls((node) => void node.assign({ prop: renamed(node.prop), value: renamed(node.value) }));
  root.walkRules((rule) => {
    if (rule.parent.name !== "keyframes") rule.selectors = rule.selectors.map(scoped);
  });
  return RESET + root.toString();
}
