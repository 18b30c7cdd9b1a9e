// Writes superscripts and subscripts as text, because messages have no markup for them: 10³, H₂O, x^(a+b).

import { styleOf } from "./styles.js";

const PLAIN = "0123456789+-−–=() ";
const SCRIPTS = [
  { elements: "sup, msup > :nth-child(2), msubsup > :nth-child(3)", align: "super", sign: "^", characters: "⁰¹²³⁴⁵⁶⁷⁸⁹⁺⁻⁻⁻⁼⁽⁾ " },
  { elements: "sub, msub > :nth-child(2), msubsup > :nth-child(2)", align: "sub", sign: "_", characters: "₀₁₂₃₄₅₆₇₈₉₊₋₋₋₌₍₎ " },
];
/** Footnote references, symbols and the endings of ordinals have the same meaning on the baseline. */
const UNAMBIGUOUS = /^(?:\[.*\]|[®™©*†‡°ºª]*|st|nd|rd|th)$/;

/** Returns whether it changed any text. */
export function restoreScripts(body: HTMLElement): boolean {
  let hasChanged = false;
  // The innermost come first, so that an exponent of an exponent stays distinct.
  for (const element of [...body.querySelectorAll("*")].reverse()) {
    const script = SCRIPTS.find(({ elements, align }) => element.matches(elements) || styleOf(element, "vertical-align") === align);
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
