// The popover of all menus, the items for messages and conversations, and the buttons of a message.

export { threadItems } from "./list/actions.js";
export { openMessageMenu } from "./message/menu.js";
export { MessageTools } from "./message/tools.js";
export { MenuPopover } from "./shared/menu.js";
