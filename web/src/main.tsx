// Starts the client.

import "../../node/admin/src/console/tokens.css";
import "#react/styles/core.css";
import "./styles/app.css";
import { directionOf } from "#react/strings/format";
import { effect } from "@preact/signals";
import { render } from "preact";
import { language, speak } from "./i18n";
import { dropAccount, openLast } from "./state/accounts";
import { countInTitle, hearWorker, keepWoken } from "./state/notifications";
import { overlays } from "./state/overlays";
import { preference } from "./state/preferences";
import { deleteShares } from "./state/share";
import { finish, takeReturn } from "./state/sign-in";
import { account, signedOut } from "./state/store";
import { followWorkspaceName } from "./state/workspace";
import { App } from "./ui/app";
import { listenForShortcuts } from "./ui/conversation/extras";

effect(() => {
  const { dataset } = document.documentElement;
  if (preference.theme.value === "system") delete dataset["theme"];
  else dataset["theme"] = preference.theme.value;
});
effect(() => void Object.assign(document.documentElement, { lang: language.value, dir: directionOf(language.value) ?? "ltr" }));
effect(() => {
  const id = account.peek();
  if (signedOut.value === null || id === null) return;
  overlays.closeDialogs();
  // After an expired session, the user signs in again and continues to share.
  if (signedOut.value === "") deleteShares("all");
  void dropAccount(id);
});
deleteShares("expired");
countInTitle();
followWorkspaceName();
keepWoken();
hearWorker();
listenForShortcuts();

const answer = takeReturn();
// An address that belongs to no sign-in of this tab matters only where nobody is signed in.
const isOpen = (answer?.attempt ?? null) === null && openLast();
if (answer !== null && !isOpen) void finish(answer);
void speak().then(() => render(<App />, document.getElementById("app") as HTMLElement));

if ("serviceWorker" in navigator && import.meta.env.PROD) void navigator.serviceWorker.register("service-worker.js").catch(() => undefined);
