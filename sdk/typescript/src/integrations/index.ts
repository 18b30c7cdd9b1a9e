/** The backend client, webhooks, bots, batches, tasks, imports and event streams. Import it as `messenger-sdk/integrations`. */
export { Backend } from "./backend.js";
export type { BackendOptions } from "./backend.js";
export type { BackendThreads } from "./backend-threads.js";
export type { BackendUsers } from "./backend-users.js";
export type { EventsOptions, StreamFrame } from "./event-stream.js";
export type { ImportParty, ImportProposal } from "./import-proposals.js";
export type { IncomingWebhooks } from "./incoming-webhooks.js";
export { Integrations } from "./integrations.js";
export type { BatchMessageInput, BatchUserInput, ImportOptions, IntegrationsOptions } from "./integrations.js";
export type { SystemMessageChange, SystemMessageInput, SystemMessages } from "./system-messages.js";
export type { Metadata, MetadataUpdate } from "../messages/metadata.js";
export type { Tasks, WaitOptions } from "./tasks.js";
export { verifyWebhook, WebhookVerificationError } from "./verify.js";
export type { VerifyOptions, WebhookRequest } from "./verify.js";
export type * from "./webhook-events.js";
export type { Webhooks } from "./webhooks.js";
