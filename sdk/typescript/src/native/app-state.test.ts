import { signal } from "@preact/signals-core";
import { EventEmitter } from "node:events";
import { expect, test } from "vitest";
import { followAppState, type NetworkSource } from "./app-state.js";

function follow(currentState: string, library = "expo-network") {
  const events = new EventEmitter();
  const calls: string[] = [];
  const ready = signal(false);
  const addEventListener = (type: string, listener: Parameters<typeof events.on>[1]) => {
    events.on(type, listener);
    return { remove: () => void events.off(type, listener) };
  };
  const network: NetworkSource = (listener) => {
    const subscription = addEventListener("network", listener);
    return library === "netinfo" ? subscription.remove : subscription;
  };
  const chat = { ready, suspend: () => calls.push("suspend"), resume: () => calls.push("resume") };
  return { events, calls, ready, stop: followAppState(chat, { currentState, addEventListener }, network) };
}

test("the background suspends the chat, and a brief interruption does not", () => {
  const { events, calls } = follow("active");
  for (const state of ["inactive", "background", "inactive", "active"]) events.emit("change", state);
  expect(calls).toEqual(["suspend", "resume"]);
});

test("a chat that opens in the background is suspended", () => {
  const { calls, ready } = follow("background");
  ready.value = true;
  expect(calls).toEqual(["suspend"]);
});

test("a new network resumes the chat only in the foreground", () => {
  const { events, calls } = follow("active");
  events.emit("network", { isConnected: false });
  events.emit("network", { isConnected: true });
  events.emit("change", "background");
  events.emit("network", { isConnected: true });
  expect(calls).toEqual(["resume", "suspend"]);
});

test.each(["expo-network", "netinfo"])("stopping removes all listeners with %s", (library) => {
  const { events, calls, ready, stop } = follow("background", library);
  stop();
  ready.value = true;
  expect([events.eventNames(), calls]).toEqual([[], []]);
});
