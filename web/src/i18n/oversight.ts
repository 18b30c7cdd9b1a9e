// The strings of the administration pages for reports, the audit log, webhooks and legal holds. They are loaded with those pages.

import { translated } from ".";
import oversight from "./generated/oversight";

export const tv: () => typeof oversight.en & Record<"states" | "disabledReasons", Record<string, string>> = translated(oversight);
