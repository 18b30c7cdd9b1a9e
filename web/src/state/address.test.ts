import { expect, test } from "vitest";
import { format, parse, type Route } from "./address";

test("an address leads back to its page", () => {
  const pages: Route[] = [{ page: "list" }, { page: "thread", thread: "a/b@c %" }, { page: "thread", thread: "t-1", message: "17" }];
  for (const page of pages) expect(parse(format(page))).toEqual(page);
  expect(parse("#join=join_abc")).toEqual({ page: "invite", code: "join_abc" });
  expect(parse("#admin/keys")).toEqual({ page: "admin", section: "keys" });
  expect(parse("#invite=mi_abc%2Fdef")).toEqual({ page: "invite", code: "mi_abc/def" });
  expect(parse("#code=1234&for=ann%40example.org")).toEqual({ page: "code", code: "1234", login: "ann@example.org" });
  // What is no address of a page, or cut off, breaks nothing.
  for (const other of ["", "#", "#/t/", "#/elsewhere"]) expect(parse(other)).toEqual({ page: "list" });
  expect(parse("#/t/%E0%A4%A")).toEqual({ page: "thread", thread: "" });
});
