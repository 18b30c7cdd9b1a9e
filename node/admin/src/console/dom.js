// Makes what is shown of elements and text alone: whatever a text says, it is never taken for markup.

const SVG = "http://www.w3.org/2000/svg";

const fill = (element, attributes, children) => {
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== null && value !== undefined && value !== false) element.setAttribute(name, value);
  }
  element.append(...children.flat(Infinity).filter((child) => child !== null && child !== undefined && child !== ""));
  return element;
};

/** An element of the page. */
export const html = (name, attributes, ...children) => fill(document.createElement(name), attributes, children);

/** An element of a picture. */
export const svg = (name, attributes, ...children) => fill(document.createElementNS(SVG, name), attributes, children);

const update = (old, next) => {
  if (old.nodeName !== next.nodeName) return old.replaceWith(next);
  if (old.nodeType === Node.TEXT_NODE) {
    if (old.data !== next.data) old.data = next.data;
    return;
  }
  for (const { name } of [...old.attributes]) if (!next.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of next.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  show(old, ...next.childNodes);
};

/** Has an element hold these. What is there already and stays the same is left alone, so that a text that somebody is copying
    stays selected, and a screen reader says what is new only. */
export const show = (parent, ...wanted) => {
  const there = [...parent.childNodes];
  wanted = wanted.flat(Infinity).map((child) => (child instanceof Node ? child : document.createTextNode(child)));
  wanted.forEach((child, at) => (there[at] ? update(there[at], child) : parent.append(child)));
  there.slice(wanted.length).forEach((child) => child.remove());
};
