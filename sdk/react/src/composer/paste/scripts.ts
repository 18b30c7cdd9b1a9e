// Writes superscripts, subscripts, fractions and roots as text, because messages have no markup for them: 10³, H₂O, x^(a+b), 1/2.

import { styleOf } from "./styles.js";

const PLAIN = "0123456789+-−–=() ";
const SCRIPTS = [
  { elements: "sup, msup > :nth-child(2), msubsup > :nth-child(3)", align: "super", sign: "^", characters: "⁰¹²³⁴⁵⁶⁷⁸⁹⁺⁻⁻⁻⁼⁽⁾ " },
  { elements: "sub, msub > :nth-child(2), msubsup > :nth-child(2)", align: "sub", sign: "_", characters: "₀₁₂₃₄₅₆₇₈₉₊₋₋₋₌₍₎ " },
];
/** Footnote references, symbols and the endings of ordinals have the same meaning on the baseline. */
const UNAMBIGUOUS = /^(?:\[.*\]|[®™©*†‡°ºª]*|st|nd|rd|th)$/;
/** A smaller shift only aligns the text with its neighbors. */
const SHIFT_MIN_PX = 4;

const grouped = (text: string): string => (/^[\p{L}\p{N}.]*$/u.test(text) ? text : `(${text})`);

/** Returns the text of a MathML element whose layout has a meaning. */
function formulaOf(element: Element): string | undefined {
  if (!element.matches("mfrac, msqrt, mroot")) return undefined;
  const [first = "", second = ""] = [...element.children].map(({ textContent }) => grouped(textContent.trim()));
  if (element.matches("msqrt")) return `√(${element.textContent.trim()})`;
  if (element.matches("mroot")) return `${first}^(1/${second})`;
  // Without parentheses, the mixed number 3½ would become 31/2.
  return element.previousElementSibling || element.nextElementSibling ? `(${first}/${second})` : `${first}/${second}`;
}

/** Returns `super` or `sub` if a style raises or lowers the text. */
function positionOf(element: Element): string | undefined {
  const named = ["vertical-align", "font-variant(?:-position)?"].map((name) => styleOf(element, name));
  if (named.includes("super")) return "super";
  if (named.includes("sub")) return "sub";
  if (styleOf(element, "position") !== "relative" || !element.matches("span, small, font")) return undefined;
  const raise = pixelsOf(styleOf(element, "bottom")) || -pixelsOf(styleOf(element, "top"));
  return Math.abs(raise) < SHIFT_MIN_PX ? undefined : raise > 0 ? "super" : "sub";
}

function pixelsOf(length = ""): number {
  return (parseFloat(length) || 0) * (length.endsWith("em") ? 16 : 1);
}

/** Returns whether it changed any text. */
export function restoreScripts(body: HTMLElement): boolean {
  let hasChanged = false;
  // The innermost come first, so that an exponent of an exponent stays distinct.
  for (const element of [...body.querySelectorAll("*")].reverse()) {
    const formula = formulaOf(element);
    if (formula !== undefined) [element.textContent, hasChanged] = [formula, true];
    const position = positionOf(element);
    const script = SCRIPTS.find(({ elements }) => element.matches(elements)) ?? SCRIPTS.find(({ align }) => align === position);
    // A table cell uses `vertical-align` for its layout.
    if (!script || element.matches("td, th")) continue;
    const { textContent } = element;
    const text = textContent.trim();
    if (UNAMBIGUOUS.test(text)) continue;
    const mapped = [...text].map((character) => script.characters[PLAIN.indexOf(character)]);
    const written = mapped.every(Boolean) ? mapped.join("") : `${script.sign}(${text})`;
    // A link that holds the whole text is kept.
    const holder = [...element.querySelectorAll("a")].find((link) => link.textContent === textContent) ?? element;
    holder.textContent = textContent.replace(text, () => written);
    hasChanged = true;
  }
  return hasChanged;
}
