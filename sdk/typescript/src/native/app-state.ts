/** Keeps a chat's socket open only while the app is in the foreground. */
import type { Chat } from "../chat/chat.js";

interface Subscription {
  remove(): void;
}

/** `AppState` from `react-native`. */
export interface AppStateSource {
  readonly currentState: string | null | undefined;
  addEventListener(type: "change", listener: (state: string) => void): Subscription;
}

/** `addNetworkStateListener` from `expo-network`, or `addEventListener` from `@react-native-community/netinfo`. */
export type NetworkSource = (listener: (state: { isConnected?: boolean | null | undefined }) => void) => Subscription | (() => void);

/**
 * Suspends a chat in the background and resumes it in the foreground. With `network`, it also reconnects as soon as a network becomes
 * available. Returns a function that removes the listeners.
 */
export function followAppState(
  chat: Pick<Chat, "ready" | "suspend" | "resume">,
  appState: AppStateSource,
  network?: NetworkSource,
): () => void {
  let isInBackground = appState.currentState === "background";
  const states = appState.addEventListener("change", (state) => {
    // iOS reports `inactive` during brief interruptions, such as a permission prompt.
    if (state !== "active" && state !== "background") return;
    isInBackground = state === "background";
    if (isInBackground) chat.suspend();
    else chat.resume();
  });
  // A chat connects whenever it opens, which can happen in the background.
  const unsubscribe = chat.ready.subscribe((isReady) => {
    if (isReady && isInBackground) chat.suspend();
  });
  const networks = network?.(({ isConnected }) => {
    if (isConnected && !isInBackground) chat.resume();
  });
  return () => {
    states.remove();
    unsubscribe();
    if (typeof networks === "function") networks();
    else networks?.remove();
  };
}
