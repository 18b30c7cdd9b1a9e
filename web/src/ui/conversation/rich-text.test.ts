// The requests that displaying a message's text makes.

import { isValidElement, type ComponentChildren } from "preact";
import { expect, test, vi } from "vitest";
import { RichText } from "./rich-text";

const call = vi.hoisted(() => vi.fn(() => Promise.resolve(null)));
vi.mock("../../state/store", () => ({ call, people: { value: new Map() } }));
vi.mock("../../i18n", () => ({}));
vi.mock("../shared/icons", () => ({}));
vi.mock("./extras", () => ({}));
vi.mock("preact/hooks", () => ({ useEffect: (run: () => void) => run(), useMemo: (get: () => unknown) => get(), useState: (value: unknown) => [value] }));

/** Runs every component of a tree, and its effects, without a document. */
function run(node: ComponentChildren): void {
  if (Array.isArray(node)) return (node as ComponentChildren[]).forEach(run);
  if (!isValidElement(node)) return;
  const { type, props } = node;
  run(typeof type === "function" ? (type as (props: object) => ComponentChildren)(props) : props.children);
}

test("the profile of an unknown mentioned user is requested only if the server can read the text", () => {
  run(RichText({ text: "@[Cy](cy)" }));
  run(RichText({ text: "@[Cy](cy)", isReadable: false }));
  expect(call).not.toHaveBeenCalled();
  run(RichText({ text: "@[Cy](cy)", isReadable: true }));
  expect(call.mock.calls).toEqual([["wantPeople", { users: ["cy"] }]]);
});
