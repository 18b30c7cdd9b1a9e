// The button that confirms a new timeline.

import { html } from "./dom.js";
import { request } from "./webhooks.js";

const QUESTION =
  "Confirm the timeline? Restored passwords and keys become valid, scheduled messages are sent, and deleted or expired " +
  "messages without a legal hold are erased permanently. `messenger cluster confirm-restore --dry-run` lists the effects.";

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
