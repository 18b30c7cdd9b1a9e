// The entry point of /embed/messenger-chat.js.

import { MessengerChat } from "./element";

// A page may load the script from several nodes, in case one is down.
if (!customElements.get("messenger-chat")) customElements.define("messenger-chat", MessengerChat);
