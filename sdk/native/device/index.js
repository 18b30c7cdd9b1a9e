/** Runs in Hermes before the app's bundle, and provides what the native side of React Native and Expo provides on a device. */
import "./builtins.js";
import "./regexp.js";
import "./react-native.js";
import "./expo.js";
