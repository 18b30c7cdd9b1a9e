/** Built-ins that the example's Hermes has and Hermes 0.12 lacks. Add nothing else, or the tests would hide a failure. */
import "./bridge.js";
import "core-js/modules/es.array.at.js";
import "core-js/modules/es.promise.all-settled.js";
import "core-js/modules/es.array.to-reversed.js";
import "core-js/modules/es.string.at-alternative.js";
import { Buffer } from "buffer";

globalThis.atob = (text) => Buffer.from(text, "base64").toString("latin1");
globalThis.btoa = (text) => Buffer.from(text, "latin1").toString("base64");
globalThis.TextEncoder = class {
  encode(text = "") {
    return new Uint8Array(Buffer.from(text));
  }

  encodeInto(text, target) {
    let [read, written] = [0, 0];
    for (const character of text) {
      const bytes = this.encode(character);
      if (written + bytes.length > target.length) break;
      target.set(bytes, written);
      read += character.length;
      written += bytes.length;
    }
    return { read, written };
  }
};
