/** Messages that this device sent, until their frames say where they stand among the others. */
import type { KeptMessage } from "../encryption/types.js";

/** Messages remembered at most. */
const MAX = 1024;

/**
 * Encryption tells of a message of its own device once: when it is committed, or by its frame if that comes before. People are to see
 * it at its place, so it is told when both have come.
 */
export class Echoes {
  readonly #sent = new Map<string, KeptMessage>();
  readonly #placed = new Set<string>();

  /** It is committed; the message if its frame was here before. */
  sent(message: KeptMessage): KeptMessage | undefined {
    if (this.#placed.delete(message.id)) return message;
    this.#sent.set(message.id, message);
    trim(this.#sent);
    return undefined;
  }

  /** Its frame is here; the message if it was committed before. */
  placed(id: string): KeptMessage | undefined {
    const message = this.#sent.get(id);
    this.#sent.delete(id);
    if (message) return message;
    this.#placed.add(id);
    trim(this.#placed);
    return undefined;
  }

  /** It was told of otherwise. */
  told(id: string): void {
    this.#sent.delete(id);
  }
}

function trim(ids: Map<string, unknown> | Set<string>): void {
  const [oldest] = ids.size > MAX ? ids.keys() : [];
  if (oldest !== undefined) ids.delete(oldest);
}
