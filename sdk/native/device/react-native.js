/** React Native's native modules for Android. The JavaScript that calls them is React Native's own. */
import { Buffer } from "buffer";
import { BlobModule, bytesOf, FileReaderModule, store } from "./blobs.js";
import { crash, emit, enqueue, host } from "./bridge.js";

const screen = { width: 400, height: 800, scale: 1, fontScale: 1 };

async function sendRequest(method, url, id, headers, { string, blob, base64 }) {
  const body = base64 ?? (blob ? bytesOf(blob) : Buffer.from(string ?? "")).toString("base64");
  try {
    const response = await host("fetch", url, method, headers, body);
    emit("didReceiveNetworkResponse", [id, response.status, response.headers, url]);
    emit("didReceiveNetworkData", [id, store(Buffer.from(response.body, "base64"))]);
    emit("didCompleteNetworkResponse", [id, null]);
  } catch (error) {
    emit("didCompleteNetworkResponse", [id, error.message]);
  }
}

const modules = {
  AppState: { getConstants: () => ({ initialAppState: "active" }) },
  BlobModule,
  DeviceInfo: { getConstants: () => ({ Dimensions: { window: screen, screen } }) },
  DialogManagerAndroid: { showAlert: ({ message }) => crash(`alert: ${message}`) },
  ExceptionsManager: { reportException: ({ message }) => crash(message) },
  FileReaderModule,
  ImageLoader: {},
  NativeMicrotasksCxx: { queueMicrotask: enqueue },
  // Every flag has its default value.
  NativeReactNativeFeatureFlagsCxx: new Proxy({}, { get: () => () => null }),
  Networking: { sendRequest },
  PlatformConstants: { getConstants: () => ({ Version: 36, reactNativeVersion: { major: 0, minor: 86, patch: 0 } }) },
  SourceCode: {},
  WebSocketModule: {
    connect: (url, _protocols, _options, id) => host("connect", id, url),
    send: (text, id) => host("send", id, text),
    close: (code, _reason, id) => host("close", id, code),
  },
};

/** Methods that the tests do not depend on have no effect. */
const withDefaults = (module) => module && new Proxy(module, { get: (_, name) => module[name] ?? (() => ({})) });

Object.assign(globalThis, {
  RN$Bridgeless: true,
  RN$registerCallableModule: () => undefined,
  nativeFabricUIManager: {},
  __nativeComponentRegistry__hasComponent: () => true,
  nativeLoggingHook: (text) => globalThis.print(text),
  nativeModuleProxy: new Proxy(modules, { get: (_, name) => withDefaults(modules[name]) }),
});
