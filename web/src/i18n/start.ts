// The strings of the setup guide.

import { translated } from ".";
import start from "./generated/start";

export const tg = translated(start);
