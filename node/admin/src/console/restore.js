// The button that confirms a restore.

import { html } from "./dom.js";
import { request } from "./webhooks.js";

const QUESTION =
  "Confirm the restore? In threads without a legal hold, deleted messages, messages past their maximum age, and their files " +
  "will be erased permanently. Never confirm a trial restore that shares file storage.";

const section = document.getElementById("restore");
const button = html("button", { type: "button" }, "Confirm restore");
const failure = html("p", { class: "wrong", role: "alert" });
section.append(button, failure);

button.addEventListener("click", async () => {
  if (!confirm(QUESTION)) return;
  button.disabled = true;
  failure.textContent = "";
  try {
    await request("POST", "admin/restore/confirm");
    section.hidden = true;
  } catch (error) {
    failure.textContent = error.message;
  } finally {
    button.disabled = false;
  }
});

/** Shows the button while the cluster is waiting. */
export const draw = (cluster) => {
  section.hidden = !cluster.restore_unconfirmed;
};
