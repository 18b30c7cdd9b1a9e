import { expect, test } from "vitest";
import { assetAt, kindOf } from "./files";

const kind = (type: string, voice = false): string => kindOf({ type, voice });

test("only types that no browser runs are shown", () => {
  expect(["image/jpeg", "IMAGE/PNG", "image/webp; a=b"].map((type) => kind(type))).toEqual(["photo", "photo", "photo"]);
  expect(["video/mp4", "video/quicktime", "audio/mpeg"].map((type) => kind(type))).toEqual(["video", "video", "sound"]);
  expect([kind("audio/webm;codecs=opus", true), kind("text/html", true)]).toEqual(["voice", "file"]);
  const others = [
    "image/svg+xml",
    "text/html",
    "application/xhtml+xml",
    "application/pdf",
    "image/jpeg,text/html",
    "ximage/jpeg",
    "image/jpegx",
    "video/x\nimage/png",
    "",
    "constructor",
  ];
  expect(others.map((type) => kind(type))).toEqual(others.map(() => "file"));
});

test("a picture is asked of this server alone, and nothing else is asked for in its place", () => {
  const at = (picture: string | null): string | null => assetAt(picture, "https://chat.example");
  expect([at("/v1/assets/asset-01ABC"), at("https://chat.example/v1/assets/asset-01ABC")]).toEqual(["asset-01ABC", "asset-01ABC"]);
  const others = [
    "https://evil.example/v1/assets/asset-01ABC",
    "//evil.example/v1/assets/asset-01ABC",
    "https://chat.example.org/v1/assets/asset-01ABC",
    "/v1/assets/asset-1/../../users/me",
    "/v1/assets/asset-1?x",
    "/v1/users/me",
    "",
    null,
  ];
  expect(others.map(at)).toEqual(others.map(() => null));
});
