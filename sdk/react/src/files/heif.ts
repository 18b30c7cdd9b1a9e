// Pictures in HEIF and AVIF (ISO/IEC 23008-12) without their metadata: the place, the time, the camera. Pure.
//
// Such a file is a row of boxes, as a film is. Its box `meta` lists items: `iinf` says what each is, and `iloc` where its bytes lie.
// Metadata is written over with zeros where it lies: nothing moves, so that all places that the file names stay right.
//
// Invariant: a file of which it is not known where its pictures lie is left alone.

import { boxAt, clearNotes, type Box } from "./movie.js";

/** Bytes of one of the boxes that say where things are. */
const INDEX_MAX = 32 * 1024 * 1024;
/** Bytes of all metadata. */
const CLEARED_MAX = 64 * 1024 * 1024;

/** What such files call themselves. Raw photos of cameras are rows of boxes, too, with pictures in other places. */
const BRANDS = new Set(["heic", "heix", "heim", "heis", "hevc", "hevx", "hevm", "hevs", "mif1", "msf1", "avif", "avis"]);
/** Boxes beside `meta` that have pictures in ways of their own. */
const OTHER_PICTURES = new Set(["mini", "imda", "moof"]);
/** Boxes of `meta` without which there is no picture. */
const NEEDED = new Set(["hdlr", "pitm", "iinf", "iloc", "iref", "iprp", "idat", "ipro", "grpl", "dinf"]);
const FREE = new TextEncoder().encode("free");
const FREE_TO_END = new TextEncoder().encode("\0\0\0\0free");
/** Exif that says nothing, behind how far its beginning is away. A picture's orientation is not in it. */
const NO_EXIF = new TextEncoder().encode("\0\0\0\0MM\0*\0\0\0\x08\0\0\0\0\0\0");

const XMP = "application/rdf+xml";

interface Range {
  start: number;
  end: number;
}

/** What is to be zeros, but for its first bytes. */
interface Edit extends Range {
  first: Uint8Array;
}
const zeros = (start: number, end: number, first: Uint8Array = new Uint8Array()): Edit => ({ start, end, first });

/** Makes a box one that readers skip. */
function freed({ start, content, end }: Box, at = 0): Edit[] {
  return [zeros(at + start + 4, at + start + 8, FREE), zeros(at + content, at + end)];
}

function broken(): RangeError {
  return new RangeError("unexpected file format");
}

function boxesIn(view: DataView, from: number, end: number): Box[] {
  const boxes: Box[] = [];
  for (let at = from; end - at >= 8;) {
    const box = boxAt(view, at, end);
    if (box === null || box.end > end) throw broken();
    boxes.push(box);
    at = box.end;
  }
  return boxes;
}

/** Reads numbers of 0 to 8 bytes, one after the other. */
function numbersOf(view: DataView, { content, end }: Box): (size: number) => number {
  let at = content;
  return (size) => {
    const from = at;
    at += size;
    if (at > end) throw broken();
    if (size === 0) return 0;
    if (size === 1) return view.getUint8(from);
    if (size === 2) return view.getUint16(from);
    if (size === 4) return view.getUint32(from);
    if (size === 8) return Number(view.getBigUint64(from));
    throw broken();
  };
}

function lettersAt(view: DataView, at: number): string {
  return String.fromCharCode(...new Uint8Array(view.buffer, at, 4));
}

/** The items that are metadata, with what takes the place of each. */
function metadataIn(view: DataView, list: Box): Map<number, Uint8Array> {
  const found = new Map<number, Uint8Array>();
  const first = list.content + (view.getUint8(list.content) === 0 ? 6 : 8);
  for (const entry of boxesIn(view, first, list.end).filter(({ name }) => name === "infe")) {
    const next = numbersOf(view, entry);
    const version = next(4) >>> 24;
    const item = next(version === 3 ? 4 : 2);
    next(2);
    const kind = version < 2 ? "mime" : String.fromCharCode(next(1), next(1), next(1), next(1));
    if (kind === "Exif") found.set(item, NO_EXIF);
    else if (kind === "uri ") found.set(item, new Uint8Array());
    if (kind !== "mime") continue;
    const strings = entry.content + (version < 2 ? 8 : version === 2 ? 12 : 14);
    const [, type = ""] = new TextDecoder().decode(new Uint8Array(view.buffer, strings, entry.end - strings)).split("\0");
    if (type === XMP) found.set(item, new Uint8Array());
    // A coded picture may have such a type, too. What else it may be, and what it says, nobody knows.
    else if (!type.startsWith("image/")) throw broken();
  }
  return found;
}

interface Extent extends Range {
  /** What takes its place; undefined where it stays. */
  first: Uint8Array | undefined;
  /** Its place is counted from where `idat` has its content, and not from where the file begins. */
  isInside: boolean;
}

/** Where all items lie. */
function extentsOf(view: DataView, locations: Box, metadata: ReadonlyMap<number, Uint8Array>): Extent[] {
  const found: Extent[] = [];
  const next = numbersOf(view, locations);
  const version = next(4) >>> 24;
  const [sizes, more] = [next(1), next(1)];
  const [offsetSize, lengthSize, baseSize, indexSize] = [sizes >> 4, sizes & 15, more >> 4, version === 0 ? 0 : more & 15];
  const idSize = version < 2 ? 2 : 4;
  for (let left = next(idSize); left > 0; left--) {
    const first = metadata.get(next(idSize));
    const way = version === 0 ? 0 : next(2) & 15;
    const elsewhere = next(2);
    const base = next(baseSize);
    const count = next(2);
    // One that is made of others, is the whole file, or lies in another file or box.
    if (count > 0 && (way > 1 || lengthSize === 0 || elsewhere !== 0)) throw broken();
    for (let extent = 0; extent < count; extent++) {
      next(indexSize);
      const start = base + next(offsetSize);
      found.push({ start, end: start + next(lengthSize), first, isInside: way === 1 });
    }
  }
  return found;
}

const isWithin = ({ start, end }: Range, places: readonly Range[]): boolean =>
  start < end && places.some((place) => place.start <= start && end <= place.end);

/** What to clear of a picture's box `meta`, which begins `at` some place of the file. */
function editsOf(view: DataView, meta: Box, at: number, media: readonly Range[]): Edit[] {
  const boxes = boxesIn(view, meta.content + 4, meta.end);
  const child = (name: string): Box | undefined => boxes.find((box) => box.name === name);
  const handler = child("hdlr");
  const [list, locations, own] = [child("iinf"), child("iloc"), child("idat")];
  const isPicture = handler !== undefined && lettersAt(view, handler.content + 8) === "pict";
  if (!isPicture || list === undefined || locations === undefined) throw broken();
  const edits = boxes.filter(({ name }) => !NEEDED.has(name)).flatMap((box) => freed(box, at));
  const inside = own === undefined ? [] : [{ start: at + own.content, end: at + own.end }];
  const extents = extentsOf(view, locations, metadataIn(view, list)).map((extent) => {
    const from = extent.isInside ? (inside[0]?.start ?? 0) : 0;
    return { ...extent, start: from + extent.start, end: from + extent.end };
  });
  // Where the last one ended that stays, and the last one that goes.
  let [kept, gone] = [0, 0];
  for (const { first, isInside, start, end } of extents.sort((a, b) => a.start - b.start)) {
    // Nothing else is cleared because some index says so, and no picture because it lies elsewhere or among metadata.
    if (!isWithin({ start, end }, isInside ? inside : media) || start < (first === undefined ? gone : kept)) throw broken();
    if (first === undefined) {
      kept = Math.max(kept, end);
      continue;
    }
    gone = Math.max(gone, end);
    edits.push(zeros(start, end, end - start < first.length ? undefined : first));
  }
  return edits;
}

/** The file with its edits, of which some may overlap. */
function edited(picture: Blob, edits: readonly Edit[]): Blob {
  const parts: BlobPart[] = [];
  const sorted = edits.filter(({ start, end }) => start < end).sort((a, b) => a.start - b.start);
  let kept = 0;
  let cleared = 0;
  for (let at = 0; at < sorted.length;) {
    const { start } = sorted[at] as Edit;
    const together: Edit[] = [];
    let end = start;
    for (let next = sorted[at]; next !== undefined && (next.start < end || together.length === 0); next = sorted[++at]) {
      together.push(next);
      end = Math.max(end, next.end);
    }
    cleared += end - start;
    if (cleared > CLEARED_MAX) throw broken();
    const bytes = new Uint8Array(end - start);
    for (const edit of together) bytes.set(edit.first, edit.start - start);
    parts.push(picture.slice(kept, start), bytes);
    kept = end;
  }
  return new Blob([...parts, picture.slice(kept)], { type: picture.type });
}

async function cleared(picture: Blob): Promise<Blob> {
  const { size } = picture;
  const edits: Edit[] = [];
  const media: Range[] = [];
  const indexes: { at: number; bytes: Uint8Array<ArrayBuffer> }[] = [];
  for (let at = 0; at < size;) {
    const box = size - at < 8 ? null : boxAt(new DataView(await picture.slice(at, at + 16).arrayBuffer()), 0, size - at);
    const isBox = box !== null && at + box.end <= size;
    if (at === 0 && (!isBox || box.name !== "ftyp" || !BRANDS.has(await picture.slice(box.content, box.content + 4).text())))
      throw broken();
    if (!isBox) {
      // Cameras append what is no box.
      if (indexes.length === 0) throw broken();
      edits.push(zeros(at, size, size - at < 8 ? undefined : FREE_TO_END));
      break;
    }
    if (OTHER_PICTURES.has(box.name)) throw broken();
    if (box.name === "mdat") media.push({ start: at + box.content, end: at + box.end });
    else if (box.name === "meta" || box.name === "moov") {
      if (box.end > INDEX_MAX) throw broken();
      indexes.push({ at, bytes: new Uint8Array(await picture.slice(at, at + box.end).arrayBuffer()) });
    } else if (box.name !== "ftyp") edits.push(...freed(box, at));
    at += box.end;
  }
  if (indexes.length === 0) throw broken();
  for (const { at, bytes } of indexes) {
    const view = new DataView(bytes.buffer);
    const box = boxAt(view, 0, bytes.length);
    if (box === null) throw broken();
    if (box.name === "meta") edits.push(...editsOf(view, box, at, media));
    else {
      // Pictures that move have an index as films do. What a camera adds to it in a form of its own may be anything.
      if (boxesIn(view, box.content, box.end).some(({ name }) => name === "uuid")) throw broken();
      clearNotes(bytes);
      edits.push(zeros(at, at + bytes.length, bytes));
    }
  }
  return edited(picture, edits);
}

/** The picture without its metadata; null if it has another form. */
export async function withoutMetadata(picture: Blob): Promise<Blob | null> {
  try {
    return await cleared(picture);
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}
