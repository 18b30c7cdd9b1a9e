/**
 * Hermes 0.12 lacks named groups and property escapes. Babel rewrites them in literals, and this module rewrites them in strings.
 * It also reports each pattern, so that a test can compile it with the example's Hermes compiler.
 */
import { host } from "./bridge.js";

const Native = RegExp;
const PART = /\\[pP]\{([\w=]+)\}|\\k<(\w+)>|\\.|\(\?<(\w+)>|\((?!\?)|[[\]]/g;

globalThis.RegExp = function (source, flags) {
  if (typeof source !== "string" || !/\\[pP]\{|\(\?<\w/.test(source)) return new Native(source, flags);
  const numbers = {};
  let count = 0;
  let isInClass = false;
  const rewritten = source.replace(PART, (part, property, reference, name) => {
    // Inside a class, a negated property stays unchanged, so Hermes rejects it.
    if (property && part[1] === "P") return isInClass ? part : `[^${globalThis.unicodeRanges[property]}]`;
    if (property) return isInClass ? globalThis.unicodeRanges[property] : `[${globalThis.unicodeRanges[property]}]`;
    if (reference) return `\\${numbers[reference]}`;
    if (part === "[" || part === "]") isInClass = part === "[";
    if (isInClass || part[0] !== "(") return part;
    count++;
    if (name) numbers[name] = count;
    return "(";
  });
  const pattern = new Native(rewritten, flags);
  host("pattern", source, flags ?? "");
  pattern.exec = (text) => {
    const match = Native.prototype.exec.call(pattern, text);
    if (match) match.groups = Object.fromEntries(Object.entries(numbers).map(([name, number]) => [name, match[number]]));
    return match;
  };
  return pattern;
};
globalThis.RegExp.prototype = Native.prototype;
