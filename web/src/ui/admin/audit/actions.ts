// The names of the actions in the audit log. A request without a name is displayed with its method and route.

import type { AuditRecord } from "messenger-sdk/team";
import { ta } from "../../../i18n/admin";
import { tv } from "../../../i18n/oversight";
import { tt } from "../../../i18n/team";

function names(): Record<string, string> {
  const { actions } = tv();
  return {
    "DELETE /v1/messages/{message_id}": ta().deleteMessage,
    "POST /v1/graphql#deleteMessage": ta().deleteMessage,
    "DELETE /v1/moderation/messages/{message_id}": actions.moderate,
    "POST /v1/threads/{thread_id}/messages": actions.send,
    "send ": actions.send,
    "PATCH /v1/messages/{message_id}": actions.edit,
    "POST /v1/threads": actions.createChat,
    "PATCH /v1/channels/{thread_id}": actions.changeChannel,
    "POST /v1/admin/channels/{thread_id}/join": ta().joinAsAdmin,
    "POST /v1/auth/register": actions.register,
    "POST /v1/auth/login": actions.signIn,
    "POST /v1/auth/logout": actions.signOut,
    "POST /v1/auth/password/reset": ta().resetPassword,
    "POST /v1/reports": actions.report,
    "GET /v1/admin/reports/{user_id}/{report_id}/context": actions.readReport,
    "PUT /v1/admin/reports/{user_id}/{report_id}/resolution": actions.resolveReport,
    "PUT /v1/moderation/suspensions/{user_id}": ta().suspend,
    "DELETE /v1/moderation/suspensions/{user_id}": ta().unsuspend,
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
    "GET /v1/admin/audit": actions.readAudit,
  };
}

export const requestOf = ({ method, route }: AuditRecord): string => `${method ?? ""} ${route ?? ""}`;

export const actionOf = (record: AuditRecord): string | undefined => names()[requestOf(record)];

/** Whether the record's target user is the author of a deleted message. */
export const isDeletion = (record: AuditRecord): boolean =>
  record.message_id !== null && [ta().deleteMessage, tv().actions.moderate].includes(actionOf(record) ?? "");
