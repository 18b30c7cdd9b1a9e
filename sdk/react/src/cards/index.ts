// The cards, forms, private messages and stream states of bots, and the tabs and assistants of Slack apps. Loaded on demand.

export { BroadcastLink, PersonaAvatar, PersonaName } from "./app-post.js";
export { AppTabs } from "./app-tabs.js";
export { AssistantControls } from "./assistant.js";
export { Card } from "./card.js";
export { explainInteraction, runShortcut } from "./clicks.js";
export { Forms } from "./forms.js";
export { PrivateMessage } from "./private.js";
export { StreamState } from "./stream.js";
