/** Commands that use the SDK without React. */
import { Messenger, Session } from "messenger-sdk";
import { createChat, dataUrl } from "messenger-sdk/chat";
import { openEncryption } from "messenger-sdk/encryption";
import { blobFromUri } from "messenger-sdk/react-native";
import { fit, isEmojiOnly, parse } from "messenger-sdk/text";
import { storage } from "./storage.js";

let chat;
let messenger;
const received = [];

export async function openChat(server, account, isEncrypted) {
  const session = await Session.signIn({ servers: server, storage }, account);
  const encryption = isEncrypted ? () => import("messenger-sdk/encryption") : undefined;
  chat = createChat({ server, token: ({ refused }) => session.token(refused), storage, encryption });
  chat.open();
  await chat.call("snapshot", {});
}

export const store = (name) => chat[name].value;
export const send = (thread, text) => chat.send(thread, text);
export const sendFile = async (thread, uri, about) => chat.send(thread, "", { files: [{ blob: await blobFromUri(uri), ...about }] });

export async function call(name, args) {
  const result = await chat.call(name, args);
  return result instanceof Blob ? dataUrl(result) : result;
}

export async function setPicture(uri) {
  const blob = await blobFromUri(uri);
  await chat.call("saveProfile", { name: "Ann", about: "", picture: blob.slice(0, blob.size, "image/png") });
}

export async function openMessenger(servers, account, isEncrypted) {
  messenger = await Messenger.signIn({ servers, storage, ...(isEncrypted && { encryption: openEncryption }) }, account);
  messenger.on("message", ({ text }) => received.push(text));
  messenger.connect();
}

export const messengerReceived = () => received;
export const messengerDownload = (file) => messenger.files.download(file).then(dataUrl);
export const messengerStream = async (file) => [...(await (await messenger.files.stream(file, { to: 4 })).getReader().read()).value];

export async function messengerSend(thread, text, uri) {
  const files = [{ data: await blobFromUri(uri), type: "image/png" }];
  return messenger.thread(thread).send(text, { files, signal: new AbortController().signal });
}

export const analyze = (text) => [parse(text), isEmojiOnly(text), fit(text, "zoe")];

export async function abortReasons() {
  const controller = new AbortController();
  const timed = AbortSignal.any([controller.signal, AbortSignal.timeout(1)]);
  await new Promise((resolve) => timed.addEventListener("abort", resolve));
  controller.abort("first");
  controller.abort("second");
  return [timed.reason.name, AbortSignal.any([controller.signal]).reason];
}
