// Films in Matroska and WebM (RFC 9559) without the notes beside the pictures: titles, tags, attached files, the time. Pure.
//
// Such a file is a row of elements of an id, a length, and content, which may be elements again. What is a note becomes `Void`, which
// players skip: nothing moves, so that all places that the file names stay right.

const EBML = 0x1a45dfa3;
const SEGMENT = 0x18538067;
const CLUSTER = 0x1f43b675;
const VOID = 0xec;
/** Elements inside which there may be notes: what a film says of itself, its tracks, and each of these. */
const WITHIN = new Set([0x1549a966, 0x1654ae6b, 0xae]);
/** Tags, attached files, titles of the film and its tracks, its date and file name, and checksums, which would be wrong. */
const NOTES = new Set([0x1254c367, 0x1941a469, 0x7ba9, 0x536e, 0x4461, 0x7384, 0xbf]);
/** Bytes of an element's id and length. */
const HEAD_MAX = 12;
/** Bytes that are read at once. */
const READ = 64 * 1024;
/** Bytes of an element that is read whole. */
const NOTES_MAX = 64 * 1024 * 1024;

interface Element {
  id: number;
  /** Where the content begins. */
  content: number;
  /** Null where the file does not say it, as one that was written while it was recorded. */
  end: number | null;
}

/** Bytes of a number, as its first one tells; 9 if there is none. */
function widthAt(view: DataView, at: number): number {
  return at < view.byteLength ? Math.clz32(view.getUint8(at)) - 23 : 9;
}

function elementAt(view: DataView, start: number): Element | null {
  const length = start + widthAt(view, start);
  const width = widthAt(view, length);
  const content = length + width;
  if (length - start > 4 || width > 8 || content > view.byteLength) return null;
  const number = (from: number, end: number, first: number): number => {
    let value = first;
    for (let at = from + 1; at < end; at++) value = value * 256 + view.getUint8(at);
    return value;
  };
  const size = number(length, content, view.getUint8(length) & (255 >> width));
  return { id: number(start, length, view.getUint8(start)), content, end: size === 2 ** (7 * width) - 1 ? null : content + size };
}

/** Writes over the notes between two places; whether all of it was understood. */
function clear(view: DataView, from: number, end: number): boolean {
  for (let at = from; at < end;) {
    const element = elementAt(view, at);
    if (element === null || element.end === null || element.end > end) return false;
    if (WITHIN.has(element.id) && !clear(view, element.content, element.end)) return false;
    if (NOTES.has(element.id)) {
      new Uint8Array(view.buffer, at, element.end - at).fill(0);
      view.setUint8(at, VOID);
      const size = element.end - at;
      // A length of one byte, or of eight.
      if (size < 129) view.setUint8(at + 1, 0x80 | (size - 2));
      else {
        view.setUint8(at + 1, 1);
        view.setUint32(at + 5, size - 9);
      }
    }
    at = element.end;
  }
  return true;
}

/** The film without its notes; as it is if it has another form, or not all of it is understood. */
export async function withoutTags(film: Blob): Promise<Blob> {
  const parts: Blob[] = [];
  let kept = 0;
  let read = 0;
  let view = new DataView(new ArrayBuffer(0));
  for (let at = 0; at < film.size;) {
    if (at + HEAD_MAX > read + view.byteLength) {
      read = at;
      view = new DataView(await film.slice(at, at + READ).arrayBuffer());
    }
    const element = elementAt(view, at - read);
    if (element === null || (at === 0 && element.id !== EBML)) return film;
    const { id, content, end } = element;
    if (id === SEGMENT || (id === CLUSTER && end === null)) {
      at = read + content;
      continue;
    }
    if (end === null || read + end > film.size) return film;
    if (NOTES.has(id) || WITHIN.has(id)) {
      if (read + end - at > NOTES_MAX) return film;
      const bytes = await film.slice(at, read + end).arrayBuffer();
      if (!clear(new DataView(bytes), 0, bytes.byteLength)) return film;
      parts.push(film.slice(kept, at), new Blob([bytes]));
      kept = read + end;
    }
    at = read + end;
  }
  return new Blob([...parts, film.slice(kept)], { type: film.type });
}
