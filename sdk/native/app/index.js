/** The entry point of the app under test. It runs the commands that the host sends. */
import "expo";
import { installGlobals } from "messenger-sdk/react-native";
import { DeviceEventEmitter } from "react-native";
import { URL, URLSearchParams } from "react-native/Libraries/Blob/URL";
import { fetch } from "whatwg-fetch";
import * as example from "./example.js";
import * as sdk from "./sdk.js";

/** Leaves only React Native's globals and `TextDecoder`, which `installGlobals` requires. */
function removeExpoGlobals() {
  Object.assign(globalThis, { fetch, URL, URLSearchParams });
  for (const name of Object.getOwnPropertyNames(globalThis)) if (/Stream|DOMException|structuredClone/.test(name)) delete globalThis[name];
  delete AbortSignal.any;
  delete AbortSignal.timeout;
}

function setUp(platform) {
  if (platform !== "Expo") removeExpoGlobals();
  installGlobals({ getRandomValues: (array) => array.set(array.map(() => Math.random() * 256)) });
}

const commands = { setUp, ...example, ...sdk };

DeviceEventEmitter.addListener("command", async ({ id, name, args }) => {
  try {
    globalThis.bridge.host("result", id, null, await commands[name](...args));
  } catch ({ code, message, stack }) {
    globalThis.bridge.host("result", id, { code, message, stack });
  }
});
