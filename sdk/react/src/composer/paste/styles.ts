// Resolves the styles of a clipboard's HTML, and removes the text that they hid from the user who copied it.
//
// Styles are kept in `data-style`, because the page's content security policy also applies to a parsed document. The browser's CSS parser
// is not used, because it drops the `mso-` properties of Office programs.

const RULES_MAX = 2_000;
const ZERO = /^0*\.?0+(?:[a-z]+|%)?$/;
const TINY = /^(?:0*\.?0+(?:[a-z]+|%)?|[01](?:\.\d+)?p[xt])$/;
const TRANSPARENT = /^(?:transparent|rgba\(.*,\s*0\)|#[\da-f]{6}00)$/;
const OFF_SCREEN = /^-(?:\d{4,}|999)/;

/** Returns the declared value of a property, which can be a pattern. */
export function styleOf(element: Element, property: string): string | undefined {
  const style = element.getAttribute("data-style")?.toLowerCase();
  if (!style) return undefined;
  const declared = [...style.matchAll(new RegExp(`(?:^|;)\\s*(?:${property})\\s*:([^;!]*)(!)?`, "g"))];
  return (declared.findLast(([, , important]) => important) ?? declared.at(-1))?.[1]?.trim();
}

/** Adds the rules of style sheets to the elements that they select. Conditional rules, such as those for printing, are skipped. */
export function applySheets(body: HTMLElement, sheets: string): void {
  const rules: { selector: string; style: string; rank: number }[] = [];
  let [depth, selectors] = [0, ""];
  for (const [, text = "", brace] of sheets.replace(/\/\*[^]*?(?:\*\/|$)|<!--|-->/g, "").matchAll(/([^{}]*)([{}]|$)/g)) {
    if (brace === "{" && depth++ === 0) selectors = text.slice(text.lastIndexOf(";") + 1).trim();
    if (brace !== "}" || depth === 0 || --depth > 0 || selectors.startsWith("@")) continue;
    for (const selector of selectors.split(",")) {
      rules.push({ selector, style: text, rank: 100 * selector.split("#").length + selector.split(/[.[]/).length });
    }
  }
  // The most specific rule is inserted first, so that it ends up just before the element's own style.
  for (const { selector, style } of rules
    .slice(0, RULES_MAX)
    .sort((a, b) => a.rank - b.rank)
    .reverse()) {
    try {
      for (const element of body.querySelectorAll(selector))
        element.setAttribute("data-style", `${style};${element.getAttribute("data-style") ?? ""}`);
    } catch {
      // A browser ignores an invalid selector too.
    }
  }
}

/** Whether an element is invisible with all its descendants. */
function isHidden(element: Element): boolean {
  const has = (property: string, value: RegExp): boolean => value.test(styleOf(element, property) ?? "");
  const isClipped =
    has("overflow(?:-[xy])?", /hidden|clip/) && ["width", "height", "max-width", "max-height"].some((size) => has(size, TINY));
  const isPositioned = has("position", /absolute|fixed/);
  return (
    element.matches("[hidden], dialog:not([open]), details:not([open]) > :not(summary), annotation, annotation-xml") ||
    has("display", /^none/) ||
    has("mso-hide", /^(?:all|screen)/) ||
    has("content-visibility", /^hidden/) ||
    has("opacity", ZERO) ||
    has("transform", /scale[xy]?\(0[,)]|matrix\(0, 0, 0, 0,/) ||
    has("clip-path", /inset\((?:50|100)%/) ||
    has("text-indent", OFF_SCREEN) ||
    isClipped ||
    (isPositioned && (has("clip", /rect\((?:[01](?:px)?[, ]*){4}\)/) || ["left", "right", "top"].some((side) => has(side, OFF_SCREEN))))
  );
}

/** The inherited properties that hide text. A descendant can override them, as the layouts of emails do with `font-size: 0`. */
interface Inherited {
  visibility?: string | undefined;
  size?: string | undefined;
  color?: string | undefined;
  background?: string | undefined;
  /** A gradient is displayed through transparent letters. */
  isPainted?: boolean;
}

function inheritedBy(element: Element, outer: Inherited): Inherited {
  const own = (property: string, isIgnored = /^(?:inherit|unset)$/): string | undefined => {
    const value = styleOf(element, property);
    return value === undefined || isIgnored.test(value) ? undefined : value;
  };
  // The color of a picture or a gradient is unknown.
  const hasImage = element.hasAttribute("background") || /url\(|gradient\(/.test(own("background(?:-image)?") ?? "");
  const fill = own("background(?:-color)?", TRANSPARENT) ?? element.getAttribute("bgcolor")?.toLowerCase();
  return {
    visibility: own("visibility") ?? outer.visibility,
    size: own("font-size") ?? outer.size,
    color: own("color") ?? outer.color,
    background: hasImage ? undefined : (fill ?? outer.background),
    isPainted: outer.isPainted || /text/.test(own("background|(?:-webkit-)?background-clip") ?? ""),
  };
}

function hidesText({ visibility = "", size = "", color, background, isPainted }: Inherited): boolean {
  const isBlended = color !== undefined && !isPainted && (TRANSPARENT.test(color) || color === background);
  return /hidden|collapse/.test(visibility) || TINY.test(size) || isBlended;
}

/** Returns whether it removed any text. */
export function removeHidden(element: Element, outer: Inherited = {}): boolean {
  const inherited = inheritedBy(element, outer);
  const isTextHidden = hidesText(inherited) || element.matches("details:not([open])");
  let hasRemoved = false;
  for (const child of [...element.childNodes]) {
    if (child instanceof Element ? isHidden(child) : child instanceof Text && isTextHidden && child.data.trim() !== "") {
      hasRemoved ||= child.textContent?.trim() !== "";
      child.remove();
    } else if (child instanceof Element && removeHidden(child, inherited)) hasRemoved = true;
  }
  return hasRemoved;
}
