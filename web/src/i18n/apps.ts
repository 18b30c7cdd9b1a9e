// The strings of the administration page for Slack apps. They are loaded with that page.

import { translated } from ".";
import apps from "./generated/apps";

export const tp: () => typeof apps.en = translated(apps);
