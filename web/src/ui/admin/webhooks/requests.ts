// The API client of the webhook pages, and its types.

import { Webhooks } from "#sdk/integrations/webhooks";
import { api } from "../../../state/api";

export type { Webhook, WebhookDelivery } from "#sdk/generated/schema";

export const webhooks = new Webhooks(api);
