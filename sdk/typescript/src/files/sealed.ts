/** Encrypted files: AES-256-GCM in chunks, any of which opens by itself (the STREAM construction). */
import { MessengerError } from "../errors.js";

/** Bytes of a chunk as it is read; the last one may have fewer. */
export const CHUNK = 65_536;
const TAG = 16;
const SEALED_CHUNK = CHUNK + TAG;
const KEY_LENGTH = 32;
/** Chunks that are encrypted at once. */
const AT_ONCE = 64;

/** In-memory bytes, in the form that WebCrypto and `fetch` accept. */
export type Bytes = Uint8Array<ArrayBuffer>;

function chunksOf(size: number): number {
  return Math.max(1, Math.ceil(size / CHUNK));
}

/** How many bytes the cluster has of a file of so many. */
export function sealedSize(size: number): number {
  return size + TAG * chunksOf(size);
}

export function toBase64(bytes: Uint8Array): string {
  return btoa(String.fromCharCode(...bytes));
}

export function fromBase64(text: string): Bytes {
  return Uint8Array.from(atob(text), (char) => char.charCodeAt(0));
}

/** Generates a key for a single file. Never reuse it: chunks at the same position in two files would share a nonce. */
export function freshFileKey(): string {
  return toBase64(crypto.getRandomValues(new Uint8Array(KEY_LENGTH)));
}

/** Nonces: seven zero bytes, the chunk's number, and whether it is the last one. */
function nonceOf(chunk: number, isLast: boolean): Bytes {
  const nonce = new Uint8Array(12);
  new DataView(nonce.buffer).setUint32(7, chunk);
  nonce[11] = isLast ? 1 : 0;
  return nonce;
}

function damaged(detail: string): MessengerError {
  return new MessengerError("Cannot decrypt the file", { code: "damaged", detail });
}

/** Encrypts and decrypts one file. */
export class FileCipher {
  readonly #key: CryptoKey;
  /** The plaintext size in bytes. */
  readonly size: number;
  readonly #chunks: number;

  private constructor(key: CryptoKey, size: number) {
    this.#key = key;
    this.size = size;
    this.#chunks = chunksOf(size);
  }

  static async of(key: string, size: number): Promise<FileCipher> {
    // Browsers have it only on pages that came over HTTPS, or from the same machine.
    if (typeof (crypto.subtle as SubtleCrypto | undefined) === "undefined") {
      throw new MessengerError("File encryption is unavailable", { code: "insecure", detail: "open the page over HTTPS" });
    }
    if (!Number.isSafeInteger(size) || size < 0 || chunksOf(size) > 2 ** 32) throw damaged("invalid size");
    let bytes: Bytes;
    try {
      bytes = fromBase64(key);
    } catch {
      throw damaged("invalid key");
    }
    if (bytes.length !== KEY_LENGTH) throw damaged("invalid key");
    return new FileCipher(await crypto.subtle.importKey("raw", bytes, "AES-GCM", false, ["encrypt", "decrypt"]), size);
  }

  get sealedSize(): number {
    return sealedSize(this.size);
  }

  /** Returns a byte range of the encrypted file. */
  async seal(file: Blob, from: number, to: number): Promise<Bytes> {
    const first = Math.floor(from / SEALED_CHUNK);
    const end = Math.min(Math.ceil(to / SEALED_CHUNK), this.#chunks);
    const plain = await file.slice(first * CHUNK, end * CHUNK).arrayBuffer();
    const sealed = new Uint8Array(plain.byteLength + (end - first) * TAG);
    for (let next = first; next < end; next += AT_ONCE) {
      const numbers = Array.from({ length: Math.min(AT_ONCE, end - next) }, (_, at) => next + at);
      await Promise.all(
        numbers.map(async (number) => {
          const at = number - first;
          const chunk = new Uint8Array(plain, at * CHUNK, Math.min(CHUNK, plain.byteLength - at * CHUNK));
          const iv = nonceOf(number, number === this.#chunks - 1);
          sealed.set(new Uint8Array(await crypto.subtle.encrypt({ name: "AES-GCM", iv }, this.#key, chunk)), at * SEALED_CHUNK);
        }),
      );
    }
    return sealed.subarray(from - first * SEALED_CHUNK, to - first * SEALED_CHUNK);
  }

  /** Encrypts the whole file. A large result is kept on disk if the platform supports disk-backed blobs. */
  async sealAll(file: Blob): Promise<Blob> {
    const parts: Blob[] = [];
    const step = SEALED_CHUNK * AT_ONCE;
    for (let from = 0; from < this.sealedSize; from += step) {
      parts.push(new Blob([await this.seal(file, from, Math.min(from + step, this.sealedSize))]));
    }
    return new Blob(parts);
  }

  /** Returns the offset of a chunk in the encrypted file. */
  placeOf(chunk: number): number {
    return chunk * SEALED_CHUNK;
  }

  /**
   * Returns a stream that decrypts the file, or a range of its chunks. The stream fails when it reaches truncated, modified or reordered
   * data.
   */
  opening(first = 0, end = this.#chunks): TransformStream<Uint8Array, Bytes> {
    let number = first;
    let waiting = new Uint8Array(this.#lengthOf(first));
    let filled = 0;
    return new TransformStream<Uint8Array, Bytes>({
      transform: async (bytes, controller) => {
        for (let at = 0; at < bytes.length; ) {
          if (number >= end) throw damaged("the file is longer than expected");
          const part = bytes.subarray(at, at + waiting.length - filled);
          waiting.set(part, filled);
          filled += part.length;
          at += part.length;
          if (filled < waiting.length) return;
          controller.enqueue(await this.#open(number, waiting));
          number += 1;
          filled = 0;
          if (number < end) waiting = new Uint8Array(this.#lengthOf(number));
        }
      },
      flush: () => {
        if (number < end) throw damaged("the file is truncated");
      },
    });
  }

  /** Bytes of an encrypted chunk. */
  #lengthOf(chunk: number): number {
    return Math.min(CHUNK, this.size - chunk * CHUNK) + TAG;
  }

  async #open(number: number, sealed: Bytes): Promise<Bytes> {
    const iv = nonceOf(number, number === this.#chunks - 1);
    try {
      return new Uint8Array(await crypto.subtle.decrypt({ name: "AES-GCM", iv }, this.#key, sealed));
    } catch {
      throw damaged("the file is corrupted or the key is wrong");
    }
  }
}
