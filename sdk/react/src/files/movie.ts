// Films as phones make them, without the notes beside the pictures: the place, the time, the device. Pure.
//
// Such a file is a row of boxes of a length, a name of four letters, and content, which may be boxes again. Notes are in `udta`, `meta` and
// `uuid`, and left over in boxes that are skipped.
// They become `free`, which players skip: nothing moves, so that all places that the file names stay right.

/** Boxes inside which there may be notes. */
const WITHIN = new Set(["moov", "trak", "mdia", "minf"]);
const NOTES = new Set(["udta", "meta", "uuid", "free", "skip"]);
/** Bytes of a film's index: that of ten hours has less. */
const INDEX_MAX = 64 * 1024 * 1024;

export interface Box {
  name: string;
  start: number;
  /** Where the content begins. */
  content: number;
  end: number;
}

/** The box that begins there, which may end beyond `end`; null if there is none. */
export function boxAt(bytes: DataView, start: number, end: number): Box | null {
  if (end - start < 8) return null;
  const name = String.fromCharCode(...new Uint8Array(bytes.buffer, bytes.byteOffset + start + 4, 4));
  const short = bytes.getUint32(start);
  if (short === 1 && end - start < 16) return null;
  const length = short === 0 ? end - start : short === 1 ? Number(bytes.getBigUint64(start + 8)) : short;
  const content = start + (short === 1 ? 16 : 8);
  return length < content - start ? null : { name, start, content, end: start + length };
}

/** Writes over the notes of an index, in place. */
export function clearNotes(index: Uint8Array<ArrayBuffer>): void {
  const view = new DataView(index.buffer, index.byteOffset, index.byteLength);
  const walk = (from: number, end: number): void => {
    for (let at = from; ;) {
      const box = boxAt(view, at, end);
      if (box === null || box.end > end) return;
      if (NOTES.has(box.name)) {
        index.set([0x66, 0x72, 0x65, 0x65], box.start + 4);
        index.fill(0, box.content, box.end);
      } else if (WITHIN.has(box.name)) {
        walk(box.content, box.end);
      }
      at = box.end;
    }
  };
  walk(0, index.length);
}

/** The film without its notes; as it is if it has another form, or more of them than can be. */
export async function withoutNotes(film: Blob): Promise<Blob> {
  const parts: Blob[] = [];
  let kept = 0;
  for (let at = 0; at < film.size;) {
    const head = new DataView(await film.slice(at, at + 16).arrayBuffer());
    const box = boxAt(head, 0, head.byteLength);
    if (box === null) break;
    // A length of nothing is all that is left.
    const end = head.getUint32(0) === 0 ? film.size : at + box.end;
    if (end > film.size) break;
    if (box.name === "moov" || NOTES.has(box.name)) {
      if (end - at > INDEX_MAX) return film;
      const index = new Uint8Array(await film.slice(at, end).arrayBuffer());
      clearNotes(index);
      parts.push(film.slice(kept, at), new Blob([index]));
      kept = end;
    }
    at = end;
  }
  return parts.length === 0 ? film : new Blob([...parts, film.slice(kept)], { type: film.type });
}
