import { expect, test } from "vitest";
import { serversOf } from "./servers";

test("a page speaks with its own node first, and then with those after it", () => {
  expect(serversOf("http://b", "http://a http://b http://c")).toEqual(["http://b", "http://c", "http://a"]);
});

test("a page speaks with one address where it was told of no others, or of those of other pages", () => {
  expect(serversOf("https://chat.example", "")).toEqual(["https://chat.example"]);
  expect(serversOf("https://chat.example", "https://a.example https://b.example")).toEqual(["https://chat.example"]);
});
