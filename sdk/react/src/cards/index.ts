// The cards and forms of bots. Loaded on demand.

export { Card } from "./card.js";
export { Forms } from "./forms.js";
