import { expect, test } from "vitest";
import { identityOf } from "./api-key.js";

function field(number: number, text: string): number[] {
  const bytes = [...Buffer.from(text)];
  return [number * 8 + 2, ...(bytes.length < 128 ? [bytes.length] : [128 + (bytes.length % 128), bytes.length >> 7]), ...bytes];
}

const keyOf = (bytes: number[]): string => `mk_${Buffer.from(bytes).toString("base64url")}`;

test("a key names a user id of any length, and no truncated key names one", () => {
  for (let length = 1; length <= 300; length += 1) {
    const owner = [...field(1, "u".repeat(length)), ...field(2, "key-1")];
    expect(identityOf(keyOf([...owner, ...field(3, "ÿ?>~")]))).toEqual({ userId: "u".repeat(length), deviceId: "key-1" });
    expect(() => identityOf(keyOf(owner.slice(0, (length * 7) % owner.length)))).toThrow("Invalid token");
  }
  expect(() => identityOf("mk_!")).toThrow("Invalid token");
});
