/** Commands that operate the example's screens. React Native's components render into a tree in memory, without layout. */
import { createElement } from "react";
import { Image, TextInput } from "react-native";
import { create } from "react-test-renderer";
import { Account } from "../../examples/expo/src/account.tsx";
import { storage } from "./storage.js";

let renderer;

const textOf = (node) => (typeof node === "string" ? node : node.children.map(textOf).join(""));
const texts = (node) => node.findAllByType("RCTText").map(textOf);

export function launch(server) {
  renderer = create(createElement(Account, { server, storage }));
}

/** Returns the texts, the input values and the image URLs that are displayed. */
export function screen() {
  if (!renderer.toJSON()) return [];
  const { root } = renderer;
  const inputs = root.findAllByType(TextInput).map(({ props }) => `${props.placeholder}: ${props.value}`);
  return [...texts(root), ...inputs, ...root.findAllByType(Image).map(({ props }) => props.source.uri)];
}

export function type(placeholder, text) {
  renderer.root.findByProps({ placeholder }).props.onChangeText(text);
}

export function press(label) {
  renderer.root.find((node) => node.props.onPress && !node.props.disabled && texts(node).includes(label)).props.onPress();
}
