// The menus of messages and conversations.

export { threadItems } from "./list/actions.js";
export { openMessageMenu } from "./message/menu.js";
