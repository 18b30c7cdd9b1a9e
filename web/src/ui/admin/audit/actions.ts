// Describes the requests in the audit log.
//
// Invariant: every record has a description. Common requests have a name, and the others get a phrase from their route. A route of a
// later release is described by its last words.

import type { AuditRecord } from "messenger-sdk/team";
import { ta } from "../../../i18n/admin";
import { tv } from "../../../i18n/oversight";
import { tt } from "../../../i18n/team";
import { phraseOf, segmentsOf } from "./phrases";

type Request = Pick<AuditRecord, "method" | "route" | "detail">;

const SEND = "POST /v1/threads/{thread_id}/messages";
const READ = "POST /v1/threads/{thread_id}/read";
const EDIT = "PATCH /v1/messages/{message_id}";
const DELETE = "DELETE /v1/messages/{message_id}";
const REACT = "POST /v1/messages/{message_id}/reactions";
const UNREACT = "DELETE /v1/messages/{message_id}/reactions/{emoji}";
const FOLLOW = "PATCH /v1/messages/{message_id}/reply-thread";

/** The REST requests that correspond to frames, GraphQL mutations, MCP tools and Slack methods. */
const EQUIVALENTS = new Map(
  Object.entries({
    [SEND]: ["send", "sendMessage", "send_message", "reply_to_message", "chat.postMessage"],
    [READ]: ["read", "markRead"],
    [EDIT]: ["editMessage", "editEncryptedMessage", "updateMessageMetadata", "chat.update"],
    [DELETE]: ["deleteMessage", "chat.delete"],
    [REACT]: ["addReaction", "add_reaction", "reactions.add"],
    [UNREACT]: ["removeReaction", "remove_reaction", "reactions.remove"],
    [FOLLOW]: ["followReplyThread", "unfollowReplyThread"],
    "PATCH /v1/threads/{thread_id}/me": ["markUnread"],
    "POST /v1/threads/{thread_id}/deleted-for-me": ["deleteMessagesForMe"],
    "POST /v1/threads": ["createConversation"],
    "POST /v1/channels/{thread_id}/join": ["joinChannel"],
    "DELETE /v1/threads/{thread_id}/participants/{user_id}": ["leaveConversation"],
  }).flatMap(([request, names]) => names.map((name) => [name, request] as const)),
);

/** The APIs that have one route for all of their operations. */
const APIS = [
  ["/v1/graphql", "GraphQL"],
  ["/mcp", "MCP"],
  ["/slack/api/", "Slack API"],
] as const;

function names(): Record<string, string> {
  const { actions } = tv();
  return {
    [DELETE]: ta().deleteMessage,
    "DELETE /v1/moderation/messages/{message_id}": actions.moderate,
    [SEND]: actions.send,
    [EDIT]: actions.edit,
    "POST /v1/threads": actions.createChat,
    "PATCH /v1/channels/{thread_id}": actions.changeChannel,
    "POST /v1/admin/channels/{thread_id}/join": ta().joinAsAdmin,
    "POST /v1/auth/register": actions.register,
    "POST /v1/auth/login": actions.signIn,
    "POST /v1/auth/passkey": actions.signIn,
    "POST /v1/auth/oauth/{provider}": actions.signIn,
    "POST /v1/auth/saml/{provider}/acs": actions.signIn,
    "POST /oauth/signed-in": actions.signIn,
    "POST /v1/auth/logout": actions.signOut,
    "POST /v1/auth/oauth/{provider}/logout": actions.signOut,
    "POST /v1/auth/saml/{provider}/logout": actions.signOut,
    "POST /v1/auth/password/reset": ta().resetPassword,
    "POST /v1/reports": actions.report,
    "GET /v1/admin/reports/{user_id}/{report_id}/context": actions.readReport,
    "GET /v1/admin/reports/{user_id}/{report_id}/files/{asset_id}": actions.readReport,
    "PUT /v1/admin/reports/{user_id}/{report_id}/resolution": actions.resolveReport,
    "PUT /v1/moderation/suspensions/{user_id}": ta().suspend,
    "DELETE /v1/moderation/suspensions/{user_id}": ta().unsuspend,
    "PUT /v1/backend/users/{user_id}/ban": ta().suspend,
    "DELETE /v1/backend/users/{user_id}/ban": ta().unsuspend,
    "POST /v1/backend/erasures": actions.eraseTenant,
    "PUT /v1/admin/users/{user_id}/role": actions.changeRole,
    "POST /v1/admin/users/{user_id}/password-reset": ta().resetPassword,
    "DELETE /v1/admin/users/{user_id}/two-factor": ta().resetTwoFactor,
    "DELETE /v1/admin/users/{user_id}": ta().deleteAccount,
    "POST /v1/admin/invites": actions.invite,
    "POST /v1/admin/keys": ta().createKey,
    "POST /v1/webhooks": tv().createWebhook,
    "PATCH /v1/webhooks/{webhook_id}": tv().editWebhook,
    "DELETE /v1/webhooks/{webhook_id}": tv().deleteWebhook,
    "POST /v1/webhooks/{webhook_id}/test": tv().sendTest,
    "POST /v1/webhooks/{webhook_id}/rotate-secret": tv().rotate,
    "PUT /v1/admin/legal-holds/{thread_id}": tt().placeHold,
    "PUT /v1/admin/user-holds/{user_id}": tt().placeHold,
    "DELETE /v1/admin/legal-holds/{thread_id}": tt().release,
    "DELETE /v1/admin/user-holds/{user_id}": tt().release,
    "GET /v1/admin/legal-holds/{thread_id}/messages": actions.readPreserved,
    "GET /v1/admin/legal-holds/{thread_id}/files/{asset_id}": actions.readPreserved,
    "GET /v1/admin/audit": actions.readAudit,
    "GET /admin/audit": actions.readAudit,
    "GET /admin/audit/batch": actions.readAudit,
  };
}

export const requestOf = ({ method, route }: Request): string => `${method ?? ""} ${route ?? ""}`;

/** Returns the record's request, or the REST request with the same effect. */
function restOf(record: Request): string {
  const { method, route, detail } = record;
  const operation = !route ? method : route.startsWith("/slack/api/") ? /^method=(\S+)/.exec(detail ?? "")?.[1] : route.split("#")[1];
  return EQUIVALENTS.get(operation ?? "") ?? requestOf(record);
}

export function actionOf(record: Request): string {
  const request = restOf(record);
  const [method = "", route = ""] = request.split(" ");
  const name = names()[request];
  if (name !== undefined) return name;
  const api = APIS.find(([prefix]) => route.startsWith(prefix));
  if (api) return tv().apiRequest(api[1]);
  const segments = segmentsOf(route);
  // The operator API updates an entity with a POST to its id.
  const phrase = phraseOf(method === "POST" && route.endsWith("}") ? "PUT" : method, segments);
  if (phrase) return tv().phrase(tv().verbs[phrase[0]], tv().subjects[phrase[1]]);
  // The server records no route for an invalid frame, an unknown path, or a request that it rejects before routing.
  return segments.length === 0 ? tv().unknownRequest : tv().otherRequest(segments.slice(-2).join(" ").replaceAll("-", " "));
}

/** Whether the record's target user is the author of a deleted message. */
export const isDeletion = (record: AuditRecord): boolean =>
  record.message_id !== null && [DELETE, "DELETE /v1/moderation/messages/{message_id}"].includes(restOf(record));
