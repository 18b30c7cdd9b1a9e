import { expect, test } from "vitest";
import heic from "../../../../web/tests/files/place.heic?inline";
import { withoutMetadata } from "./heif";
import { columns, single } from "./layout";
import { levelOf, levelsOf } from "./levels";
import { withoutTags } from "./matroska";
import { clearNotes, withoutNotes } from "./movie";
import { hasNotes, isMoving, renamed, shortened } from "./prepare";
import { typeBy } from "./type";
import { bounded, WHOLE, zoomed } from "./zoom";

test("pictures fill their rows", () => {
  for (let count = 1; count <= 16; count++) {
    const spans = columns(count);
    expect(spans).toHaveLength(count);
    // Each row of six is full before the next one begins.
    let row = 0;
    for (const span of spans) {
      row += span;
      expect(row).toBeLessThanOrEqual(6);
      if (row === 6) row = 0;
    }
    expect(row).toBe(0);
  }
});

test("a single picture keeps its form, within bounds", () => {
  expect(single({ width: 1600, height: 1200 })).toEqual({ rem: 20, ratio: 4 / 3 });
  expect(single({ width: 900, height: 1800 })).toEqual({ rem: 11, ratio: 0.5 });
  expect(single({ width: 10_000, height: 10 }).ratio).toBe(2.5);
  expect(single({ width: 32, height: 32 }).rem).toBe(8);
  // Words below it have room.
  expect(single({ width: 500, height: 1600 }, true)).toEqual({ rem: 14, ratio: 14 / 22 });
  for (const size of [
    { width: null, height: 5 },
    { width: 0, height: 0 },
    { width: -4, height: 3 },
    { width: NaN, height: 3 },
  ])
    expect(single(size)).toEqual({ rem: 20, ratio: 4 / 3 });
});

test("names keep their ending", () => {
  expect(shortened("été.txt")).toBe("été.txt");
  const long = shortened(`${"写".repeat(200)}.tar.gz`);
  expect(new TextEncoder().encode(long).length).toBeLessThanOrEqual(255);
  expect(long).toMatch(/^写{80,}\.gz$/u);
  expect(["a.png", "a.JPEG", "a.b", "a", "Foto vom 3.10. am See.heic"].map((name) => renamed(name, "image/jpeg"))).toEqual([
    "a.jpg",
    "a.JPEG",
    "a.jpg",
    "a.jpg",
    "Foto vom 3.10. am See.jpg",
  ]);
  expect(renamed("a.pdf", "application/pdf")).toBe("a.pdf");
});

test("moving pictures are told from still ones", () => {
  const head = (text: string, flags = 0): Uint8Array =>
    Uint8Array.from([...text].map((letter) => letter.charCodeAt(0)).concat([0, 0, 0, 0, flags]));
  expect(isMoving(head("GIF89a"))).toBe(true);
  expect(isMoving(head("RIFF....WEBPVP8X", 2))).toBe(true);
  expect(isMoving(head("RIFF....WEBPVP8X", 16))).toBe(false);
  expect(isMoving(head("\xff\xd8\xff\xe0"))).toBe(false);
  expect(isMoving(new Uint8Array())).toBe(false);
  // With Exif, with XMP, with neither.
  expect([10, 6, 2].map((flags) => hasNotes(head("RIFF....WEBPVP8X", flags)))).toEqual([true, true, false]);
  expect(hasNotes(head("GIF89a"))).toBe(false);
});

test("the type of a file is told by its bytes, then by the system, then by its ending", () => {
  const told = (start: string, name = "a", type = ""): string =>
    typeBy(
      Uint8Array.from(start, (letter) => letter.charCodeAt(0)),
      { name, type },
    );
  expect(told("\xff\xd8\xff\xe1")).toBe("image/jpeg");
  expect(told("\xff\xd8\xff\xe1", "a.heic", "image/heic")).toBe("image/jpeg");
  expect(told("\0\0\0\x18ftypheic", "a.jpg", "image/jpeg")).toBe("image/heic");
  expect(told("\0\0\0\x14ftypqt  ", "IMG_1.MOV")).toBe("video/quicktime");
  expect(told("\0\0\0\x14ftypisom", "a.m4a", "audio/mp4")).toBe("audio/mp4");
  expect(told("RIFF\x10\0\0\0WEBPVP8X")).toBe("image/webp");
  expect(told("\x1a\x45\xdf\xa3")).toBe("video/webm");
  expect(told("II*\0", "a.dng", "image/x-adobe-dng")).toBe("image/x-adobe-dng");
  // One of before there was `ftyp`.
  expect(told("\0\0\0\x08wide", "IMG_1.MOV")).toBe("video/quicktime");
  for (const text of ["", "no photo at all", "The ftyp box", "The big WAVE"])
    expect([told(text), told(text, "a.txt", "text/plain")]).toEqual(["application/octet-stream", "text/plain"]);
});

function box(name: string, ...content: (Uint8Array | string)[]): Uint8Array<ArrayBuffer> {
  const bytes = content.flatMap((part) => [...(typeof part === "string" ? new TextEncoder().encode(part) : part)]);
  const result = new Uint8Array(8 + bytes.length);
  new DataView(result.buffer).setUint32(0, result.length);
  result.set(new TextEncoder().encode(name), 4);
  result.set(bytes, 8);
  return result;
}

test("a film loses the place where it was made, and nothing moves", async () => {
  const place = "+52.5200+013.4050/";
  const track = box("trak", box("tkhd", "track"), box("udta", place));
  const film = new Blob([
    box("ftyp", "isom"),
    box("mdat", "pictures"),
    box("moov", box("mvhd", "head"), track, box("udta", box("\xa9xyz", place)), box("meta", place), box("free", place)),
    box("uuid", place),
  ]);
  const sent = await withoutNotes(film);
  const text = await sent.text();
  expect(sent.size).toBe(film.size);
  expect(text).not.toContain("52.52");
  for (const kept of ["isom", "pictures", "head", "track", "mvhd"]) expect(text).toContain(kept);
  expect(text.indexOf("pictures")).toBe((await film.text()).indexOf("pictures"));
  // Another form stays as it is.
  const other = new Blob([Uint8Array.from([0x1a, 0x45, 0xdf, 0xa3, 1, 2, 3, 4, 5, 6, 7, 8, 9])]);
  expect(await withoutNotes(other)).toBe(other);
});

test("no film is too broken", async () => {
  let seed = 1;
  const random = (below: number): number => (seed = (seed * 48_271) % 2_147_483_647) % below;
  const names = ["moov", "trak", "udta", "meta", "mdat", "\0\0\0\0"];
  for (let round = 0; round < 2000; round++) {
    const bytes = new Uint8Array(random(80));
    for (let at = 0; at + 8 <= bytes.length; at += 4 * (1 + random(4))) {
      new DataView(bytes.buffer).setUint32(at, random(30));
      bytes.set(new TextEncoder().encode(names[random(names.length)]), at + 4);
    }
    const { length } = bytes;
    expect((await withoutNotes(new Blob([bytes]))).size).toBe(length);
    clearNotes(bytes);
  }
});

/** An element of Matroska; without its length, as one that was written while it was recorded, if that is wanted. */
function element(id: string, content: (Uint8Array | string)[], isOpen = false): Uint8Array<ArrayBuffer> {
  const bytes = content.flatMap((part) => [...(typeof part === "string" ? new TextEncoder().encode(part) : part)]);
  const length = isOpen
    ? [1, 255, 255, 255, 255, 255, 255, 255]
    : bytes.length < 127
      ? [0x80 | bytes.length]
      : [0x40 | (bytes.length >> 8), bytes.length & 255];
  return Uint8Array.from([...(id.match(/../g) ?? []).map((byte) => parseInt(byte, 16)), ...length, ...bytes]);
}

/** A film whose title, track and tags name a place. */
function webm(isOpen: boolean): Blob {
  const place = "52.5200 N 13.4050 E";
  const info = element("1549a966", [element("7ba9", [place]), element("4d80", ["muxer"])]);
  const tracks = element("1654ae6b", [element("ae", [element("536e", [place]), element("86", ["V_VP8"])])]);
  const cluster = element("1f43b675", [element("e7", ["0"]), element("a3", ["pictures ".repeat(1000)])], isOpen);
  return new Blob([
    element("1a45dfa3", ["webm"]),
    element("18538067", [info, tracks, cluster, element("1254c367", [place.repeat(20)]), element("1c53bb6b", ["cues"])], isOpen),
  ]);
}

test("a film in WebM loses its titles and tags, and nothing moves", async () => {
  for (const film of [webm(false), webm(true)]) {
    const sent = await withoutTags(film);
    const [before, after] = [await film.text(), await sent.text()];
    expect(before.split("52.52")).toHaveLength(23);
    expect(after).not.toContain("52.52");
    expect(sent.size).toBe(film.size);
    for (const kept of ["webm", "muxer", "V_VP8", "pictures", "cues"]) expect(after.indexOf(kept), kept).toBeGreaterThan(0);
    // What is there instead is understood, and has nothing more to take out.
    const again = await withoutTags(sent);
    expect(again).not.toBe(sent);
    expect(await again.text()).toBe(after);
  }
});

test("a film in WebM goes whole or clean, however broken it is", async () => {
  const whole = new Uint8Array(await webm(true).arrayBuffer());
  for (const end of [3, 20, 100, whole.length - 1]) {
    const cut = new Blob([whole.slice(0, end)]);
    expect(await withoutTags(cut), String(end)).toBe(cut);
  }
  let seed = 3;
  const random = (below: number): number => (seed = (seed * 48_271) % 2_147_483_647) % below;
  for (let round = 0; round < 1500; round++) {
    const bytes = whole.slice();
    for (let count = random(4); count >= 0; count--) bytes[random(150)] = random(256);
    expect((await withoutTags(new Blob([bytes]))).size).toBe(bytes.length);
  }
});

/** As libheif writes it, with Exif and XMP that name a place. */
const photo = async (): Promise<Uint8Array<ArrayBuffer>> => new Uint8Array(await (await fetch(heic)).arrayBuffer());

test("a photo in HEIF loses its metadata, and the picture stays where it is", async () => {
  const bytes = await photo();
  const before = await new Blob([bytes]).text();
  expect(before.split("52.5200 N")).toHaveLength(3);
  const sent = (await withoutMetadata(new Blob([bytes]))) as Blob;
  expect(await sent.text()).not.toContain("52.52");
  const after = new Uint8Array(await sent.arrayBuffer());
  expect(after.length).toBe(bytes.length);
  // Exif and XMP follow the coded picture, which is there from 0x22c on.
  expect(after.slice(0, 0x244)).toEqual(bytes.slice(0, 0x244));
  // Once is enough.
  expect(new Uint8Array(await ((await withoutMetadata(sent)) as Blob).arrayBuffer())).toEqual(after);
});

const place = "52.5200 N 13.4050 E, as told by a camera";
const u16 = (value: number): Uint8Array => Uint8Array.of(value >> 8, value & 255);
const entry = (item: number, kind: string, type = ""): Uint8Array =>
  box("infe", Uint8Array.of(2, 0, 0, 0), u16(item), u16(0), kind, `\0${type}`);
/** Where the media begin in what `heif` makes. */
const media = 20;
const length = place.length;

/** A photo with its picture and a place in `mdat`, and a place in `idat`. `items` say where each lies, and in which other file. */
function heif(
  items: [item: number, way: number, from: number, length: number, elsewhere?: number][],
  { brand = "heic", handler = "pict", second = entry(2, "Exif"), rest = [] as (Uint8Array<ArrayBuffer> | string)[] } = {},
): Blob {
  const locations = items.flatMap(([item, way, from, length, elsewhere = 0]) => [item, way, elsewhere, 1, 0, from, 0, length].map(u16));
  const meta = box(
    "meta",
    Uint8Array.of(0, 0, 0, 0),
    box("hdlr", `\0\0\0\0\0\0\0\0${handler}`),
    box("iloc", Uint8Array.of(1, 0, 0, 0, 0x44, 0), u16(items.length), ...locations),
    box("iinf", Uint8Array.of(0, 0, 0, 0), u16(2), entry(1, "hvc1"), second),
    box("idat", "kept", place),
    box("uuid", place),
  );
  return new Blob([box("ftyp", brand), box("mdat", "picture", place), meta, ...rest]);
}

test("metadata goes wherever a picture in HEIF has it, and nothing else does", async () => {
  // In the media, and among what the index has.
  const inMedia = await withoutMetadata(
    heif(
      [
        [1, 0, media, 7],
        [2, 0, media + 7, length],
      ],
      { rest: [box("uuid", place), `camera ${place}`] },
    ),
  );
  expect((await inMedia?.text())?.split("52.52")).toHaveLength(2);
  const inIndex = await withoutMetadata(
    heif([
      [1, 0, media, 7],
      [2, 1, 4, length],
    ]),
  );
  expect((await inIndex?.text())?.split("52.52")).toHaveLength(2);
  for (const sent of [inMedia, inIndex]) expect(await sent?.text()).toMatch(/picture.*kept/su);
  // An index that would have the head cleared, more than there is, or what is made of other items.
  for (const wrong of [
    [0, 0, 4],
    [0, media, 9999],
    [2, media, 4],
  ] as const)
    expect(await withoutMetadata(heif([[2, ...wrong]]))).toBeNull();
  expect(await withoutMetadata(new Blob(["\xff\xd8\xff\xe0 no such form"]))).toBeNull();
});

test("a coded picture stays whatever it is called, and what may be anything is not cleared", async () => {
  const sentWith = async (type: string): Promise<string | undefined> =>
    (
      await withoutMetadata(
        heif(
          [
            [1, 0, media, 7],
            [2, 0, media + 7, length],
          ],
          { second: entry(2, "mime", `${type}\0`) },
        ),
      )
    )?.text();
  expect((await sentWith("image/jpeg"))?.slice(media, media + 7 + length)).toBe(`picture${place}`);
  expect((await sentWith("application/rdf+xml"))?.slice(media, media + 7 + length)).toBe(`picture${"\0".repeat(length)}`);
  expect(await sentWith("text/plain")).toBeUndefined();
});

test("a photo is left alone where its pictures may lie in other places", async () => {
  const items: Parameters<typeof heif>[0] = [
    [1, 0, media, 7],
    [2, 0, media + 7, length],
  ];
  const film = (...more: Uint8Array[]): Uint8Array<ArrayBuffer> => box("moov", box("mvhd", "head"), ...more);
  for (const good of [heif(items), heif(items, { brand: "avif", rest: [film()] })]) expect(await withoutMetadata(good)).not.toBeNull();
  const raw = new Blob([box("ftyp", "crx "), film(box("uuid", place)), box("uuid", "preview"), box("mdat", "picture")]);
  const small = new Blob([box("ftyp", "avif"), box("mini", "picture")]);
  const others = ["mini", "imda", "moof"].map((name) => heif(items, { rest: [box(name, "picture")] }));
  const forms = [
    heif(items, { brand: "crx " }),
    heif(items, { handler: "mdir" }),
    heif(items, { rest: [film(box("uuid", place))] }),
    new Blob([box("ftyp", "heic"), box("mdat", "picture")]),
  ];
  // In another file, in no media, made of other items, all of the file, or among what is cleared.
  const places = (
    [
      [0, media, 7, 1],
      [0, 4, 7],
      [1, 400, 7],
      [2, 0, 7],
      [0, media, 0],
      [0, media + 5, 7],
    ] as const
  ).map((at) =>
    heif([
      [1, ...at],
      [2, 0, media + 7, length],
    ]),
  );
  for (const [index, photo] of [raw, small, ...others, ...forms, ...places].entries())
    expect(await withoutMetadata(photo), String(index)).toBeNull();
});

test("no photo in HEIF is too broken", async () => {
  const whole = await photo();
  let seed = 7;
  const random = (below: number): number => (seed = (seed * 48_271) % 2_147_483_647) % below;
  for (let round = 0; round < 1500; round++) {
    const bytes = whole.slice(0, random(4) === 0 ? random(whole.length) : whole.length);
    for (let count = random(6); count > 0; count--) bytes[random(600) % Math.max(1, bytes.length)] = random(256);
    const sent = await withoutMetadata(new Blob([bytes]));
    expect(sent?.size ?? bytes.length).toBe(bytes.length);
  }
});

test("a waveform has the loudest of each part, and no holes", () => {
  expect(levelOf(new Float32Array(100))).toBe(0);
  expect(levelOf(new Float32Array(100).fill(1))).toBe(255);
  expect(levelOf(new Float32Array(100).fill(0.05))).toBeGreaterThan(levelOf(new Float32Array(100).fill(0.01)));
  const levels = [
    { at: 0, level: 5 },
    { at: 10, level: 9 },
    { at: 30, level: 3 },
    { at: 100, level: 7 },
  ];
  expect(levelsOf(levels, 100, 4)).toEqual([9, 3, 3, 7]);
  expect(levelsOf([], 0, 3)).toEqual([0, 0, 0]);
});

test("zooming keeps what is under the pointer, and the picture on the screen", () => {
  const at = { x: 100, y: -40 };
  const near = zoomed(WHOLE, 3, at);
  // The point of the picture that was there still is.
  expect([(at.x - near.x) / near.scale, (at.y - near.y) / near.scale]).toEqual([100, -40]);
  expect(zoomed(near, 0.1, at)).toEqual(WHOLE);
  expect(zoomed(near, 1000, at).scale).toBe(8);
  const picture = { width: 400, height: 200 };
  expect(bounded({ x: 900, y: 900, scale: 2 }, picture, { width: 600, height: 600 })).toEqual({ x: 100, y: 0, scale: 2 });
});
