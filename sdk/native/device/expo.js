/** The native module behind Expo's `fetch`. */
import { Buffer } from "buffer";
import { store } from "./blobs.js";
import { host } from "./bridge.js";

class EventEmitter {
  addListener() {
    // A response is complete when it arrives, so it emits no events.
  }
}

class NativeResponse extends EventEmitter {
  get status() {
    return this.received.status;
  }

  get _rawHeaders() {
    return Object.entries(this.received.headers);
  }

  async startStreaming() {
    return new Uint8Array(Buffer.from(this.received.body, "base64"));
  }

  async arrayBuffer() {
    return (await this.startStreaming()).buffer;
  }

  async text() {
    return Buffer.from(this.received.body, "base64").toString();
  }
}

class NativeRequest {
  constructor(response) {
    this.response = response;
  }

  async start(url, { method, headers }, body) {
    this.response.received = await new Promise((resolve, reject) => {
      this.cancel = () => reject(new Error("cancelled"));
      host("fetch", url, method, headers, Buffer.from(body ?? []).toString("base64")).then(resolve, reject);
    });
  }
}

const ExpoFetchModule = { NativeRequest, NativeResponse, unstable_createBlobData: async (bytes) => store(Buffer.from(bytes)).blobId };

globalThis.expo = { EventEmitter, modules: { ExpoAsset: {}, ExponentConstants: {}, ExpoFetchModule } };
