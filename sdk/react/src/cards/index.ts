// The cards, forms, private messages and stream states of bots. Loaded on demand.

export { BroadcastLink, PersonaAvatar, PersonaName } from "./app-post.js";
export { explainInteraction } from "./clicks.js";
export { Card } from "./card.js";
export { Forms } from "./forms.js";
export { PrivateMessage } from "./private.js";
export { StreamState } from "./stream.js";
