/** Custom emoji. Write `:name:` in a message or as a reaction to use one. */
import type { Api } from "../api.js";
import { problemOf } from "../problem.js";
import { call, route } from "./json-calls.js";

export interface CustomEmojiInfo {
  /** 2 to 32 characters from `a-z 0-9 _ -`, without colons. */
  readonly name: string;
  /** The path of the image. It changes when the image is replaced. */
  readonly url: string;
  readonly content_type: string;
  readonly size: number;
  readonly created_at: string;
}

export class CustomEmoji {
  readonly #api: Api;

  constructor(api: Api) {
    this.#api = api;
  }

  /** Returns all custom emoji, sorted by name. */
  async list(): Promise<CustomEmojiInfo[]> {
    return (await call<{ emoji: CustomEmojiInfo[] }>(this.#api, "GET", "/v1/emoji")).emoji;
  }

  async image(name: string): Promise<Blob> {
    const answer = await this.#api.answer({ method: "GET", path: route`/v1/emoji/${name}`, isFile: true });
    if (answer.file === undefined) throw problemOf(answer.status, answer.body, answer.retryAfter);
    return answer.file;
  }

  /** Adds or replaces an emoji: a PNG, GIF, WebP or JPEG image of up to 128 KiB and 512 by 512 pixels. For admins. */
  put(name: string, image: Uint8Array): Promise<undefined> {
    const binary = Array.from(image, (byte) => String.fromCharCode(byte)).join("");
    return call(this.#api, "PUT", route`/v1/admin/emoji/${name}`, { image: btoa(binary) });
  }

  /** For admins. */
  delete(name: string): Promise<undefined> {
    return call(this.#api, "DELETE", route`/v1/admin/emoji/${name}`);
  }
}
