/** Access to the device's files. */
import { MessengerError } from "../errors.js";

const TIMEOUT_MS = 60_000;

/** Loads a local file, such as the `uri` that a picker returns, into native memory. Rejects with `unreadable_file`. */
export function blobFromUri(uri: string): Promise<Blob> {
  return new Promise((resolve, reject) => {
    // Expo replaces `fetch`, but XMLHttpRequest always uses React Native's handlers for `file:` and `content:` URIs.
    const request = new XMLHttpRequest();
    request.open("GET", uri);
    request.responseType = "blob";
    request.timeout = TIMEOUT_MS;
    const fail = (): void => {
      reject(new MessengerError("Cannot read the file", { code: "unreadable_file", detail: uri }));
    };
    request.onerror = request.ontimeout = fail;
    request.onload = () => {
      if (request.status < 300) resolve(request.response as Blob);
      else fail();
    };
    request.send();
  });
}
