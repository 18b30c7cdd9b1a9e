// @vitest-environment happy-dom

import { flushSync } from "react-dom";
import { createRoot } from "react-dom/client";
import { expect, onTestFinished, test, vi } from "vitest";
import { VirtualList } from "./virtual.js";

const ROW = 100;

/** Renders ten rows in a simulated layout. The test dispatches the scroll events, which a browser delays until the next frame. */
function render() {
  const size = { clientWidth: 360, clientHeight: 500, scrollHeight: 0 };
  const page = document.createElement("div");
  const root = createRoot(page);
  onTestFinished(() => root.unmount());
  let rows: { key: string }[] = [];
  const append = (count: number): void => {
    rows = Array.from({ length: rows.length + count }, (_, index) => ({ key: String(index) }));
    size.scrollHeight += count * ROW;
    flushSync(() => root.render(<VirtualList rows={rows} estimate={() => ROW} render={() => null} handle={{ current: null }} label="" />));
  };
  append(0);
  const scroller = page.firstElementChild as HTMLElement;
  for (const name of ["clientWidth", "clientHeight", "scrollHeight"] as const) {
    vi.spyOn(scroller, name, "get").mockImplementation(() => size[name]);
  }
  const end = (): number => size.scrollHeight - size.clientHeight;
  let top = 0;
  Object.defineProperty(scroller, "scrollTop", { get: () => top, set: (value: number) => (top = Math.min(value, end())) });
  append(10);
  return { size, scroller, append, end, dispatchScroll: () => flushSync(() => scroller.dispatchEvent(new Event("scroll"))) };
}

test.each([
  ["a row grows", { scrollHeight: 1060 }],
  ["the viewport shrinks", { clientHeight: 440 }],
])("the list stays at its end if %s before its own scroll event arrives", (_, change) => {
  const { size, scroller, append, end, dispatchScroll } = render();
  expect(scroller.scrollTop).toBe(end());
  Object.assign(size, change);
  dispatchScroll();
  append(1);
  expect(scroller.scrollTop).toBe(end());
});

test("the list keeps the position that the user scrolled to while a row grew", () => {
  const { size, scroller, append, dispatchScroll } = render();
  scroller.scrollTop = 300;
  size.scrollHeight += 60;
  dispatchScroll();
  append(1);
  expect(scroller.scrollTop).toBe(300);
});
