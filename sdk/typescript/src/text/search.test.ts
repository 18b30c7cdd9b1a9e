import { expect, test } from "vitest";
import { fit } from "./search.js";

test("names are found without their accents, those that begin so first", () => {
  expect(fit("Bartholomew Nguyễn", "nguyen")).toBe(2);
  expect(fit("Bartholomew Nguyễn", " Barth")).toBe(2);
  expect(fit("Bartholomew Nguyễn", "gu")).toBe(1);
  expect(fit("Bartholomew Nguyễn", "bn")).toBe(0);
  expect(fit("Bartholomew Nguyễn", "")).toBe(2);
  expect(fit("נועה כהן", "כה")).toBe(2);
});

test("names are found in any spelling", () => {
  const cases = [["Işık", "isik"], ["Straße", "strasse"], ["Łukasz", "luk"], ["کریمـی ۱", "كريمي 1"], ["山田 太郎", "山田太郎"], ["山田太郎", "山田 太郎"]] as const;
  expect(cases.filter(([name, wanted]) => fit(name, wanted) === 0)).toEqual([]);
  expect(fit("Ann Adams", "anna")).toBe(0);
});
