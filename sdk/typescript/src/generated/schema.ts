/** Types of the API, made by `npm run generate` from the served descriptions. */

export interface paths {
    "/.well-known/assetlinks.json": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List the Android apps that may use passkeys */
        get: operations["listAssetLinks"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/.well-known/oauth-authorization-server": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve OAuth server metadata */
        get: operations["oauthMetadata"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/.well-known/oauth-protected-resource/mcp": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve the MCP server's OAuth metadata */
        get: operations["oauthResourceMetadata"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/docs": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** View the API reference */
        get: operations["docs"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/livez": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Check liveness */
        get: operations["livez"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/oauth/authorize": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Show the OAuth consent page
         * @description For browsers. Takes the parameters of RFC 6749, section 4.1.1, and of RFC 7636 (PKCE) with `S256`.
         */
        get: operations["oauthAuthorize"];
        put?: never;
        /**
         * Submit the OAuth consent form
         * @description For browsers. Receives the user's decision from the consent page.
         */
        post: operations["oauthDecide"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/oauth/register": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Register an MCP client
         * @description Takes a JSON object with `redirect_uris` and `client_name` (RFC 7591). The client has no secret, and its tokens are valid only at `/mcp`.
         */
        post: operations["oauthRegister"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/oauth/revoke": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Revoke an OAuth token
         * @description Takes a form with the `token` to revoke (RFC 7009), and ends the session that the token belongs to.
         */
        post: operations["oauthRevoke"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/oauth/sign-in": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Start a provider sign-in for OAuth consent
         * @description For browsers; linked from the consent page. The query is the provider id as `with`, followed by the parameters of the consent page.
         */
        get: operations["oauthSignIn"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/oauth/signed-in": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Complete a provider sign-in for OAuth consent
         * @description The identity provider redirects the browser here. Requires the cookie that was set when the sign-in started.
         */
        get: operations["oauthSignedIn"];
        put?: never;
        /**
         * Receive a provider's response as a form
         * @description For identity providers that use `response_mode=form_post`, such as Apple.
         */
        post: operations["oauthSignedInForm"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/oauth/token": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Issue OAuth tokens
         * @description Takes a form as defined in RFC 6749. `grant_type` is `authorization_code`, `refresh_token` or `client_credentials`.
         */
        post: operations["oauthToken"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/readyz": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Check readiness */
        get: operations["readyz"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Retrieve your role and the cluster's features
         * @description For admins and moderators.
         */
        get: operations["getAdministration"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/access-changes": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List unreviewed relinks and password resets
         * @description Lists the changes that admins have made or owners have undone. Keep or undo those with `needs_review`. The order is unspecified.
         */
        get: operations["listAccessChanges"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/audit": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Search the audit log
         * @description Returns the records of all nodes, newest first. A request examines a bounded part of each log, so a page can be short or empty without being the last.
         */
        get: operations["listAuditRecords"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/bots": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Create a bot account
         * @description A bot has no password, and authenticates with an API key.
         */
        post: operations["createBot"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/channels": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List all channels
         * @description Includes private channels. Change one with `PATCH /v1/channels/{thread_id}`.
         */
        get: operations["listAllChannels"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/channels/{thread_id}/join": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Join any channel as one of its admins
         * @description The channel can be private. Its members see that you joined.
         */
        post: operations["takeOverChannel"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/claim-links": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Invite imported people with personal links
         * @description A link sets the first password of one unclaimed account, and so grants access to that person's private conversations. Its code is redeemed with `POST /v1/auth/password/reset`. It ends when the account is claimed in any way or deactivated, and when you lose the admin role, get a new password, or revoke this session.
         */
        post: operations["createClaimLinks"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/compliance-exports": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List your compliance exports
         * @description Returns the exports that you created and that have not expired, newest first.
         */
        get: operations["listComplianceExports"];
        put?: never;
        /**
         * Create a compliance export
         * @description Creates a task that exports the readable messages and files of every thread that one of the users is or was in, and of the named threads, including what a legal hold preserves. End-to-end encrypted threads are only listed. When the task is ready, download each of its `result.parts` from its `url`.
         */
        post: operations["createComplianceExport"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/compliance-exports/{task_id}/archive": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Download a compliance export
         * @description Returns one part of an export that you created, as a zip archive (`application/zip`) with the messages as JSON Lines and CSV, their files, and a manifest. The content is read during the download. If the download fails, the response is aborted and can be retried.
         */
        get: operations["downloadComplianceExport"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/emoji/{emoji_name}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /** Add or replace a custom emoji */
        put: operations["putCustomEmoji"];
        post?: never;
        /**
         * Delete a custom emoji
         * @description Messages and reactions that use it then show its name.
         */
        delete: operations["deleteCustomEmoji"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/imported-users": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List imported people
         * @description Returns the accounts that imports created for active people, and whether each was claimed. The order is unspecified, and a page can be empty without being the last.
         */
        get: operations["listImportedAccounts"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/integrations": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List the integrations that depend on admins
         * @description Returns the API keys, outgoing webhooks and Slack apps that stop when their admin gets a new password, loses the role or the session, or is deactivated, and those that have already stopped. To remove a stopped one from the list, take it over, or revoke or delete it.
         */
        get: operations["listIntegrations"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/integrations/takeover": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Take over an integration
         * @description The integration then depends on your session, and continues if it had stopped. It gets a new secret, because the previous admin may know the old one. A replaced API key works until it ends with that admin or is revoked. The old tokens of a Slack app end at once.
         */
        post: operations["takeOverIntegration"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/invites": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List account invites
         * @description Returns the invites of all admins, except expired and revoked ones.
         */
        get: operations["listAccountInvites"];
        put?: never;
        /**
         * Invite people to register
         * @description Send the `code` as `invitation` when registering, or open `/#join=CODE` in the web client. An invite works even if registration is closed, and only while its creator is an admin.
         */
        post: operations["createAccountInvite"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/invites/{user_id}/{account_invite_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /**
         * Revoke an account invite
         * @description `user_id` is the invite's `created_by`. Accounts that it has created are not affected.
         */
        delete: operations["revokeAccountInvite"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/keys": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List the API keys of all users */
        get: operations["listAllApiKeys"];
        put?: never;
        /**
         * Create an API key
         * @description The owner is you or an account with `is_bot`. The key ends when you lose the admin role, get a new password, or revoke this session, unless another admin has taken it over. Your own key, other than for SCIM, also ends with the identity provider's session in which you create it.
         */
        post: operations["createApiKey"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/keys/{user_id}/{device_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /**
         * Revoke the API key of any user
         * @description Also closes the connections that use the key.
         */
        delete: operations["revokeAnyApiKey"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/ldap": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve the LDAP status */
        get: operations["getLdapStatus"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/ldap/sync": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Synchronize with the LDAP directory
         * @description The run starts as soon as no other one is in progress. Its report appears in `getLdapStatus`.
         */
        post: operations["startLdapSync"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/ldap/test": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Test the connection to the LDAP directory
         * @description The node that receives the request connects to every server, signs in as the service account, and reads the users and groups as a synchronization does, for up to seven seconds.
         */
        post: operations["testLdapConnection"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/legal-holds": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List legal holds */
        get: operations["listLegalHolds"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/legal-holds/{thread_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /**
         * Place a legal hold
         * @description Until the hold is released, the thread is exempt from every maximum age, and messages that are edited, deleted or expire are preserved for admins. Participants are not notified. Placing the hold again replaces its reason.
         */
        put: operations["placeLegalHold"];
        post?: never;
        /**
         * Release a legal hold
         * @description The preserved messages, and messages that exceeded a maximum age during the hold, are then erased.
         */
        delete: operations["releaseLegalHold"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/legal-holds/{thread_id}/files/{asset_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Download a preserved file
         * @description Returns an attachment of a preserved message, as `downloadAsset` does.
         */
        get: operations["downloadPreservedFile"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/legal-holds/{thread_id}/messages": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List preserved messages
         * @description Returns every version that was replaced or deleted in the messages that changed during the thread's legal hold. The oldest message is first, and each message's versions are in order.
         */
        get: operations["listPreservedMessages"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/limits": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve the cluster's limits */
        get: operations["getClusterLimits"];
        /**
         * Set the cluster's limits
         * @description The limits apply at once to every thread that does not set its own. An omitted limit returns to its default.
         */
        put: operations["setClusterLimits"];
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/link-requests": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List link requests
         * @description Lists the people from directories and identity providers who have the name or the address of an existing account. The order is unspecified, and the list is empty before cluster version 12.
         */
        get: operations["listLinkRequests"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/reports/{user_id}/{report_id}/context": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Retrieve the thread and message of a report
         * @description For admins and moderators, who need not be participants. `user_id` is the reporter.
         */
        get: operations["getReportContext"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/reports/{user_id}/{report_id}/files/{asset_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Download a file of a reported message
         * @description For admins and moderators. Returns an attachment of the `message` of `getReportContext`, as `downloadAsset` does.
         */
        get: operations["downloadReportedFile"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/reports/{user_id}/{report_id}/resolution": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /**
         * Mark a report as resolved
         * @description For admins, moderators and API keys with the `moderation` scope. `user_id` is the reporter.
         */
        put: operations["resolveReport"];
        post?: never;
        /**
         * Reopen a report
         * @description For admins, moderators and API keys with the `moderation` scope. `user_id` is the reporter.
         */
        delete: operations["reopenReport"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/retention": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Retrieve the cluster's retention
         * @description For a backend key in a tenant, returns that tenant's maximum age instead.
         */
        get: operations["getClusterRetention"];
        /**
         * Set the cluster's retention
         * @description Older messages, including existing ones, are erased permanently with their files in every thread that is not under a legal hold. A first or shorter age is pending first, for a day by default. To cancel it, set the active age again. A backend key must act in a tenant, and sets that tenant's maximum age instead.
         */
        put: operations["setClusterRetention"];
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/retention/preview": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Preview the cluster's retention
         * @description Counts the messages that a maximum age would erase, without changing anything. Threads under a legal hold are not counted. A backend key must act in a tenant, and previews that tenant's maximum age instead.
         */
        get: operations["previewClusterRetention"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/retention/threads/{thread_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve the retention of any thread */
        get: operations["getAnyThreadRetention"];
        /**
         * Set the retention of any thread
         * @description Sets the same value as `setThreadRetention`, also for a one-to-one thread and without being a participant. The thread's admins cannot change the age until a server admin removes it.
         */
        put: operations["setAnyThreadRetention"];
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/retention/threads/{thread_id}/preview": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Preview the retention of any thread
         * @description Counts the messages that a maximum age would erase, without changing anything. Threads under a legal hold are not counted.
         */
        get: operations["previewAnyThreadRetention"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/saml": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List the SAML providers
         * @description The state is that of the node that handles the request.
         */
        get: operations["getSamlStatus"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/saml/{provider}/test": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Test a SAML provider
         * @description Reloads the identity provider's metadata on the node that handles the request.
         */
        post: operations["testSamlProvider"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/scim": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Retrieve the state of SCIM provisioning
         * @description The SCIM endpoint is at `/scim/v2`, and describes itself in its discovery documents. It accepts only API keys with the scope `scim`.
         */
        get: operations["getScimStatus"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/slack-apps": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List Slack apps */
        get: operations["listSlackApps"];
        put?: never;
        /**
         * Create a Slack app from a manifest
         * @description Also creates the bot account and its tokens. The tokens end when you lose the admin role, get a new password, or revoke this session.
         */
        post: operations["createSlackApp"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/slack-apps/{app_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /**
         * Replace the manifest of a Slack app
         * @description The credentials and the bot's names stay unchanged.
         */
        put: operations["updateSlackApp"];
        post?: never;
        /**
         * Delete a Slack app
         * @description Revokes its tokens and removes its commands. The bot account and its messages stay.
         */
        delete: operations["deleteSlackApp"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/slack-apps/{app_id}/credentials": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Replace the credentials of a Slack app
         * @description The previous tokens and signing secret end at once. A disabled app is enabled.
         */
        post: operations["rotateSlackAppCredentials"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/slack-apps/{app_id}/verification": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Verify the request URL of a Slack app
         * @description Sends `url_verification`, which otherwise happens before the first event.
         */
        post: operations["verifySlackApp"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/storage": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Retrieve the use of file storage
         * @description Sizes are those that count toward users' quotas, including unfinished uploads.
         */
        get: operations["getStorageUse"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/user-groups": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Create a user group
         * @description The name must be unique among the groups that admins manage, so a repeated request fails with `user_group_exists`.
         */
        post: operations["createUserGroup"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/user-groups/{group_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /**
         * Delete a user group
         * @description Its members leave the channels that they joined through it, and lose its role. A directory that still has the group may create it again.
         */
        delete: operations["deleteUserGroup"];
        options?: never;
        head?: never;
        /**
         * Update a user group
         * @description Only the handle and the role of a directory's group can be changed.
         */
        patch: operations["updateUserGroup"];
        trace?: never;
    };
    "/v1/admin/user-groups/{group_id}/channels/{thread_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /**
         * Attach a channel to a user group
         * @description The group's members join the channel shortly after the response, except guests and banned users. If the channel is already attached, the members who could not join are tried again.
         */
        put: operations["attachUserGroupChannel"];
        post?: never;
        /**
         * Detach a channel from a user group
         * @description Members who joined the channel through a group leave it, unless another of their groups is attached.
         */
        delete: operations["detachUserGroupChannel"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/user-groups/{group_id}/members": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Add and remove members of a user group
         * @description Channels and roles follow shortly after the response. The request can be repeated.
         */
        post: operations["changeUserGroupMembers"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/user-holds": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List the legal holds on users */
        get: operations["listUserHolds"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/user-holds/{user_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /**
         * Place a legal hold on a user's one-to-one threads
         * @description Has the effect of `placeLegalHold` in every one-to-one thread that the user has or later gets, for the messages of both participants. The hold continues if the account is deleted. No one is notified. Placing the hold again replaces its reason.
         */
        put: operations["placeUserHold"];
        post?: never;
        /**
         * Release the legal hold on a user
         * @description Has the effect of `releaseLegalHold` in each of the threads that no other hold covers.
         */
        delete: operations["releaseUserHold"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/user-holds/{user_id}/threads": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List the threads that a user's hold covers
         * @description Read what a thread preserves with `listPreservedMessages`. Without a hold, the list is empty.
         */
        get: operations["listUserHoldThreads"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/users": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Search accounts
         * @description For admins and moderators. Privacy settings and blocks do not apply. The order is unspecified.
         */
        get: operations["listAccounts"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/users/{user_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Retrieve an account
         * @description For admins and moderators.
         */
        get: operations["getAccount"];
        put?: never;
        post?: never;
        /**
         * Delete an account
         * @description Deletion is permanent. An admin must be demoted first.
         */
        delete: operations["deleteAccount"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/users/{user_id}/access": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve the links of an account and their history */
        get: operations["getAccountAccess"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/users/{user_id}/access/keep": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Mark a change as reviewed
         * @description The account is unchanged. You cannot review a change that you made, or one of your own account.
         */
        post: operations["keepAccessChange"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/users/{user_id}/access/undo": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Undo a relink or a similar change
         * @description Restores the former links and address, removes the ways to sign in that the change made possible, and signs the user out.
         */
        post: operations["undoAccessChange"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/users/{user_id}/deactivation": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /**
         * Deactivate an account
         * @description Permanently ends the user's sessions, API keys and other credentials on every node, and erases the password and second factors. Messages and memberships stay. You cannot deactivate your own account.
         */
        put: operations["deactivateAccount"];
        post?: never;
        /**
         * Reactivate an account
         * @description No former credential becomes valid again, so a user with a local password needs a reset code. A suspension stays. A directory that still lists the user as inactive deactivates the account again. A guest who has expired is reactivated by a new expiry instead.
         */
        delete: operations["reactivateAccount"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/users/{user_id}/detach": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Remove the links of an account
         * @description The user is signed out, and leaves the directory's user groups. A deactivated account stays deactivated. Only an operator can detach an account that cannot have a local password.
         */
        post: operations["detachAccount"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/users/{user_id}/guest": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /**
         * Make an account a guest, or change a guest's expiry
         * @description A guest sees only the threads that they are in, and the people in those. The account stays in its threads, and the invite links, webhooks and scheduled messages of its sessions end. A guest who has expired is reactivated. A moderator or an admin must be demoted first.
         */
        put: operations["makeGuest"];
        post?: never;
        /**
         * Promote a guest to a member
         * @description The account loses its expiry and joins the default channels. A guest who has expired is reactivated. It has no effect on a member.
         */
        delete: operations["promoteGuest"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/users/{user_id}/link-decisions": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Decide a link request
         * @description An approval is a relink that keeps the account's sessions, and needs the same permissions. Requires cluster version 12.
         */
        post: operations["decideLinkRequest"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/users/{user_id}/links": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List the external identities of an account */
        get: operations["listAccountLinks"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/users/{user_id}/password-reset": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Create a password reset code for an account
         * @description The user sets a new password with `POST /v1/auth/password/reset`. Until then, the current password and sessions stay valid. Second factors are not changed. The code ends when you lose the admin role, get a new password, or revoke this session.
         */
        post: operations["createPasswordReset"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/users/{user_id}/relink": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Link an account to another external identity
         * @description The holder of that identity receives the account with its role and messages, and the user is signed out. Only an operator can relink an account that cannot have a local password. The owner is notified and can undo the relink.
         */
        post: operations["relinkAccount"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/users/{user_id}/rename": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Change the username of an account, or release its address
         * @description The account may be deactivated, a guest, or managed by a directory, but not your own. Its sessions continue.
         */
        post: operations["renameAccount"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/users/{user_id}/role": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /**
         * Set the role of an account
         * @description Takes effect immediately. You cannot change your own role.
         */
        put: operations["setAccountRole"];
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/users/{user_id}/service-account": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /**
         * Make a user a service account
         * @description The new threads of a service account are not message requests, and it can be in 1,000,000 threads. Users can still mute or block it. The user can be a person or a bot, but not a guest.
         */
        put: operations["designateServiceAccount"];
        post?: never;
        /**
         * Make a service account an ordinary user
         * @description The user keeps all threads, and the ordinary limits apply to new ones.
         */
        delete: operations["undesignateServiceAccount"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/users/{user_id}/two-factor": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /**
         * Remove the second factors of an account
         * @description For a user who has lost them. Also deletes the recovery codes, and signs the user out on all devices.
         */
        delete: operations["resetTwoFactor"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/admin/workspace": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /**
         * Name the workspace
         * @description Every user can read the name. An absent or blank name removes it.
         */
        put: operations["setWorkspace"];
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/assets": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Upload a file
         * @description The body is either the file itself (up to 16 MiB) with its `Content-Type`, or a `multipart/form-data` form with a `file` part. In a form, the parameters can also be sent as parts before `file`. To attach the file to a message, list its `id` in `attachments`. A file that no message references is deleted after a day; otherwise it is deleted with the last message that references it. For encrypted messages, clients encrypt the file and set `encrypted`. For unencrypted images and videos, the cluster removes metadata such as the location and creates a thumbnail. If that takes more than a few seconds, an `asset` frame reports the result.
         */
        post: operations["uploadAsset"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/assets/{asset_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Download a file
         * @description The uploader can always download a file. Participants of a thread can download it while a message in the thread references it or while it is the group picture. Any user can download it while it is a profile picture. A byte `Range` request returns 206, and `If-Range` is supported. Files are immutable.
         */
        get: operations["downloadAsset"];
        put?: never;
        post?: never;
        /** Delete an unused file */
        delete: operations["deleteAsset"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/asyncapi.json": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve the AsyncAPI document */
        get: operations["asyncapi"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/auth/email": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve your email address */
        get: operations["getEmail"];
        put?: never;
        /**
         * Change your email address
         * @description Sends a verification code to the new address. A verified address stays in use until the new one is verified. Submitting the same address again resends the code. Also requires the `chat.read` scope.
         */
        post: operations["changeEmail"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/auth/email/verify": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Verify your email address */
        post: operations["verifyEmail"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/auth/login": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Sign in with a password
         * @description Replaces any earlier session on the same device: its tokens are revoked and its connections are closed. The device keeps its encryption keys. After `two_factor_required`, continue with `POST /v1/auth/two-factor`. With an LDAP directory, the response can take up to three minutes while the user approves the sign-in, and each retry requests another approval.
         */
        post: operations["login"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/auth/logout": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Sign out
         * @description Deletes the device: its tokens are revoked, its keys are deleted and its connections are closed.
         */
        post: operations["logout"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/auth/oauth/{provider}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Sign in with an identity provider
         * @description Creates an account if the user is new. Send `code`, `state` and `session` or, from a native app, the platform's `id_token` and the `nonce` that it was issued for. For an OAuth 2.0 provider such as Facebook or GitHub, a native app sends `access_token` instead. A token is valid for one device only. An address or a name never opens an existing account: after `email_taken` or `username_taken`, the user signs in to that account and links the provider, or an admin approves the link request.
         */
        post: operations["signInByProvider"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/auth/oauth/{provider}/logout": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Receive a back-channel logout
         * @description For OpenID Connect providers. Takes a form with `logout_token`, and ends the sessions that its `sid` or `sub` names. Their devices keep their encryption keys.
         */
        post: operations["receiveLogoutToken"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/auth/oauth/{provider}/start": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Start a sign-in with an identity provider
         * @description Open `authorization_url` in a browser and store `session`. The provider redirects the browser to the redirect URI with `code` and `state`.
         */
        post: operations["startProviderSignIn"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/auth/passkey": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Sign in with a passkey
         * @description No password or second factor is needed, but the authenticator must verify the user.
         */
        post: operations["signInWithPasskey"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/auth/passkey/start": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Start a sign-in with a passkey
         * @description Pass `passkey_options` to `navigator.credentials.get`.
         */
        post: operations["startPasskeySignIn"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/auth/password": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Change your password
         * @description Signs out all your other devices, and ends the access of apps and the credentials that your sessions created.
         */
        post: operations["changePassword"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/auth/password/forgot": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Request a password reset code
         * @description Sends the code by email. The response is the same whether or not the account exists.
         */
        post: operations["forgotPassword"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/auth/password/reset": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Reset a password
         * @description Sets a new password using a reset code, and signs out all devices.
         */
        post: operations["resetPassword"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/auth/providers": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List identity providers */
        get: operations["listProviders"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/auth/refresh": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Refresh an access token
         * @description A refresh token stays valid until a token that was issued for it is used, so a request whose response was lost can be repeated. Any later reuse signs the device out, because the token may have been stolen.
         */
        post: operations["refreshToken"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/auth/register": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Create an account
         * @description Creates an account and signs in. The cluster's configuration determines whether registration is open or requires an invitation. If the username or the address belongs to an imported account that no one has claimed, the `errors` of `username_taken` or `email_taken` name the field `invitation`.
         */
        post: operations["register"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/auth/saml/{provider}/acs": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Receive a SAML response
         * @description For browsers. Takes a form with `SAMLResponse` and `RelayState` (the HTTP-POST binding).
         */
        post: operations["receiveSamlResponse"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/auth/saml/{provider}/logout": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Receive a SAML logout request in a URL
         * @description For identity providers (the HTTP-Redirect binding).
         */
        get: operations["receiveSamlLogoutRedirect"];
        put?: never;
        /**
         * Receive a SAML logout request
         * @description For identity providers. Takes a form with a signed `SAMLRequest` (the HTTP-POST binding).
         */
        post: operations["receiveSamlLogout"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/auth/saml/{provider}/metadata": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve the SAML service provider metadata */
        get: operations["getSamlMetadata"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/auth/two-factor": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Complete a sign-in with a second factor
         * @description Answers the challenge of a `two_factor_required` error. If the challenge has `enroll`, the answer sets up the account's first factor. After five incorrect codes in a row, codes are rejected with 429 for an increasing time.
         */
        post: operations["completeSignIn"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/backend/erasures": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Erase a tenant
         * @description Creates a task that permanently deletes the tenant's users, threads, files, webhooks, settings and limits. Threads under a legal hold are hidden but kept, and the task's result lists them. A key that belongs to the tenant is deleted too, so it can receive the result only through `callback_url`.
         */
        post: operations["eraseTenant"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/backend/exports": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Export a tenant
         * @description Creates a task whose `url` returns a zip archive with the tenant's users, server-readable threads, members, messages, reactions, metadata and files, as they are at the time of the download. `POST /v1/imports` reads the archive in another cluster. End-to-end encrypted threads and disappearing messages are not included.
         */
        post: operations["exportTenant"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/backend/limits": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Get a tenant's limits */
        get: operations["getTenantLimits"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        /**
         * Change a tenant's limits
         * @description Requires a key for all tenants. Omitted fields are unchanged, and null removes a limit. A lower limit deletes nothing.
         */
        patch: operations["updateTenantLimits"];
        trace?: never;
    };
    "/v1/backend/tenants": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List the tenants
         * @description Returns the tenants that have a user, a thread, a file or a limit, in order of id. Requires a key for all tenants.
         */
        get: operations["listTenants"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/backend/threads": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List the threads of a tenant
         * @description Includes every thread that has not been deleted, regardless of its creator. All filters must match.
         */
        get: operations["listBackendThreads"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/backend/threads/{external_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Get a thread by your own id
         * @description Use its `id` with the other routes of threads and messages.
         */
        get: operations["getBackendThread"];
        /**
         * Create a thread under your own id
         * @description If the tenant already has a thread with this id, it is returned unchanged. The participants' privacy settings do not apply, and the thread is never a message request. No participant inherits its admin role.
         */
        put: operations["createBackendThread"];
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/backend/threads/{external_id}/restore": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Restore a deleted thread by your own id
         * @description The participants return with their roles and history. A thread can be restored until its erasure starts.
         */
        post: operations["restoreBackendThread"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/backend/usage": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Get a tenant's usage
         * @description Counts what the tenant stores now. The time that this takes grows with the number of users and threads.
         */
        get: operations["getTenantUsage"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/backend/users/{user_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Get a user with the role and the ban
         * @description A user exists from the first request of one of the user's tokens, or from the backend's first change.
         */
        get: operations["getBackendUser"];
        put?: never;
        post?: never;
        /**
         * Delete a user
         * @description Deletion is permanent, and the id can never be used again in the tenant. The user's tokens are rejected at once, and the user is then removed from all threads.
         */
        delete: operations["deleteBackendUser"];
        options?: never;
        head?: never;
        /**
         * Create or change a user
         * @description Omitted fields are unchanged, and null removes a value. A user with a built-in account cannot be changed.
         */
        patch: operations["upsertBackendUser"];
        trace?: never;
    };
    "/v1/backend/users/{user_id}/ban": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /**
         * Ban a user
         * @description The user's tokens are rejected with `suspended`, and the user's connections close. The user keeps all memberships and messages.
         */
        put: operations["banBackendUser"];
        post?: never;
        /**
         * Lift a user's ban
         * @description Tokens that have not expired are accepted again.
         */
        delete: operations["unbanBackendUser"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/capabilities": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List the kinds of thread that can be created */
        get: operations["getCapabilities"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/channels": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List and search public channels
         * @description Channels are sorted by title. To create one, use `POST /v1/threads` with the type `CHANNEL`. A backend key also receives the private channels.
         */
        get: operations["listChannels"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/channels/{thread_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Retrieve a channel
         * @description A public channel does not require membership. A private channel returns 404 unless you are a member.
         */
        get: operations["getChannel"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        /**
         * Change or archive a channel
         * @description Requires an admin of the channel or a server admin. Only a server admin can change `default`. Omitted fields are unchanged.
         */
        patch: operations["updateChannel"];
        trace?: never;
    };
    "/v1/channels/{thread_id}/join": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Join a public channel
         * @description Joining again has no effect. You can read the earlier history, and it does not count as unread. To leave, remove yourself from the participants.
         */
        post: operations["joinChannel"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/channels/{thread_id}/messages": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Preview a channel's newest messages
         * @description A public channel does not require membership. Join the channel to read older messages and to download its files.
         */
        get: operations["previewChannel"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/deleted-threads": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List the threads that you can restore
         * @description The order is arbitrary but stable.
         */
        get: operations["listDeletedThreads"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/emoji": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List custom emoji
         * @description Write `:name:` in a message or as a reaction to use one. Clients show an unknown name as text.
         */
        get: operations["listCustomEmoji"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/emoji/{emoji_name}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Download the image of a custom emoji */
        get: operations["downloadCustomEmoji"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/events": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Receive events as a stream or by long polling
         * @description With `Accept: text/event-stream`, streams the frames of a realtime connection as server-sent events. Otherwise, waits for stored events and returns them as JSON. To continue on any node, pass the last event id that you processed: it acknowledges the events up to it and marks their messages as delivered. Without an id, delivery starts after the device's last acknowledgement. An id from another history, such as one from before a restore, acknowledges nothing, and the events begin with `reload`. The request replaces the device's other connection, if it has one.
         */
        get: operations["listEvents"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/events/ack": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Acknowledge events
         * @description Acknowledges the events up to an id from `GET /v1/events` without reconnecting, and marks their messages as delivered. Any node accepts the request, and it is safe to repeat.
         */
        post: operations["acknowledgeEvents"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/exports": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Create a data export
         * @description Exports all data that the cluster stores about you. Repeating the request within an hour returns the same task.
         */
        post: operations["beginExport"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/exports/{task_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Download a data export
         * @description Returns one JSON object per line (`application/x-ndjson`). Each object has a single field that names its type: `export`, `user`, `account`, `session`, `device`, `settings`, `notification_preferences`, `block`, `user_group`, `sidebar_section`, `saved_message`, `reminder`, `scheduled_message`, `api_key`, `thread`, `person` or `message`, with fields as in the corresponding routes. Each thread is followed by the names of its participants and by its messages, oldest first. Encrypted content is exported as stored; other messages have a readable `text` field. The last line is an `end` object. If it is missing, the download was interrupted and can be retried. The export of a thread has only `export`, `thread`, `person`, `message` and `end` lines, or is an HTML page (`text/html`). The export of a tenant is a zip archive.
         */
        get: operations["downloadExport"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/graphql": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Run a GraphQL query, or open a GraphQL WebSocket
         * @description Runs a query; mutations require POST. A WebSocket upgrade with the subprotocol `graphql-transport-ws` opens a connection for subscriptions, which can also authenticate in `connection_init`.
         */
        get: operations["queryGraphql"];
        put?: never;
        /**
         * Run a GraphQL query or mutation
         * @description Each field requires the scope, and counts toward the rate limit, of the equivalent REST operation.
         */
        post: operations["executeGraphql"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/imports": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Import an export of Slack, Mattermost, Stream or a tenant
         * @description Requires the admin role or a backend key. A backend can import only Stream's files and the exports of tenants, whose users keep their ids and get no accounts. Without `Messenger-Tenant`, a key for all tenants imports each team into the tenant of that name. Upload the archive to `/v1/media` or `/v1/assets` first. The task imports its conversations into channels and other server-readable threads, with their authors, times, replies, mentions, pins, reactions and files, and keeps custom properties as metadata. Imported messages are not sent to devices, notifications or webhooks, and importing the same archive again creates nothing twice. The task's `result` has the counts, and lists the guests and what was skipped or changed. A damaged archive fails the task before anything is stored, with an error that names the file and the line. If the import would give history to existing accounts by their addresses or usernames, or deactivate accounts that are in use, it stores nothing: the task fails with `conflict`, `result.proposals` has their number, and its output lists them for you to confirm.
         */
        post: operations["beginImport"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/imports/{task_id}/confirmation": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Confirm an import's proposals
         * @description Requires the admin role. Continues your import that has ended with proposals, as a new task with the same archive and options. It covers exactly the `proposal` lines in the output of that task. A proposal without `doubts` is accepted unless `reject` names it, and one with `doubts` only if `accept` names it. The person of a rejected match gets a new account. If further proposals have arisen meanwhile, the new task ends with all proposals again.
         */
        post: operations["confirmImport"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/inbox": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List your inbox
         * @description Returns the messages that mention you, the replies in reply threads that you follow, and the reactions to your messages, newest first. A reply that mentions you is listed once, as a mention.
         */
        get: operations["listInbox"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/inbox/seen": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Mark the reactions in your inbox as seen
         * @description Mentions and replies stay unread until you mark their thread or reply thread as read.
         */
        post: operations["markInboxSeen"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/incoming-webhooks": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Post to an incoming webhook
         * @description Posts a message in the format of Slack's incoming webhooks. Send the webhook's secret in `Messenger-Secret`, or as `Authorization: Bearer`. The body is JSON with any content type, or a URL-encoded or multipart form with the JSON in `payload`.
         */
        post: operations["postToIncomingWebhook"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/incoming-webhooks/{secret}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Post to an incoming webhook's URL
         * @description The same as `POST /v1/incoming-webhooks`, for tools that cannot set a header. Nodes never log this URL, but a proxy in front of them may.
         */
        post: operations["postToIncomingWebhookUrl"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/interactions": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Submit a form or click a private message
         * @description Delivers the interaction to the bot that sent the `form` or `private_message` frame, and waits up to 3 seconds for its response. It also requires `chat.read`. Do not retry automatically.
         */
        post: operations["createInteraction"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/interactions/form-updates": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Update an open form
         * @description Replaces one of your forms, if its user still has it open.
         */
        post: operations["updateForm"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/interactions/responses": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Respond to an interaction
         * @description Any action acknowledges a click. A form submission is completed by `acknowledge`, `form_errors`, `replace_form`, `push_form` or `close_forms`, within 3 seconds. `open_form` is valid for a minute after the interaction, and the other actions for 30 minutes.
         */
        post: operations["respondToInteraction"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/invites/accept": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Accept an invite
         * @description Joins the thread, or requests to join it if the invite requires approval. A participant who accepts an invite does not consume a use.
         */
        post: operations["acceptThreadInvite"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/invites/preview": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Preview an invite
         * @description Describes the thread without joining it. This is a POST so that the code stays out of URLs.
         */
        post: operations["previewThreadInvite"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/media": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Create a resumable upload
         * @description Implements version 1.0 of the tus protocol (https://tus.io), which has client libraries for most languages. Use it for files over 16 MiB and on unreliable networks. Send the bytes to the path in `Location`, on any node. A completed upload is the same as a file uploaded with `POST /v1/assets`; its id is the last segment of `Location`.
         */
        post: operations["createUpload"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/media/{asset_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Retrieve the progress of an upload
         * @description Returns the progress in the `Upload-Offset` and `Upload-Length` headers. Intended for use with `HEAD`.
         */
        get: operations["getUpload"];
        put?: never;
        post?: never;
        /** Cancel an upload */
        delete: operations["endUpload"];
        options?: never;
        head?: never;
        /**
         * Continue an upload
         * @description The `Upload-Offset` response header contains the new offset. If the connection is lost, get the current offset with `HEAD` and resume from there. A client that cannot send `PATCH` can send `POST` with `X-HTTP-Method-Override: PATCH`.
         */
        patch: operations["continueUpload"];
        trace?: never;
    };
    "/v1/messages/{message_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve a message */
        get: operations["getMessage"];
        put?: never;
        post?: never;
        /**
         * Delete a message
         * @description The sender can delete a message within the thread's `delete_seconds` (15 minutes by default), and group admins can delete the messages of others at any time. The content is removed, but the message keeps its position in the thread and its recipients. Deleting it again returns 204. A system message can be deleted at any time, but only by a key of its sender with the `system` scope.
         */
        delete: operations["deleteMessage"];
        options?: never;
        head?: never;
        /**
         * Edit a message or its metadata
         * @description Only the sender can edit a message, within the thread's `edit_seconds` (15 minutes by default). Send `content` in a server-readable thread, and `ciphertext` or `envelopes` in an encrypted one. The previous version stays in the edit history. An edit without `card` removes the message's card. A request with only `metadata` has no time limit, and does not mark the message as edited. A system message can be edited at any time, but only by a key of its sender with the `system` scope.
         */
        patch: operations["editMessage"];
        trace?: never;
    };
    "/v1/messages/{message_id}/edits": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List a message's versions
         * @description Returns the last 50 versions, oldest first and ending with the current one. The history is deleted with the message.
         */
        get: operations["listEdits"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/messages/{message_id}/link-previews/{preview_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /**
         * Remove a link preview
         * @description The sender can remove a preview at any time. The link gets no new preview in this message, even after an edit. The request also succeeds if the message has no such preview.
         */
        delete: operations["removeLinkPreview"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/messages/{message_id}/poll/close": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Close a poll
         * @description Permanently ends the voting. The sender and the thread's admins can close a poll. Closing it again has no effect.
         */
        post: operations["closePoll"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/messages/{message_id}/poll/vote": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /**
         * Vote in a poll
         * @description Replaces your vote. An empty list withdraws it. All participants receive a `poll` frame with the new counts, which does not identify you.
         */
        put: operations["voteInPoll"];
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/messages/{message_id}/poll/votes": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List the votes in a poll
         * @description Returns votes in order of user id, except those of deleted users and those cast while you blocked the voter. Fails with 403 if the poll is anonymous.
         */
        get: operations["listPollVotes"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/messages/{message_id}/reactions": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Add a reaction */
        post: operations["addReaction"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/messages/{message_id}/reactions/{emoji}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /** Remove a reaction */
        delete: operations["removeReaction"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/messages/{message_id}/recipients": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List a message's recipients
         * @description Returns the delivery state for each user who was a participant when the message was sent, except the sender.
         */
        get: operations["listRecipients"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/messages/{message_id}/reply-thread": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Retrieve a reply thread
         * @description Returns the root message, the number of replies under it, and your own state. To get the replies, list the thread's messages with `root_id`.
         */
        get: operations["getReplyThread"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        /**
         * Follow a reply thread or mark it as read
         * @description Followers are notified of new replies, and have an unread count for them. You follow a reply thread automatically if you wrote its root, reply in it, are mentioned in a reply, or if it is in a one-to-one thread. The read position never moves backward, and other users cannot see it.
         */
        patch: operations["updateReplyThread"];
        trace?: never;
    };
    "/v1/moderation/messages/{message_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /**
         * Delete a message as a moderator
         * @description Removes the content of a message in any thread. The message keeps its position, and devices receive a `del` frame with the reason `moderator`. Deleting it again returns 204. For admins, moderators and API keys with the `moderation` scope.
         */
        delete: operations["moderateMessage"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/moderation/reports": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List reports
         * @description For admins, moderators and API keys with the `moderation` scope.
         */
        get: operations["listReports"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/moderation/suspensions/{user_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /**
         * Suspend a user
         * @description Closes the user's connections and rejects their requests on all nodes until the suspension is lifted. Admins cannot be suspended, and moderators cannot suspend other moderators.
         */
        put: operations["suspendUser"];
        post?: never;
        /** Unsuspend a user */
        delete: operations["unsuspendUser"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/moderation/threads/{thread_id}/incoming-webhooks/{incoming_webhook_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /**
         * Revoke an incoming webhook as a moderator
         * @description Revokes an incoming webhook of any thread, such as the `author` of a reported message. Its creator is not affected. Revoking it again returns 204. For admins, moderators and API keys with the `moderation` scope.
         */
        delete: operations["moderateIncomingWebhook"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/notifications/devices": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Register a device for push notifications
         * @description The calling device is notified when a message arrives while it is not connected. iOS and Android apps send the `device_token` issued by the operating system; browsers and UnifiedPush clients send a `subscription`. Call this at every app start, because tokens change. The registration is deleted with the device. Also requires the `chat.read` scope.
         */
        post: operations["registerForNotifications"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/notifications/devices/{device_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /** Unregister a device from push notifications */
        delete: operations["endNotifications"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/notifications/mail": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve your mail preferences */
        get: operations["getMailPreferences"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        /**
         * Update your mail preferences
         * @description Omitted fields are unchanged.
         */
        patch: operations["updateMailPreferences"];
        trace?: never;
    };
    "/v1/notifications/preferences": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Retrieve your notification preferences
         * @description To mute a single thread or set its level, use `PATCH /v1/threads/{thread_id}/me`.
         */
        get: operations["getNotificationPreferences"];
        /**
         * Update your notification preferences
         * @description The preferences apply to all your devices. During `quiet_hours`, notifications are silent. If `levels`, `keywords` or `paused_until` is omitted, it is unchanged.
         */
        put: operations["setNotificationPreferences"];
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        /**
         * Update some of your notification preferences
         * @description Omitted fields are unchanged. For a token without `chat.read`, the response shows the defaults in place of the omitted fields.
         */
        patch: operations["updateNotificationPreferences"];
        trace?: never;
    };
    "/v1/notifications/test": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Send a test notification
         * @description Sends a push notification to the calling device, even if the device is connected or your preferences would suppress it, and reports the outcome. A user can send five tests per minute.
         */
        post: operations["sendTestNotification"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/notifications/unsubscribe": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Show the page that unsubscribes from digests
         * @description For browsers. The page asks for confirmation, and changes nothing.
         */
        get: operations["showUnsubscribePage"];
        put?: never;
        /**
         * Unsubscribe from digests
         * @description The one-click unsubscribe of RFC 8058, for mail providers and the confirmation page. The body is ignored.
         */
        post: operations["unsubscribeFromDigests"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/notifications/web-key": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Retrieve the Web Push public key
         * @description Pass the key as `applicationServerKey` to `pushManager.subscribe()`. It is the same on every node and never changes.
         */
        get: operations["getNotificationWebKey"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/openapi.json": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve the OpenAPI document */
        get: operations["openapi"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/prekeys": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Claim the prekeys of many users
         * @description Lists the devices of up to 250 users, and consumes one one-time prekey of each kind for up to 2,000 of those devices. Each key is returned only once. A retry with the same `Idempotency-Key` and body returns the same keys. Every 25 users count as one key fetch, and the limit for each pair of users still applies.
         */
        post: operations["claimKeys"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/realtime": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Open a realtime connection
         * @description Opens a WebSocket. Authenticate with the `Authorization` header, with the subprotocols `messenger.v1, bearer.<token>`, or by sending `{"t":"auth","token":…}` as the first frame within 5 seconds.
         */
        get: operations["connect"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/reply-threads": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List the reply threads that you follow
         * @description Returns reply threads from all your threads, latest reply first. In each thread, only the 2,000 newest roots that you have followed are considered.
         */
        get: operations["listFollowedReplyThreads"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/reports": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Report a message, thread or user
         * @description You can report a thread that you participate in, a message in such a thread, or a user who shares a thread with you. Moderators see who sent the message, when, and in which thread. They can read it only if the server can, and until it is deleted. Reports are kept for 90 days, up to the latest 100 per user.
         */
        post: operations["report"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/search/messages": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Search messages
         * @description Searches the messages that you can read in your server-readable threads, ignoring case and accents. It also searches public channels that you have not joined, unless you are a guest or use an API key or an app. Results are ordered by score, and then newest first. End-to-end encrypted threads are not searched. To request the next page, repeat the same parameters with `cursor`.
         */
        get: operations["searchMessages"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/slack-apps": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List the Slack apps that you can use
         * @description Returns the shortcuts of each app, and whether it has a Home tab and an assistant. The list can be 2 seconds old. A guest receives only the apps whose bots are in the guest's threads.
         */
        get: operations["listInstalledApps"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/tasks/{task_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve a task */
        get: operations["getTask"];
        put?: never;
        post?: never;
        /**
         * Cancel a task
         * @description Stops a running task at its next checkpoint. Work that is already done is not undone. Cancelling the task again returns 200. A task that is ready or has failed returns 409 `conflict`.
         */
        delete: operations["cancelTask"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/tasks/{task_id}/output": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Download a task's output
         * @description Returns the lines that the task has written so far, as one JSON object per line (`application/x-ndjson`). A user batch writes the result of each item. If the output exceeded its size limit, the last line is `{"truncated":true}`.
         */
        get: operations["downloadTaskOutput"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List your threads
         * @description Threads are sorted by latest activity, newest first, as of the request for the first page. For a service account in more than 1,000 threads, a thread that becomes active moves to the first page even while you are paging, and a page can be short or empty without being the last.
         */
        get: operations["listThreads"];
        put?: never;
        /**
         * Create a thread
         * @description The creator is always a participant, whether listed or not. Two users have only one one-to-one thread of each `encryption`: creating it again returns 200 with the existing thread. If message requests are enabled, the thread is a request for each user who shares no thread with the creator. An `Idempotency-Key` that created a group never expires: reusing it with a different body returns 422 `idempotency_key_reused`. Only a new thread counts toward the `threads` rate limit, from which service accounts are exempt. A `CHANNEL` is always server-readable, requires a title, and can start without other participants.
         */
        post: operations["createThread"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve a thread */
        get: operations["getThread"];
        put?: never;
        post?: never;
        /**
         * Delete a thread
         * @description Hides the thread at once, and removes all participants. It can be restored for a day, and is then erased unless a legal hold applies. Server admins and backend keys can delete any thread. The admins of a group or channel can delete it unless it is a default channel or the backend created it. Repeating the request returns 204.
         */
        delete: operations["deleteThread"];
        options?: never;
        head?: never;
        /**
         * Update a group
         * @description By default, only admins can change the title, description, picture and metadata; see the thread's `rules`. In a one-to-one thread, either participant can change the metadata and nothing else. Omitted fields are unchanged, and null clears a field.
         */
        patch: operations["updateThread"];
        trace?: never;
    };
    "/v1/threads/{thread_id}/app-events": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Open an app or start an assistant thread
         * @description Notifies the Slack app of a server-readable 1:1, and waits up to 3 seconds for the acknowledgement. It also requires `chat.read`. Do not retry `assistant_started` automatically, because each request creates a root message.
         */
        post: operations["reportAppEvent"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/app-home": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Get an app's Home tab
         * @description Returns the view that a Slack app has published for you. The thread is your server-readable 1:1 with its bot.
         */
        get: operations["getAppHome"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/bans": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List banned users
         * @description Only admins can list the bans of a group or channel.
         */
        get: operations["listBans"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/bans/{user_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /**
         * Ban a user
         * @description Removes the user if they are a participant, and prevents them from joining or being added until an admin lifts the ban.
         */
        put: operations["banUser"];
        post?: never;
        /**
         * Lift a ban
         * @description The user is not added again. Lifting a ban that does not exist also returns 204.
         */
        delete: operations["unbanUser"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/commands": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List a thread's slash commands
         * @description Returns the commands that the other participants have registered, sorted by name. The list is empty in an end-to-end encrypted thread.
         */
        get: operations["listThreadCommands"];
        put?: never;
        /**
         * Run a private slash command
         * @description Sends a command that is listed as `private` to its bot, and waits up to 3 seconds for the acknowledgement. No message is stored. A request that repeats an `Idempotency-Key` fails, so the command never runs twice.
         */
        post: operations["runCommand"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/deleted-for-me": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List the messages that you deleted for yourself
         * @description Returns up to 100 ids in the order of deletion, so that a device can erase its own copies.
         */
        get: operations["listMessagesDeletedForMe"];
        put?: never;
        /**
         * Delete messages for yourself
         * @description Permanently removes messages from your history, search results and unread counts. Other participants still see them. All your devices receive a `me` frame with a higher `deleted_for_me`. Repeating the request has no effect.
         */
        post: operations["deleteMessagesForMe"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/devices": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List the devices of a thread
         * @description Returns every participant's devices, and the `device_list_version` to name when you encrypt a message once for all of them. The version changes when a participant or device is added or removed, when a device publishes another identity or attestation, when the membership log grows, and when a block between you and a participant begins or ends.
         */
        get: operations["listThreadDevices"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/exports": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Export a thread
         * @description Creates a task that exports the messages that you can see in the thread, up to the time of this request. When the task is ready, download the export from its `url`. Also requires the `chat.read` scope.
         */
        post: operations["exportThread"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/incoming-webhooks": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List incoming webhooks
         * @description Returns your incoming webhooks in the thread. A group admin gets those of all participants.
         */
        get: operations["listIncomingWebhooks"];
        put?: never;
        /**
         * Create an incoming webhook
         * @description Creates a secret that posts into this server-readable thread under its own name. It is valid until you revoke it, leave the thread or change your password. If you create it with an API key, it ends with that key instead of the password. Returns 409 `conflict` in an end-to-end encrypted thread.
         */
        post: operations["createIncomingWebhook"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/incoming-webhooks/{incoming_webhook_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /**
         * Revoke an incoming webhook
         * @description Its creator and group admins can revoke an incoming webhook. Revoking it again returns 204.
         */
        delete: operations["revokeIncomingWebhook"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/invites": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List invite links
         * @description Returns your invites for the thread. An admin gets those of all participants.
         */
        get: operations["listThreadInvites"];
        put?: never;
        /**
         * Create an invite link
         * @description Requires the right to add participants, and the link stops working when you lose that right. A link that an API key creates also ends with that key. Apps cannot create links. The web client opens `/#invite=CODE`.
         */
        post: operations["createThreadInvite"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/invites/{thread_invite_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /**
         * Revoke an invite link
         * @description Its creator and admins can revoke an invite, which also deletes its pending requests. Revoking it again returns 204.
         */
        delete: operations["revokeThreadInvite"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/join-requests": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List requests to join
         * @description Only admins can list the requests. A request expires after 30 days.
         */
        get: operations["listJoinRequests"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/join-requests/{user_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /**
         * Decline or withdraw a request to join
         * @description Admins can decline any request, and a user can withdraw their own. Deleting a request that does not exist also returns 204.
         */
        delete: operations["deleteJoinRequest"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/join-requests/{user_id}/approve": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Approve a request to join
         * @description Only admins can approve a request. Approving a user who is already a participant also returns 204.
         */
        post: operations["approveJoinRequest"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/limits": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve a thread's limits */
        get: operations["getThreadLimits"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        /**
         * Update a thread's limits
         * @description Only admins of a group or channel can change its limits, which override the cluster's. Time limits also apply to existing messages. Lowering `max_pins` keeps the existing pins.
         */
        patch: operations["updateThreadLimits"];
        trace?: never;
    };
    "/v1/threads/{thread_id}/me": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        /**
         * Update your thread settings
         * @description The settings apply to all your devices and are not visible to other users. Omitted fields are unchanged. A new message unarchives a thread, unless the thread is muted. Hiding a one-to-one thread removes it from your list until the next message, and permanently hides its existing messages from you. Set `state` to accept or decline a message request; sending a message also accepts it. Declining a group request leaves the group.
         */
        patch: operations["updateThreadSettings"];
        trace?: never;
    };
    "/v1/threads/{thread_id}/membership-log": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Read the membership log
         * @description In a signed group, clients share keys only with the participants whom this log adds. The SDKs read and verify it automatically. The log of any other thread is empty.
         */
        get: operations["getMembershipLog"];
        put?: never;
        /**
         * Append to the membership log
         * @description The server does not verify the entry, and does not change the participants. Repeating a request also returns 204. A log holds up to 10,000 entries and 4 MiB. A participant who is not an admin can append up to 256 entries and 64 KiB.
         */
        post: operations["appendToMembershipLog"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/messages": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List messages
         * @description Returns a thread's messages, newest first. With `since`, they are returned oldest first; with `changed_since`, in order of their latest change. Specify at most one of `before`, `since` and `changed_since`. `until` can be used alone or with `since`. Specify at most one of the filters `root_id`, `replies` and `media`, and none with `changed_since`.
         */
        get: operations["listMessages"];
        put?: never;
        /**
         * Send a message
         * @description Send `content` in a server-readable thread, and `ciphertext` or `envelopes` in an encrypted one. `client_seq` is the device's own sequence number for the message in the thread, and a stateless sender can omit it. Reusing it with a different `Idempotency-Key` returns 409 `duplicate_client_seq`, and the error includes the fields of the existing message. The exception is a message that FAILED for a recipient less than 24 hours ago: the same body with a new key resends it to those recipients and returns 202 with the same message, `id` and `seq`. Recipients get the resent message through `changed_since` and on reconnect, but not through `since`. With `envelopes`, each device receives only its own envelope. If the envelopes do not match the participants' devices, the request returns 409 `device_mismatch` and has no effect; the key and `client_seq` can be reused with a different body. With `device_list_version`, every device without an envelope receives `ciphertext`, and the request returns 409 `device_mismatch` if the thread's device list has changed. If the cluster has a send hook, it can change `content` and poll options, or reject the message with 403 `forbidden`. An API key with the `system` scope can post `content_type: "system"` into any server-readable thread.
         */
        post: operations["sendMessage"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/messages/{message_id}/interaction-token": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Get the interaction token of a slash command
         * @description Returns a token with which the invoked bot can reply privately or open a form. Its time limits count from the message. It also requires `chat.read`.
         */
        post: operations["createCommandToken"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/messages/{message_id}/interactions": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Click a button or choose from a menu
         * @description Delivers the click to the message's sender, and waits up to 3 seconds for the acknowledgement. It also requires `chat.read`. Do not retry automatically, because every request is a new click.
         */
        post: operations["clickCard"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/messages/{message_id}/stream": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Get the text of a streamed reply so far
         * @description Returns the stored text followed by the text that was appended since. Use it when you first display an open stream, and when a `chunk` frame begins after the text that you have.
         */
        get: operations["getStream"];
        put?: never;
        /**
         * Append to a streamed reply
         * @description Adds text to a message that you sent with `streaming`. Connected readers receive it in a `chunk` frame. The text is not durable until a checkpoint or the end of the stream stores it. Check `state` and `accepted` in the response.
         */
        post: operations["appendToStream"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/messages/{message_id}/stream/finish": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Finish a streamed reply
         * @description Stores the final text and closes the stream. Only the sender can finish it. If the stream is already closed, the message is returned unchanged.
         */
        post: operations["finishStream"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/messages/{message_id}/stream/stop": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Stop a streamed reply
         * @description Closes the stream with its text so far. Any participant who can read the message can stop it. The response to the sender's next append has the state `stopped`. If the stream is already closed, the message is returned unchanged.
         */
        post: operations["stopStream"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/messages/batch": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Send a batch of messages
         * @description Sends up to 100 messages in the order of `items`. Each item is the body of a single send with an `idempotency_key`, which is interchangeable with the `Idempotency-Key` header of a single send, and counts as one send toward rate limits. Each result has the status and the message or error that a single send would return. With `atomic`, either all messages are stored or none: if an item is rejected, the other items have the error 409 `conflict`. The contents, envelopes and attachments of an atomic batch can total up to 512 KiB.
         */
        post: operations["sendMessages"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/participants": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List a thread's participants
         * @description Admins come first, and then the other participants, each in the order in which they joined. This is the only complete list of a channel's members. If the channel has `hide_members` and you are not its admin, it has only the admins and you.
         */
        get: operations["listParticipants"];
        put?: never;
        /**
         * Add participants to a group
         * @description By default, only admins can add participants; see the thread's `rules`. Users who are already participants are unchanged.
         */
        post: operations["addParticipants"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/participants/{user_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /**
         * Remove a participant or leave a group
         * @description Admins can remove other participants. Any participant can leave by passing their own user id (`me` is not accepted). When the last active admin leaves, another active participant becomes admin. Removing a user who has already left also returns 204.
         */
        delete: operations["removeParticipant"];
        options?: never;
        head?: never;
        /**
         * Appoint or dismiss an admin
         * @description Admins can change the role of any participant, including their own. The last admin cannot be dismissed.
         */
        patch: operations["updateParticipant"];
        trace?: never;
    };
    "/v1/threads/{thread_id}/pins": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List pinned messages */
        get: operations["listPins"];
        put?: never;
        /**
         * Pin a message
         * @description Any participant can pin a message, unless the thread's `rules` reserve that for admins. The thread's `max_pins` limits their number, to 3 by default.
         */
        post: operations["addPin"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/pins/{message_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /** Unpin a message */
        delete: operations["removePin"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/private-messages": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Send a private message
         * @description Shows a message to one participant of a server-readable thread, on the devices that are connected now. It is not stored. The caller must use an API key.
         */
        post: operations["sendPrivateMessage"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/read": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Mark a thread as read
         * @description Marks all messages up to the given one as read, and therefore also as delivered. The read position never moves backward.
         */
        post: operations["markRead"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/reply-threads": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List a thread's reply threads
         * @description Returns the messages that have replies, newest root first.
         */
        get: operations["listReplyThreads"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/restore": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Restore a deleted thread
         * @description The participants return with their roles and history. Server admins, backend keys and the user who deleted the thread can restore it until its erasure starts.
         */
        post: operations["restoreThread"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/retention": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve a thread's retention */
        get: operations["getThreadRetention"];
        /**
         * Set a thread's retention
         * @description Only admins of a group or channel can set its maximum age. Older messages, including existing ones, are erased permanently with their files. A lower maximum age of the cluster takes precedence. A first or shorter age is pending first, for a day by default. To cancel it, set the active age again.
         */
        put: operations["setThreadRetention"];
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/retention/preview": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Preview a thread's retention
         * @description Counts the messages that a maximum age would erase, without changing anything. Only admins of the group or channel can request it.
         */
        get: operations["previewThreadRetention"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/rules": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        /**
         * Change who may do what
         * @description Only admins can change the rules of a group or channel. Reserving `add_members` for admins revokes the invite links of other participants.
         */
        patch: operations["updateThreadRules"];
        trace?: never;
    };
    "/v1/threads/{thread_id}/scheduled-messages": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Schedule a message
         * @description Server-readable threads only. Your rights are checked again when the message is due. If it is rejected then, it stays in your list as `failed`. You can have up to 100 scheduled messages.
         */
        post: operations["scheduleMessage"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/threads/{thread_id}/shortcuts": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Run an app's shortcut
         * @description Delivers a shortcut from a server-readable thread, and waits up to 3 seconds for the acknowledgement. A message shortcut sends the message to the app, even if its bot is not a member. It also requires `chat.read`. Do not retry automatically.
         */
        post: operations["runShortcut"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/unread": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Retrieve your unread counts
         * @description Returns totals for a badge, and the count of each thread that has unread messages. Muted and archived threads are listed, but are not included in the totals.
         */
        get: operations["getUnread"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/unread/messages": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List your unread messages
         * @description Returns the threads that have unread messages or that you marked as unread, most recently active first. Muted threads, archived threads and message requests are omitted, and so are replies under a root.
         */
        get: operations["listUnreadMessages"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/user-groups": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List user groups
         * @description Returns groups in order of creation. To mention one, send its id in `group_mentions`.
         */
        get: operations["listUserGroups"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/user-groups/{group_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Retrieve a user group
         * @description An admin also receives its role, external id and channels.
         */
        get: operations["getUserGroup"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/user-groups/{group_id}/members": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List the members of a user group
         * @description Returns user ids in ascending order.
         */
        get: operations["listUserGroupMembers"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Retrieve multiple users
         * @description Returns the users in the order requested. Users who have never signed in are omitted.
         */
        get: operations["listUsers"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Retrieve a user
         * @description For a user whose tokens come from an external issuer, the profile is created on their first request from the token's standard claims.
         */
        get: operations["getUser"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user_id}/devices": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List a user's devices */
        get: operations["listDevices"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user_id}/messages": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List the messages of your 1:1 with a user
         * @description Returns the messages newest first, or oldest first with `after_id`. If you have no 1:1 with the user, the request fails with 404.
         */
        get: operations["listDirectMessages"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user_id}/prekeys": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Claim a user's prekeys
         * @description Consumes one one-time prekey of each kind for each of the user's devices. Each key is returned only once. A retry with the same `Idempotency-Key` returns the same keys.
         */
        get: operations["takeKeys"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/{user_id}/presence": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Retrieve a user's presence
         * @description Available to users who share a thread with the user, unless either of them hides their presence. A user who hides only their online status is always `offline`. If the user hides only their last-seen time, `last_seen` is null.
         */
        get: operations["getPresence"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/batch": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Retrieve the user whose id is batch
         * @description `batch` is a valid user id, so this request behaves like `GET /v1/users/{user_id}`.
         */
        get: operations["getUserNamedBatch"];
        put?: never;
        /**
         * Create a batch of users
         * @description Creates up to 100 accounts and returns the result of each item. Requires the admin role. With `async`, a task creates up to 10,000 accounts without passwords, and writes the result of each item to its output. Repeating an item with the same `idempotency_key` returns the same user. The `Idempotency-Key` header identifies the task of an asynchronous batch.
         */
        post: operations["createUsers"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/directory": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List users by name
         * @description Returns the users who have a name, sorted by name, ignoring case and accents. Users who opted out of search, and users who have blocked you, are not returned.
         */
        get: operations["listUserDirectory"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve your profile */
        get: operations["getMe"];
        put?: never;
        post?: never;
        /**
         * Delete your account
         * @description Deletion is permanent. Your tokens and keys are revoked and your connections closed immediately on every node, and your profile is deleted. Within moments or minutes, you are removed from all threads, and your username and email address become available to others. The user id is never reused: requests with a token for it, including a retry of this request, fail with `account_deleted`. Only an admin can delete an account that a directory manages.
         */
        delete: operations["deleteMe"];
        options?: never;
        head?: never;
        /**
         * Update your profile
         * @description Omitted fields are unchanged, and null clears a field. Users who share a thread with you receive a `user` frame. Users that you have blocked cannot see your status message.
         */
        patch: operations["updateMe"];
        trace?: never;
    };
    "/v1/users/me/access": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Retrieve your links and their history
         * @description A client should notify the user of each change that it has not displayed on this device. Changes are recorded from cluster version 11.
         */
        get: operations["getOwnAccess"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/access/undo": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * End a link that you do not recognize
         * @description Undoes a relink, signs out all your devices including this one, and asks the admins for a review.
         */
        post: operations["undoOwnRelink"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/apps": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List authorized apps */
        get: operations["listApps"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/apps/{client_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /**
         * Revoke an app's access
         * @description Revokes the app's tokens and closes its connections.
         */
        delete: operations["removeApp"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/blocks": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List blocked users */
        get: operations["listBlocks"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/blocks/{user_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /**
         * Block a user
         * @description Applies to everything that is accepted after the response. The blocked user's messages fail for you, and you never see their messages, edits, reactions or title changes. You see a group that they create only after another participant writes in it. Neither of you sees the other's typing indicator or presence. Any user can be blocked, and blocking a user again returns 204.
         */
        put: operations["block"];
        post?: never;
        /**
         * Unblock a user
         * @description Messages that failed stay failed until their sender resends them. Anything else that was hidden stays hidden.
         */
        delete: operations["unblock"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/commands": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List your slash commands */
        get: operations["getCommands"];
        /**
         * Register slash commands
         * @description Replaces your commands. They are available in every server-readable thread that you are in. A message that starts with one of them triggers your `command.invoked` webhook event. Names must be unique.
         */
        put: operations["setCommands"];
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/contacts": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve your contact setting */
        get: operations["getContacts"];
        /**
         * Update your contact setting
         * @description Controls who can add you to new threads. With `known`, only users who share a thread that you have accepted can add you. Requests from other users fail with `contact_refused`. Existing threads are not affected.
         */
        put: operations["setContacts"];
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/data": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List your private data
         * @description Returns the entries that your devices share with each other, sorted by name. Clients encrypt the values.
         */
        get: operations["listData"];
        put?: never;
        /**
         * Update your private data
         * @description Applies all changes atomically. An entry without a value is deleted. With `only_new`, the request fails with `conflict` if any of the entries already exists.
         */
        post: operations["changeData"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/devices/{device_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /**
         * Delete a device
         * @description Deletes the keys of one of your devices, revokes its existing tokens (401 `device_revoked`) and closes its connections (4401). A token with a later `iat` restores the device; `iat` may include fractional seconds. Deleting `~backup-device` revokes no token.
         */
        delete: operations["deleteDevice"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/devices/{device_id}/prekeys": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Count a device's prekeys */
        get: operations["countKeys"];
        /**
         * Publish prekeys
         * @description Publishes the keys of the calling device. The identity key, signed prekey and last-resort keys replace the existing ones. One-time prekeys are added by `key_id`. A `key_id` that has already been claimed is always ignored. A request without `attestation` removes the stored one. Your own devices can also publish the keys of `~backup-device`, without one-time prekeys.
         */
        put: operations["publishKeys"];
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/identities": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List your linked identity providers */
        get: operations["listIdentities"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/identities/{provider}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Link an identity provider
         * @description Takes the same proof of identity as signing in with the provider. A SAML provider requires cluster version 12. Also requires the `chat.read` scope.
         */
        post: operations["linkIdentity"];
        /**
         * Unlink an identity provider
         * @description Signed-in devices stay signed in. If your account has no password and no other provider, set a password first.
         */
        delete: operations["unlinkIdentity"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/keys": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List your API keys
         * @description Operators create API keys for use by programs.
         */
        get: operations["listApiKeys"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/keys/{device_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /**
         * Revoke an API key
         * @description Also closes the connections that use the key.
         */
        delete: operations["revokeApiKey"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/privacy": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve your privacy settings */
        get: operations["getPrivacy"];
        /**
         * Update your privacy settings
         * @description Omitted settings are unchanged; at least one is required. If you hide both `last_seen` and `online_status`, you cannot see the presence of other users.
         */
        put: operations["setPrivacy"];
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/reminders": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List your reminders
         * @description Includes reminders that have fired. Reminders of messages that were deleted, or that you can no longer read, are removed from the list.
         */
        get: operations["listReminders"];
        put?: never;
        /**
         * Create a reminder
         * @description When the reminder is due, your devices receive a `changed` frame and a push notification. You can have up to 200 reminders.
         */
        post: operations["createReminder"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/reminders/{reminder_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /**
         * Delete a reminder
         * @description Succeeds even if the reminder does not exist.
         */
        delete: operations["deleteReminder"];
        options?: never;
        head?: never;
        /**
         * Reschedule a reminder
         * @description A reminder that has fired fires again at the new time.
         */
        patch: operations["snoozeReminder"];
        trace?: never;
    };
    "/v1/users/me/saved": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List your saved messages
         * @description Messages that were deleted, or that you can no longer read, are removed from the list.
         */
        get: operations["listSavedMessages"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/saved/{message_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        /**
         * Save a message
         * @description You can save up to 1,000 messages. Saving a message again has no effect.
         */
        put: operations["saveMessage"];
        post?: never;
        /**
         * Remove a saved message
         * @description Succeeds even if the message is not saved.
         */
        delete: operations["unsaveMessage"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/scheduled-messages": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List your scheduled messages
         * @description A message leaves the list when it has been sent.
         */
        get: operations["listScheduledMessages"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/scheduled-messages/{scheduled_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /**
         * Cancel a scheduled message
         * @description If the request succeeds, the message is never sent. It returns 409 `conflict` while the message is being sent, and 404 after it has been sent.
         */
        delete: operations["cancelScheduledMessage"];
        options?: never;
        head?: never;
        /**
         * Update a scheduled message
         * @description Setting `send_at` also schedules a failed message again. The request returns 409 `conflict` while the message is being sent, and 404 after it has been sent.
         */
        patch: operations["updateScheduledMessage"];
        trace?: never;
    };
    "/v1/users/me/sessions": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List your sessions */
        get: operations["listSessions"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/sessions/{device_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /**
         * Sign out a device
         * @description Deletes the device: its tokens are revoked, its keys are deleted and its connections are closed.
         */
        delete: operations["endSession"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/sidebar": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve your sidebar sections */
        get: operations["getSidebar"];
        /**
         * Replace your sidebar sections
         * @description Fails with `conflict` if another device has changed the sections since you retrieved them. Your devices receive a `changed` frame.
         */
        put: operations["setSidebar"];
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/two-factor": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List your second factors */
        get: operations["getTwoFactor"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/two-factor/confirm": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Confirm your identity
         * @description Returns the confirmation that changes to your second factors need. If you have no second factor, send your `password`; without a password, you must have signed in within the last ten minutes. If you have one, the request fails with `two_factor_required`: repeat it with that `challenge` and a `code` or a `passkey`.
         */
        post: operations["confirmIdentity"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/two-factor/factors": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Add a second factor
         * @description An account can have one authenticator app, which a new one replaces, and up to ten passkeys. The first factor turns two-factor sign-in on, and your other devices must sign in again.
         */
        post: operations["addFactor"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/two-factor/factors/{factor_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        post?: never;
        /**
         * Remove a second factor
         * @description Removing the last factor turns two-factor sign-in off and deletes the recovery codes. That is rejected if the cluster requires two-factor sign-in for your account.
         */
        delete: operations["removeFactor"];
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/two-factor/recovery-codes": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /** Replace your recovery codes */
        post: operations["replaceRecoveryCodes"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/me/two-factor/setup": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Start adding a second factor
         * @description Returns the secret for an authenticator app and the options for a passkey. Nothing changes until you answer the challenge.
         */
        post: operations["startFactorSetup"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/users/search": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Search for users
         * @description Matches prefixes of usernames and of display, first and last names, ignoring case and accents. If the query has several words, each must be a prefix of a word in these names. Users who opted out of search, and users who have blocked you, are not returned.
         */
        get: operations["searchUsers"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/webhooks": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List webhooks
         * @description Admins get the webhooks outside tenants, and a backend key those of its tenant. Other callers get their own.
         */
        get: operations["listWebhooks"];
        put?: never;
        /**
         * Create a webhook
         * @description Requires an admin's token with both chat scopes, or an API key with the `webhooks` or `backend` scope. The response contains the signing secret, which cannot be retrieved later.
         */
        post: operations["createWebhook"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/webhooks/{webhook_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve a webhook */
        get: operations["getWebhook"];
        put?: never;
        post?: never;
        /**
         * Delete a webhook
         * @description Also deletes its waiting deliveries, its missed events, its delivery log and its dead letters.
         */
        delete: operations["deleteWebhook"];
        options?: never;
        head?: never;
        /** Update, enable or disable a webhook */
        patch: operations["updateWebhook"];
        trace?: never;
    };
    "/v1/webhooks/{webhook_id}/dead-letters": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * List dead letters
         * @description Returns the deliveries that are no longer retried. They are kept for at least 30 days.
         */
        get: operations["listWebhookDeadLetters"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/webhooks/{webhook_id}/dead-letters/replay": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Replay dead letters
         * @description Replaces each dead letter with a new delivery that has a full set of attempts. An id that is not a dead letter gets the error `not_found`, so repeating the request sends nothing twice.
         */
        post: operations["replayWebhookDeadLetters"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/webhooks/{webhook_id}/deliveries": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** List deliveries */
        get: operations["listWebhookDeliveries"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/webhooks/{webhook_id}/deliveries/{delivery_id}": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve a delivery */
        get: operations["getWebhookDelivery"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/webhooks/{webhook_id}/deliveries/{delivery_id}/resend": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Resend a delivery
         * @description Queues the event again as a new delivery, which replaces the old one unless that succeeded. Fails with `conflict` if the webhook is disabled or its backlog is full.
         */
        post: operations["resendWebhookDelivery"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/webhooks/{webhook_id}/replay": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Replay missed events
         * @description Delivers the events that occurred while the webhook was disabled, which are kept for 30 days. They are queued in the background, until `status.is_replaying` is false. A later request replaces a replay in progress, and disabling the webhook ends it. Fails with `conflict` if the webhook is disabled.
         */
        post: operations["replayWebhookEvents"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/webhooks/{webhook_id}/requests": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /**
         * Fetch a listener's requests
         * @description Returns up to 16 signed requests, and waits briefly if there are none. A request is returned again until its result is reported. Fails with `conflict` if the webhook has a URL or is disabled.
         */
        get: operations["pollWebhookRequests"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/webhooks/{webhook_id}/results": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Report a listener's results
         * @description A result without a 2xx status becomes a dead letter. Send this request at least once a minute, because it also renews the listener. Fails with `conflict` if the webhook has a URL.
         */
        post: operations["reportWebhookResults"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/webhooks/{webhook_id}/rotate-secret": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Rotate the signing secret
         * @description For 24 hours, requests are signed with both the new and the previous secret. Send an `Idempotency-Key`, because a second rotation invalidates the previous secret immediately.
         */
        post: operations["rotateWebhookSecret"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/webhooks/{webhook_id}/test": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        get?: never;
        put?: never;
        /**
         * Send a test event
         * @description Queues a `webhook.test` event. Fails with `conflict` if the webhook is disabled or its backlog is full.
         */
        post: operations["testWebhook"];
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
    "/v1/workspace": {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        /** Retrieve the workspace */
        get: operations["getWorkspace"];
        put?: never;
        post?: never;
        delete?: never;
        options?: never;
        head?: never;
        patch?: never;
        trace?: never;
    };
}
export type webhooks = Record<string, never>;
export interface components {
    schemas: {
        /** @description The result of accepting an invite. */
        AcceptedThreadInvite: {
            /**
             * @description `joined` or `pending`.
             * @enum {string}
             */
            status: "none" | "pending" | "joined";
            /** @description Null while you are waiting for approval. */
            thread: components["schemas"]["Thread"] | null;
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description A change that an admin or an operator made to who can sign in to an account. */
        AccessChange: {
            /** @description The link that the account received. */
            added: components["schemas"]["AccountLink"] | null;
            admin_id: string | null;
            admin_username: string | null;
            /**
             * Format: int32
             * @description Identifies the change within its account.
             */
            change_id: number;
            /** @description When it was made. */
            created_at: components["schemas"]["Time"];
            /** @description Whether an undo erases the password, because the person who received access may have set it. */
            exposes_password: boolean;
            former_email: string | null;
            /** @description `relink`, `detach`, `address_removal`, `address_change`, or `password_reset` or `claim` for a password that was set with an admin's link. */
            kind: string;
            /** @description Whether it awaits a review, because its admin's role has ended or the owner has undone it. */
            needs_review: boolean;
            new_email: string | null;
            /** @description The links that the account lost. */
            removed: components["schemas"]["AccountLink"][];
            /** @description When an admin or an operator kept or undid it. */
            reviewed_at: components["schemas"]["Time"] | null;
            /** @description When it was undone. */
            undone_at: components["schemas"]["Time"] | null;
            /** @description The account's user id. */
            user_id: string;
            username: string | null;
            /** @description Whether the account was deactivated at the time. An undo then deactivates it again. */
            was_deactivated: boolean;
        };
        /** @description A page of unreviewed changes. It may be empty although more pages follow. */
        AccessChangePage: {
            changes: components["schemas"]["AccessChange"][];
            next_cursor: components["schemas"]["Cursor"];
        };
        /** @description Who can sign in to an account, and who has changed that. */
        AccountAccess: {
            /** @description The recorded changes, oldest first. */
            changes: components["schemas"]["AccessChange"][];
            /** @description Whether the account has the admin role, and so reviews the changes of other accounts. */
            is_admin: boolean;
            /** @description The current links. */
            links: components["schemas"]["AttributedLink"][];
        };
        /** @description The links to remove. */
        AccountDetach: {
            dry_run?: boolean | null;
            provider?: string | null;
        };
        /** @description An invitation to register. */
        AccountInvite: {
            /** @description False if no uses are left, or if the invite has ended with its creator's role, password or session. */
            active: boolean;
            /** @description Present only when the invite is created. */
            code?: string;
            created_at: components["schemas"]["Time"];
            created_by: components["schemas"]["UserId"];
            email: string | null;
            expires_at: components["schemas"]["Time"];
            /** @description Present if the invite creates guests. */
            guest?: components["schemas"]["GuestInvite"];
            id: string;
            /** @description The progress of the email, if there is one. */
            mail?: components["schemas"]["InviteMail"];
            /** Format: int32 */
            max_uses: number;
            /** @enum {string} */
            role: "user" | "moderator" | "admin";
            /** Format: int32 */
            uses: number;
        };
        /** @description A page of account invites. */
        AccountInvitePage: {
            invites: components["schemas"]["AccountInvite"][];
            next_cursor: components["schemas"]["Cursor"];
        };
        /** @description An account's identity at a directory or an identity provider. */
        AccountLink: {
            external_id: string | null;
            /** @description Whether the directory has deleted the person. */
            is_removed: boolean;
            issuer: string | null;
            /** @description `scim`, `ldap`, `saml`, or `oidc` for any other provider. */
            protocol: string;
            provider: string | null;
            user_name: string | null;
        };
        /** @description The external identities of an account. */
        AccountLinks: {
            /** @description Empty for a local account. */
            links: components["schemas"]["AccountLink"][];
        };
        /** @description The new identity of an account. */
        AccountRelink: {
            detach_others?: boolean | null;
            dry_run?: boolean | null;
            external_id?: string | null;
            from_issuer?: string | null;
            /** @description The duplicate account whose identity is taken over. It implies `replace`. */
            from_user_id?: components["schemas"]["UserId"] | null;
            /** @description `scim`, `ldap` or a provider's id. */
            provider: string;
            replace?: boolean | null;
        };
        /** @description The new username of an account. */
        AccountRename: {
            dry_run?: boolean | null;
            release_email?: boolean | null;
            username?: string | null;
        };
        /** @description The new role of an account. */
        AccountRoleChange: {
            /** @enum {string} */
            role: "user" | "moderator" | "admin";
        };
        /** @description Your role, and the optional features that the administration pages depend on. */
        Administration: {
            /** @description The results of recent email. Present only for admins of a cluster that has used a mail server. */
            mail?: components["schemas"]["MailStatus"];
            /** @enum {string} */
            role: "user" | "moderator" | "admin";
            /** @description Whether invites can be sent by email. */
            sends_mail: boolean;
            /** @description Whether file storage is configured. */
            stores_files: boolean;
        };
        /** @description An Android app and its signing certificates. */
        AndroidApp: {
            /** @description Always `android_app`. */
            namespace: string;
            package_name: string;
            sha256_cert_fingerprints: string[];
        };
        /** @description An API key, without its secret. */
        ApiKey: {
            created_at: components["schemas"]["Time"];
            /** @description The device id of the key. Each key acts as a separate device. */
            device_id: components["schemas"]["DeviceId"];
            expires_at: components["schemas"]["Time"] | null;
            /** @description When the key was last used, accurate to a few minutes. */
            last_used_at: components["schemas"]["Time"] | null;
            name: string | null;
            /** @description The networks from which the key can be used. Empty means any network. */
            networks: string[];
            scopes: string[];
        };
        /** @description Your API keys. */
        ApiKeys: {
            keys: components["schemas"]["ApiKey"][];
        };
        /** @description An app that you have authorized. */
        App: {
            client_id: string;
            /** @description When the app was first authorized. */
            created_at: components["schemas"]["Time"];
            /** @description When the app last obtained an access token. */
            last_used_at: components["schemas"]["Time"];
            name: string | null;
            scopes: string[];
        };
        /** @description The response to an `append` frame. Frames that were executed together have the same result. */
        AppendedFrame: {
            /** @description False if the stream is closed, or if the server lacks earlier text. In the second case, append again from `offset`. */
            accepted: boolean;
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            id: components["schemas"]["MessageId"];
            /**
             * Format: int32
             * @description The number of the stream's UTF-8 bytes that the server has.
             */
            offset: number;
            request_id: unknown | null;
            /** @description Stop generating text unless this is `open`. */
            state: components["schemas"]["StreamState"];
            /** @enum {string} */
            t: "appended";
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description Appends to a streamed reply, like `POST /v1/threads/{thread_id}/messages/{message_id}/stream`. The node replies with `appended` or `error`. The frames of one reply are executed in order, so you need not wait for each response. */
        AppendFrame: {
            id: components["schemas"]["MessageId"];
            offset?: number | null;
            /** @description A client-chosen id for the frame: a string or a number, up to 128 bytes of JSON. */
            request_id?: unknown;
            /** @enum {string} */
            t: "append";
            /** @description An empty text only postpones the timeout. */
            text: string;
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description The result of an append to a streamed reply. */
        AppendResult: {
            /** @description False if the stream is closed, or if the server lacks earlier text. In the second case, append again from `offset`. */
            accepted: boolean;
            /**
             * Format: int32
             * @description The number of the stream's UTF-8 bytes that the server has.
             */
            offset: number;
            /** @description Stop generating text unless this is `open`. */
            state: components["schemas"]["StreamState"];
        };
        /** @description The result of an event. */
        AppEventResult: {
            /** @description False if the app subscribes to the event, but did not acknowledge it. The event is not retried. */
            acknowledged: boolean;
            /** @description The root of the assistant thread. */
            root_id: components["schemas"]["MessageId"] | null;
        };
        /** @description The Home tab of an app. */
        AppHome: {
            /** @description The blocks of a form. */
            blocks: components["schemas"]["CardBlock"][];
            state: string | null;
        };
        /** @description An app has published a new Home tab for you. If you display it, read it again. This frame is not replayed. */
        AppHomeFrame: {
            bot_id: components["schemas"]["UserId"];
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            /** @enum {string} */
            t: "app_home";
        };
        /** @description An app suggests messages for your 1:1 with it, outside any reply thread. They replace its earlier ones. This frame is not replayed. */
        AppPromptsFrame: {
            bot_id: components["schemas"]["UserId"];
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            prompts: components["schemas"]["SuggestedPrompt"][];
            /** @enum {string} */
            t: "app_prompts";
            thread_id: components["schemas"]["ThreadId"];
            title: string | null;
        };
        /** @description The apps that you have authorized. */
        Apps: {
            apps: components["schemas"]["App"][];
        };
        /** @description An action of an app. Offer a `message` shortcut in the menu of a message, and a `global` one in the composer. */
        AppShortcut: {
            callback_id: string;
            description: string | null;
            name: string;
            /** @enum {string} */
            type: "global" | "message";
        };
        /** @description An uploaded file that can be attached to messages. */
        Asset: {
            created_at: components["schemas"]["Time"];
            dimensions: {
                /** Format: int32 */
                height: number;
                /** Format: int32 */
                width: number;
            } | null;
            duration_ms: number | null;
            /** @description Whether the file was encrypted by the client, so that the cluster cannot read it. */
            encrypted: boolean;
            file_name: string | null;
            /**
             * Format: int64
             * @description The size in bytes.
             */
            file_size: number;
            /** @description The media type, such as `image/jpeg`. Always `application/octet-stream` for an encrypted file. */
            file_type: string;
            id: string;
            /** @description Whether the cluster has removed metadata such as the location. It is false while the file is being processed, for encrypted files, and for formats that the cluster does not parse. It is also false for a damaged image or video, which cannot be attached to a message (`metadata_not_removed`). */
            metadata_removed: boolean;
            /**
             * @description Applies to unencrypted images and videos. While the status is `processing`, the cluster removes metadata such as the location, and only the uploader can download the file. An `asset` frame reports when processing ends. `failed` means that there is no thumbnail.
             * @enum {string}
             */
            processing_status: "ready" | "processing" | "failed";
            sha256: string | null;
            thumbnail_url: string | null;
            /** @description The download URL. */
            url: string;
        };
        /** @description Processing of an unencrypted file that you uploaded has finished. Other users can now download it. It has its dimensions and a thumbnail, or its status is `failed`. */
        AssetFrame: {
            created_at: components["schemas"]["Time"];
            dimensions: {
                /** Format: int32 */
                height: number;
                /** Format: int32 */
                width: number;
            } | null;
            duration_ms: number | null;
            /** @description Whether the file was encrypted by the client, so that the cluster cannot read it. */
            encrypted: boolean;
            file_name: string | null;
            /**
             * Format: int64
             * @description The size in bytes.
             */
            file_size: number;
            /** @description The media type, such as `image/jpeg`. Always `application/octet-stream` for an encrypted file. */
            file_type: string;
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            id: string;
            /** @description Whether the cluster has removed metadata such as the location. It is false while the file is being processed, for encrypted files, and for formats that the cluster does not parse. It is also false for a damaged image or video, which cannot be attached to a message (`metadata_not_removed`). */
            metadata_removed: boolean;
            /**
             * @description Applies to unencrypted images and videos. While the status is `processing`, the cluster removes metadata such as the location, and only the uploader can download the file. An `asset` frame reports when processing ends. `failed` means that there is no thumbnail.
             * @enum {string}
             */
            processing_status: "ready" | "processing" | "failed";
            sha256: string | null;
            /** @enum {string} */
            t: "asset";
            thumbnail_url: string | null;
            /** @description The download URL. */
            url: string;
        };
        /** @description The permissions that this domain grants to an app. */
        AssetLink: {
            relation: string[];
            target: components["schemas"]["AndroidApp"];
        };
        /** @description A list of Digital Asset Links statements. */
        AssetLinks: components["schemas"]["AssetLink"][];
        /** @description An app has set the status, title or suggested prompts of a reply thread. A null member is unchanged. This frame is not replayed. */
        AssistantFrame: {
            at: components["schemas"]["Time"];
            bot_id: components["schemas"]["UserId"];
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            /** @description With `status`, texts to display in turn instead of it. */
            loading_messages: string[];
            prompts: components["schemas"]["SuggestedPrompt"][] | null;
            prompts_title: string | null;
            root_id: components["schemas"]["MessageId"];
            status: string | null;
            /** @enum {string} */
            t: "assistant";
            thread_id: components["schemas"]["ThreadId"];
            title: string | null;
        };
        /** @description An attachment, as provided by the sender. Up to 1,024 bytes of JSON. */
        Attachment: {
            id: string;
        } & {
            [key: string]: unknown;
        };
        /** @description A current link of an account, with its origin. */
        AttributedLink: {
            change_id: number | null;
            /** @description The identity. */
            link: components["schemas"]["AccountLink"];
        };
        /**
         * @description A kind of request: `administration` for changes by admins, moderators and operators, `access` for their reads, `deletions` of messages, and `sign_ins` with sign-outs and changes of credentials.
         * @enum {string}
         */
        AuditCategory: "administration" | "access" | "deletions" | "sign_ins";
        /**
         * @description `rejected` if the request certainly had no effect, and otherwise `accepted`.
         * @enum {string}
         */
        AuditOutcome: "accepted" | "rejected";
        /** @description One request, or a count of requests that have no record. Fields that do not apply are null. */
        AuditRecord: {
            acted_by: string | null;
            address: string | null;
            at: components["schemas"]["Time"];
            code: string | null;
            count: number | null;
            detail: string | null;
            device_id: string | null;
            /** @description `request`, `frame` or `operator`. For a count: `lost`, or `refused` for rejected requests beyond the rate that is recorded. */
            kind: string;
            message_id: string | null;
            method: string | null;
            /**
             * Format: int64
             * @description The node that handled the request.
             */
            node: number;
            operator: string | null;
            report_id: string | null;
            route: string | null;
            status: number | null;
            target_device_id: string | null;
            target_user_id: string | null;
            thread_id: string | null;
            trace_id: string | null;
            user_id: string | null;
            webhook_id: string | null;
        };
        /** @description A page of audit records. */
        AuditRecordPage: {
            /** @description False if no responding node keeps an audit log. */
            enabled: boolean;
            next_cursor: components["schemas"]["Cursor"];
            records: components["schemas"]["AuditRecord"][];
            /** @description The nodes that did not respond, and whose records are missing from this page. */
            unavailable_nodes: number[];
        };
        /** @description The token in an `auth` frame was accepted. The connection stays open until that token expires. */
        AuthenticatedFrame: {
            expires_at: components["schemas"]["Time"];
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            request_id: unknown | null;
            /** @enum {string} */
            t: "authenticated";
        };
        /** @description Authenticates the connection. Send it as the first frame if the token cannot be sent in a header. Send it again with a new token for the same user and device to keep the connection open after the old token expires. The node then replies with `authenticated` or `error`; a rejected token has no effect. */
        AuthFrame: {
            /** @description A client-chosen id for the frame: a string or a number, up to 128 bytes of JSON. */
            request_id?: unknown;
            /** @enum {string} */
            t: "auth";
            token: string;
        };
        /** @description The kind of an author. */
        AuthorType: "user" | "system" | "incoming_webhook";
        /** @description A thread, as the backend sees it. */
        BackendThread: {
            channel?: components["schemas"]["ChannelSettings"];
            created_at: components["schemas"]["Time"];
            created_by: components["schemas"]["UserId"];
            description: string | null;
            /**
             * @description `e2e`: only the participants' devices can read the messages. `server`: the server can read and search them.
             * @enum {string}
             */
            encryption: "e2e" | "server";
            external_id: string | null;
            id: components["schemas"]["ThreadId"];
            last_msg_id: components["schemas"]["MessageId"] | null;
            /**
             * Format: int64
             * @description The sequence number of the latest event in the thread.
             */
            last_seq: number;
            /**
             * Format: int32
             * @description The age at which messages are erased, if one is set for this thread. The cluster may have a lower one.
             */
            max_age_seconds?: number;
            /** @description Your personal settings for the thread. */
            me: components["schemas"]["OwnThreadSettings"];
            /**
             * Format: int32
             * @description The number of participants of a channel. Absent for other threads.
             */
            member_count?: number;
            /** @description Data that an application defines. It is not encrypted. Keys have 1 to 64 characters from `A-Z a-z 0-9 _ . -`, values are any JSON, and together they have up to 4096 bytes. */
            metadata?: {
                [key: string]: unknown;
            };
            /** @description For a channel, only you and up to 20 admins. List its participants to get all of them. */
            participants: components["schemas"]["Participant"][];
            picture: string | null;
            /** @description Absent in a one-to-one thread. */
            rules?: components["schemas"]["ThreadRules"];
            /** @description Reserved. Currently empty. */
            settings: Record<string, never>;
            title: string | null;
            /** @enum {string} */
            type: "1_TO_1" | "GROUP" | "CHANNEL";
            updated_at: components["schemas"]["Time"];
        };
        /** @description A page of a tenant's threads. */
        BackendThreadPage: {
            next_cursor: components["schemas"]["Cursor"];
            threads: components["schemas"]["BackendThread"][];
        };
        /** @description A user, as the backend sees it. */
        BackendUser: {
            /** @description Whether the user's tokens are rejected. */
            banned: boolean;
            /** @description Present and true if the user was created as a bot. */
            bot?: boolean;
            /** @description Whether the user was deleted. If so, all other profile fields are null, and the user's messages are anonymous. */
            deleted: boolean;
            display_name: string | null;
            first_name: string | null;
            /** @description Present and true while the user is deactivated, and so cannot sign in. */
            is_deactivated?: boolean;
            /** @description Present and true if the user is a guest. */
            is_guest?: boolean;
            /** @description Present and true if an admin has designated the user as a service account. */
            is_service?: boolean;
            /** @description Visible only to users who can see this user's presence. */
            last_active_at: components["schemas"]["Time"] | null;
            last_name: string | null;
            /** @description The fields that only the backend can change. */
            locked_fields: ("display_name" | "first_name" | "last_name" | "picture" | "status" | "metadata")[];
            /** @description The fields that a directory or the application's backend manages, which you cannot change. Only `GET /v1/users/me` returns it, and only if there are any. */
            managed_fields?: string[];
            /** @description Data that an application defines. It is not encrypted. Keys have 1 to 64 characters from `A-Z a-z 0-9 _ . -`, values are any JSON, and together they have up to 4096 bytes. */
            metadata?: {
                [key: string]: unknown;
            };
            picture: string | null;
            /** @enum {string} */
            role: "member" | "collaborator" | "contact" | "participant";
            /** @description An emoji, or a name such as `:palm_tree:`. Absent if it is not set. */
            status_emoji?: string;
            /** @description When the status message and emoji expire. No frame is sent at that time. Absent if they do not expire. */
            status_expires_at?: components["schemas"]["Time"];
            status_message: string | null;
            user_id: components["schemas"]["UserId"];
            username: string | null;
        };
        /** @description Changes to a user. Omitted fields are unchanged. */
        BackendUserChange: {
            display_name?: string | null;
            first_name?: string | null;
            last_name?: string | null;
            locked_fields?: ("display_name" | "first_name" | "last_name" | "picture" | "status" | "metadata")[] | null;
            metadata?: {
                [key: string]: unknown;
            } | null;
            picture?: string | null;
            role?: ("member" | "collaborator" | "contact" | "participant") | null;
            status_message?: string | null;
        };
        /** @description A user who is banned from a thread. */
        Ban: {
            banned_by: components["schemas"]["UserId"];
            created_at: components["schemas"]["Time"];
            user_id: components["schemas"]["UserId"];
        };
        /** @description A user was banned or unbanned. */
        BanChange: {
            banned: boolean;
            user_id: components["schemas"]["UserId"];
        };
        /** @description A page of bans. */
        BanPage: {
            bans: components["schemas"]["Ban"][];
            next_cursor: components["schemas"]["Cursor"];
        };
        /** @description A message with its own idempotency key. */
        BatchMessage: {
            attachment_id?: string | null;
            attachments?: components["schemas"]["Attachment"][] | null;
            /** @description Structured content, in a server-readable thread. `content` is then the fallback for search, notifications and clients that do not display cards, and is derived from the card if it is omitted. */
            card?: components["schemas"]["Card"] | null;
            ciphertext?: components["schemas"]["Ciphertext"] | null;
            /** @description The device's own number for the message in the thread. If it is omitted, the server derives one from the idempotency key. */
            client_seq?: components["schemas"]["ClientSeq"] | null;
            content?: string | null;
            /** @description `system` requires an API key with the `system` scope, whose owner need not be a participant. */
            content_type?: components["schemas"]["ContentType"] | null;
            device_list_version?: components["schemas"]["DeviceListVersion"] | null;
            envelopes?: components["schemas"]["Envelopes"] | null;
            forwarded?: boolean | null;
            group_mentions?: components["schemas"]["GroupId"][] | null;
            idempotency_key: string;
            mention_all?: boolean | null;
            mentions?: components["schemas"]["UserId"][] | null;
            metadata?: {
                [key: string]: unknown;
            } | null;
            notify?: ("silent" | "normal" | "urgent") | null;
            /** @description Makes the message a poll, with `content` as its question. Server-readable threads only. */
            poll?: components["schemas"]["NewPoll"] | null;
            reply_to_msg_id?: components["schemas"]["MessageId"] | null;
            /** @description Makes the message a reply in the reply thread under this message, which must not be such a reply itself. */
            root_id?: components["schemas"]["MessageId"] | null;
            stream_timeout_seconds?: number | null;
            streaming?: boolean | null;
            ttl_seconds?: number | null;
        };
        /** @description An account to create. */
        BatchUser: {
            display_name?: string | null;
            email?: string | null;
            email_verified?: boolean | null;
            first_name?: string | null;
            idempotency_key: string;
            last_name?: string | null;
            password?: string | null;
            role?: ("user" | "moderator") | null;
            username: string;
        };
        /** @description The users that you have blocked. */
        Blocks: {
            blocks: components["schemas"]["UserId"][];
        };
        /** @description A registered command. */
        BotCommand: {
            description: string | null;
            name: string;
            usage: string | null;
        };
        /** @description The commands of a bot. */
        BotCommands: {
            commands: components["schemas"]["BotCommand"][];
        };
        /** @description The keys needed to start an encrypted session with a device. */
        Bundle: {
            device_id: components["schemas"]["DeviceId"];
            identity_key: string;
            one_time_prekey: components["schemas"]["OfferedKey"] | null;
            pq_prekey: components["schemas"]["OfferedPqKey"] | null;
            registration_id: components["schemas"]["RegistrationId"];
            signed_prekey: components["schemas"]["SignedKey"];
        };
        /** @description A prekey bundle for each device that has one. */
        Bundles: {
            devices: components["schemas"]["Bundle"][];
            exhausted: components["schemas"]["DeviceId"][];
            user_id: components["schemas"]["UserId"];
        };
        /** @description What the cluster currently offers. */
        Capabilities: {
            /** @description The values of `encryption` that are accepted for a new thread. */
            encryption: ("e2e" | "server")[];
            /** @description Whether readable threads can contain polls. Absent if they cannot. */
            polls?: boolean;
            /** @description Whether a new encrypted group can have a membership log. Absent if it cannot. */
            signed_groups?: boolean;
            /** @description The values of `type` that are accepted for a new thread. Channels require `server` encryption. */
            thread_types: ("1_TO_1" | "GROUP" | "CHANNEL")[];
        };
        /** @description The structured content of a message. A client that displays it does not display `content`. Up to 65,536 bytes of JSON. */
        Card: {
            /** @description Up to 100 blocks, including those in groups. */
            blocks: components["schemas"]["CardBlock"][];
        };
        /** @description One part of a card or form. Blocks are displayed from top to bottom. Skip a block whose type you do not know. */
        CardBlock: {
            /** @description Unique within the card or form. */
            id?: string;
            /** @description Plain text. */
            text: string;
            /** @enum {string} */
            type: "header";
        } | {
            /** @description A button, a menu, a picker, a date or a time. */
            accessory?: components["schemas"]["CardElement"] | null;
            /** @description Displayed in two columns below the text. */
            fields?: components["schemas"]["CardField"][];
            /** @description Unique within the card or form. */
            id?: string;
            /** @description A thumbnail. */
            picture?: components["schemas"]["CardPictureSource"] | null;
            text?: string | null;
            /** @enum {string} */
            type: "section";
        } | {
            /** @description Unique within the card or form. */
            id?: string;
            /** @description The picture. */
            picture: components["schemas"]["CardPictureSource"];
            title?: string | null;
            /** @enum {string} */
            type: "picture";
        } | {
            /** @description Unique within the card or form. */
            id?: string;
            /** @description In reading order. */
            items: components["schemas"]["CardContextItem"][];
            /** @enum {string} */
            type: "context";
        } | {
            /** @description Unique within the card or form. */
            id?: string;
            /** @enum {string} */
            type: "divider";
        } | {
            /** @description Buttons, menus, pickers, dates and times. */
            elements: components["schemas"]["CardElement"][];
            /** @description Unique within the card or form. */
            id?: string;
            /** @enum {string} */
            type: "actions";
        } | components["schemas"]["CardGroup"] | {
            /** @description Any element except a button. */
            element: components["schemas"]["CardElement"];
            hint?: string | null;
            /** @description Unique within the card or form. */
            id?: string;
            /** @description Plain text. */
            label: string;
            /** @description The form can be submitted without a value. */
            optional?: boolean;
            /** @enum {string} */
            type: "input";
        };
        /** @description A confirmation dialog. Its texts are plain. */
        CardConfirmation: {
            cancel_label?: string | null;
            confirm_label?: string | null;
            /** @description The action is destructive. */
            danger?: boolean;
            /** @description The question. */
            text: string;
            title?: string | null;
        };
        /** @description An icon, a text, or both. */
        CardContextItem: {
            /** @description An icon before the text. */
            picture?: components["schemas"]["CardPictureSource"] | null;
            text?: string | null;
        };
        /** @description A control. Numbers, and texts other than times, are only for the inputs of forms. Skip a type that you do not know. */
        CardElement: {
            /** @description A question that the user must confirm first. */
            confirm?: components["schemas"]["CardConfirmation"] | null;
            /** @description Unique within the block. The server assigns one if it is omitted. */
            id?: string;
            /** @description Plain text. */
            label: string;
            /** @description Omitted for a neutral button. */
            style?: components["schemas"]["CardEmphasis"] | null;
            /** @enum {string} */
            type: "button";
            url?: string | null;
            value?: string | null;
        } | {
            /** @description A question that the user must confirm first. */
            confirm?: components["schemas"]["CardConfirmation"] | null;
            /** @description Unique within the block. The server assigns one if it is omitted. */
            id?: string;
            /** @description The values that are chosen at first. */
            initial?: string[];
            max_selected?: number | null;
            /** @description Several options can be chosen. Implied by `checkboxes`, and not allowed with the other styles. */
            multiple?: boolean;
            /** @description Their values must be distinct. */
            options: components["schemas"]["CardOption"][];
            placeholder?: string | null;
            /** @description Omitted for a drop-down list. */
            style?: components["schemas"]["CardMenuLayout"] | null;
            /** @enum {string} */
            type: "menu";
        } | {
            /** @description Omitted for any text. */
            format?: components["schemas"]["CardTextKind"] | null;
            /** @description Unique within the block. The server assigns one if it is omitted. */
            id?: string;
            initial?: string | null;
            max_length?: number | null;
            min_length?: number | null;
            /** @description The text may have several lines. */
            multiline?: boolean;
            placeholder?: string | null;
            /** @enum {string} */
            type: "text";
        } | {
            /** @description The number may have a fraction. */
            decimal?: boolean;
            /** @description Unique within the block. The server assigns one if it is omitted. */
            id?: string;
            initial?: string | null;
            max?: string | null;
            min?: string | null;
            placeholder?: string | null;
            /** @enum {string} */
            type: "number";
        } | {
            /** @description Unique within the block. The server assigns one if it is omitted. */
            id?: string;
            initial?: string | null;
            placeholder?: string | null;
            /** @enum {string} */
            type: "date";
        } | {
            /** @description Unique within the block. The server assigns one if it is omitted. */
            id?: string;
            initial?: string | null;
            placeholder?: string | null;
            /** @enum {string} */
            type: "date_time";
        } | {
            /** @description A question that the user must confirm first. */
            confirm?: components["schemas"]["CardConfirmation"] | null;
            /** @description In an input without `initial`, the form's thread is chosen at first if the source includes it. */
            default_to_current?: boolean;
            /** @description Unique within the block. The server assigns one if it is omitted. */
            id?: string;
            /** @description The ids that are chosen at first. */
            initial?: string[];
            max_selected?: number | null;
            /** @description Several values can be chosen. */
            multiple?: boolean;
            placeholder?: string | null;
            /** @description What the user chooses from. */
            source: components["schemas"]["CardPickerKind"];
            /** @enum {string} */
            type: "picker";
        };
        /**
         * @description The emphasis of a button.
         * @enum {string}
         */
        CardEmphasis: "primary" | "danger";
        /** @description A value with an optional title. */
        CardField: {
            /** @description Markdown. */
            text: string;
            title?: string | null;
            /** @description Uses both columns. */
            wide?: boolean;
        };
        /** @description Blocks beside a colored bar. Only at the top level of a card. */
        CardGroup: {
            /** @description Any blocks except groups and inputs. */
            blocks: components["schemas"]["CardBlock"][];
            color?: string | null;
            /** @description Unique within the card or form. */
            id?: string;
            /** @enum {string} */
            type: "group";
        };
        /**
         * @description How the options of a menu are displayed. `feedback` has two options: a thumb up, then a thumb down.
         * @enum {string}
         */
        CardMenuLayout: "overflow" | "checkboxes" | "radio" | "feedback";
        /** @description An option of a menu. */
        CardOption: {
            description?: string | null;
            /** @description Plain text. */
            label: string;
            url?: string | null;
            /** @description Sent to the bot if the option is chosen. */
            value: string;
        };
        /**
         * @description `channels` are the public channels. `conversations` adds the user's private channels and server-readable groups.
         * @enum {string}
         */
        CardPickerKind: "users" | "channels" | "conversations";
        /** @description The server's copy of a picture that a card references by URL. */
        CardPicture: {
            /** Format: int32 */
            height: number;
            /** @description Download the picture from `/v1/assets/{id}`. */
            id: string;
            /** @description The URL as it is written in the card. */
            url: string;
            /** Format: int32 */
            width: number;
        };
        /** @description A picture, with exactly one of `url` and `attachment_id`. */
        CardPictureSource: {
            /** @description A description for users who cannot see the picture. */
            alt: string;
            attachment_id?: string | null;
            url?: string | null;
        };
        /**
         * @description The format of a text field. A time is `HH:MM`.
         * @enum {string}
         */
        CardTextKind: "email" | "url" | "time";
        /** @description The replay of missed events is complete. The frames that follow are live. */
        CaughtUpFrame: {
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            /** @description Present if you connected with `resume_id`. */
            revisions?: components["schemas"]["Revisions"];
            /** @enum {string} */
            t: "caught_up";
        };
        /** @description One of your collections changed, possibly on another device. It is not replayed, so also reload the collections that you display after a reconnect, unless the `revisions` of `caught_up` are unchanged. */
        ChangedFrame: {
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            /** @enum {string} */
            t: "changed";
            /** @enum {string} */
            what: "notification_preferences" | "sidebar" | "saved" | "reminders" | "scheduled_messages" | "inbox" | "trust" | "blocks";
        };
        /** @description Selects a recorded change of an account. */
        ChangeSelection: {
            /**
             * Format: int64
             * @description The id of the change.
             */
            change_id: number;
        };
        /** @description A channel in the directory. */
        Channel: {
            /** @description Whether the channel is read-only. */
            archived: boolean;
            created_at: components["schemas"]["Time"];
            created_by: components["schemas"]["UserId"];
            /** @description Whether new accounts join the channel. */
            default: boolean;
            description: string | null;
            /** @description Whether only its admins can list its members. Other members see the admins, themselves and the number of members. */
            hide_members: boolean;
            /** @description The id of the channel's thread. */
            id: components["schemas"]["ThreadId"];
            /** @description Whether you are a member. */
            joined: boolean;
            last_message_at: components["schemas"]["Time"] | null;
            /** Format: int32 */
            member_count: number;
            picture: string | null;
            title: string | null;
            /**
             * @description `public`: every user can find, preview and join the channel. `private`: users must be added or invited.
             * @enum {string}
             */
            visibility: "public" | "private";
        };
        /** @description Changes to a channel's settings. Omitted fields are unchanged. */
        ChannelChange: {
            archived?: boolean | null;
            default?: boolean | null;
            hide_members?: boolean | null;
            visibility?: ("public" | "private") | null;
        };
        /** @description A page of channels, sorted by title. */
        ChannelPage: {
            channels: components["schemas"]["Channel"][];
            next_cursor: components["schemas"]["Cursor"];
        };
        /** @description The newest messages of a channel. */
        ChannelPreview: {
            messages: components["schemas"]["Message"][];
        };
        /** @description The settings of a channel. */
        ChannelSettings: {
            /** @description Whether the channel is read-only. */
            archived: boolean;
            /** @description Whether new accounts join the channel. */
            default: boolean;
            /** @description Whether only its admins can list its members. Other members see the admins, themselves and the number of members. */
            hide_members: boolean;
            /**
             * @description `public`: every user can find, preview and join the channel. `private`: users must be added or invited.
             * @enum {string}
             */
            visibility: "public" | "private";
        };
        /** @description Text was appended to a streamed reply. A chunk is not replayed, and may be lost or repeated, or arrive before its message or after the end of its stream. If it begins after the text that you have, get the stream's text. */
        ChunkFrame: {
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            id: components["schemas"]["MessageId"];
            /**
             * Format: int32
             * @description The number of the stream's UTF-8 bytes before this text.
             */
            offset: number;
            /** @enum {string} */
            t: "chunk";
            text: string;
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description 1 to 65,536 bytes in standard base64 with padding. Opaque to the cluster. */
        Ciphertext: string;
        /** @description The devices and prekey bundles of several users. */
        ClaimedKeys: {
            users: components["schemas"]["UserKeys"][];
        };
        /** @description The personal link of an imported account. */
        ClaimLink: {
            code: string | null;
            expires_at: components["schemas"]["Time"];
            url: string | null;
            user_id: components["schemas"]["UserId"];
            username: string;
        };
        /** @description The result of inviting imported people. */
        ClaimLinks: {
            links: components["schemas"]["ClaimLink"][];
            skipped: components["schemas"]["SkippedClaimLink"][];
        };
        /** @description Why an account got no link. */
        ClaimLinkSkipReason: "not_imported" | "claimed" | "deactivated" | "invited" | "no_email";
        /** @description Whether an imported person has claimed their account. */
        ClaimStatus: "not_invited" | "invited" | "claimed" | "deactivated";
        /** @description The private message that a user clicked. */
        ClickedPrivateMessage: {
            card?: components["schemas"]["Card"];
            content: string;
            id: string;
        };
        /** @description Acknowledges that the device has stored this frame and all earlier frames. */
        ClientAckFrame: {
            /** Format: int64 */
            frame_seq: number;
            /** @description A client-chosen id for the frame: a string or a number, up to 128 bytes of JSON. */
            request_id?: unknown;
            /** @enum {string} */
            t: "client_ack";
        };
        /** @description A frame sent by a client. */
        ClientFrame: components["schemas"]["AuthFrame"] | components["schemas"]["ClientAckFrame"] | components["schemas"]["PongFrame"] | components["schemas"]["SendFrame"] | components["schemas"]["AppendFrame"] | components["schemas"]["ReadMarkFrame"] | components["schemas"]["DeliveredMarkFrame"] | components["schemas"]["TypingStateFrame"] | components["schemas"]["PresenceStateFrame"] | components["schemas"]["SubscribeFrame"] | components["schemas"]["WatchFrame"];
        /**
         * Format: int64
         * @description The device's own sequence number for the message in its thread. Gaps are allowed. A number cannot be reused, even after the device is deleted and restored with the same id: continue from the last number, or use a new device id.
         */
        ClientSeq: number;
        /** @description The limits of all threads that do not set their own. */
        ClusterLimits: {
            /**
             * Format: int32
             * @description How long a sender can delete a message. 0 forbids deleting, and 2147483647 means no limit.
             */
            delete_seconds: number;
            /**
             * Format: int32
             * @description How long a sender can edit a message. 0 forbids editing, and 2147483647 means no limit.
             */
            edit_seconds: number;
            /**
             * Format: int32
             * @description The maximum number of pinned messages.
             */
            max_pins: number;
        };
        /** @description The maximum age of all messages in the cluster or in the tenant, or null. */
        ClusterRetention: {
            max_age_seconds: number | null;
            pending?: components["schemas"]["PendingRetention"];
        };
        /** @description A verification code received by email. */
        CodeTyped: {
            /** @description Up to 1024 bytes of UTF-8. */
            code: string;
        };
        /** @description The interaction token of a slash command. */
        CommandToken: {
            expires_at: components["schemas"]["Time"];
            token: string;
        };
        /** @description A compliance export. */
        ComplianceExport: {
            request: components["schemas"]["ComplianceExportRequest"];
            task: components["schemas"]["Task"];
        };
        /** @description A page of compliance exports. */
        ComplianceExportPage: {
            exports: components["schemas"]["ComplianceExport"][];
            next_cursor: components["schemas"]["Cursor"];
        };
        /** @description The criteria of a compliance export. */
        ComplianceExportRequest: {
            from: components["schemas"]["Time"] | null;
            reason: string | null;
            thread_ids: components["schemas"]["ThreadId"][];
            to: components["schemas"]["Time"] | null;
            user_ids: components["schemas"]["UserId"][];
        };
        /** @description A recent proof of your identity. */
        Confirmation: {
            confirmation: string;
            /**
             * Format: int64
             * @description The lifetime of the confirmation, in seconds.
             */
            expires_in: number;
        };
        /** @description A recent proof of your identity. */
        Confirmed: {
            /** @description From `POST /v1/users/me/two-factor/confirm`. */
            confirmation: string;
        };
        /** @description A conflict error. With the code `duplicate_client_seq`, it includes the fields of the existing message. With `device_mismatch`, it lists how the envelopes differ from the participants' current devices. */
        ConflictProblem: {
            attachments?: components["schemas"]["Attachment"][];
            /** @description Present and true if the reply also belongs to the main timeline. */
            broadcast?: boolean;
            card?: components["schemas"]["Card"];
            /** @description The server's copies of the pictures that the card references by URL. Absent if there are none. */
            card_pictures?: components["schemas"]["CardPicture"][];
            /** @description The content for this device. Null in a server-readable thread, if the message was deleted, if it was sent with `envelopes` and none is for this device (as on the sending device), or if it was edited after this user left the thread. */
            ciphertext?: components["schemas"]["Ciphertext"] | null;
            client_seq?: components["schemas"]["ClientSeq"];
            code: components["schemas"]["ErrorCode"];
            /** @description The text. Present only in server-readable threads, where `ciphertext` is null. Null if the message was deleted, or if it was edited after this user left the thread. */
            content?: string | null;
            content_type?: components["schemas"]["ContentType"];
            created_at?: components["schemas"]["Time"];
            /** @description Whether the content of the message was deleted. */
            deleted?: boolean;
            /** @description A human-readable explanation of this occurrence. */
            detail: string;
            edited_at?: components["schemas"]["Time"] | null;
            envelope_type?: components["schemas"]["EnvelopeType"];
            errors: components["schemas"]["FieldError"][];
            expires_at?: components["schemas"]["Time"] | null;
            /** @description Devices that have an envelope but do not belong to a participant, or that are the sending device. */
            extra_devices?: components["schemas"]["DeviceName"][];
            /** @description Present and true if the sender marked the message as forwarded. */
            forwarded?: boolean;
            /** @description The user groups that the message mentions. Absent if there are none. */
            group_mentions?: components["schemas"]["GroupMention"][];
            id?: components["schemas"]["MessageId"];
            /** @description Present if an incoming webhook posted the message. Display it as the author unless `edited_at` is set. `sender_id` is then the webhook's creator, who wrote only its edits. */
            incoming_webhook?: components["schemas"]["PostingWebhook"];
            /** @description The request path. In a frame, the path of the connection. */
            instance: string;
            /** @description Previews of up to three of the message's links. They are added after the message is sent. Absent if there are none. */
            link_previews?: components["schemas"]["LinkPreview"][];
            /** @description Present and true if the message mentions all participants. */
            mention_all?: boolean;
            /** @description The users that the message mentions. Absent if there are none. */
            mentions?: components["schemas"]["UserId"][];
            /** @description Data that an application defines. It is not encrypted. Keys have 1 to 64 characters from `A-Z a-z 0-9 _ . -`, values are any JSON, and together they have up to 4096 bytes. */
            metadata?: {
                [key: string]: unknown;
            };
            /** @description Devices that have no envelope. */
            missing_devices?: components["schemas"]["DeviceName"][];
            /**
             * @description `silent` or `urgent`, if the sender requested that. Absent for `normal`.
             * @enum {string}
             */
            notify?: "silent" | "normal" | "urgent";
            persona?: components["schemas"]["Persona"];
            poll?: components["schemas"]["Poll"];
            reactions?: components["schemas"]["Reaction"][];
            receipts?: components["schemas"]["Receipts"];
            replies?: components["schemas"]["Replies"];
            /**
             * Format: int64
             * @description The reply's position under its root, from 1.
             */
            reply_number?: number;
            reply_to_msg_id?: components["schemas"]["MessageId"] | null;
            /**
             * Format: int32
             * @description With `slow_mode` or `overloaded`, the value of `Retry-After`, which frames and the items of a batch do not have.
             */
            retry_after_seconds?: number;
            /** @description The root of the reply thread that the message belongs to. Absent unless the message is such a reply. */
            root_id?: components["schemas"]["MessageId"];
            sender_device_id?: components["schemas"]["DeviceId"];
            /** @description In a system message, the owner of the API key, who need not be a participant. */
            sender_id?: components["schemas"]["UserId"];
            /**
             * Format: int64
             * @description The sequence number of an event in its thread.
             */
            seq?: number;
            /** @description Devices whose registration id differs from the one in the envelope. */
            stale_devices?: components["schemas"]["DeviceName"][];
            /** Format: int32 */
            status: number;
            stream?: components["schemas"]["Stream"];
            thread_id?: components["schemas"]["ThreadId"];
            timestamp: components["schemas"]["Time"];
            /** @description A short summary that is the same for every error with this code. */
            title: string;
            /** @description Identifies the request in the operator's logs. Also returned in `X-Request-Id`. */
            trace_id: string;
            /** @description With the code `two_factor_required`, the challenge to answer. */
            two_factor?: components["schemas"]["TwoFactorChallenge"];
            type: string;
        };
        /** @description Who can start a thread with you or add you to a group. */
        Contacts: {
            /** @enum {string} */
            from: "everyone" | "known" | "nobody";
        };
        /** @enum {string} */
        ContentType: "text" | "image_ref" | "video_ref" | "audio_ref" | "file_ref" | "system";
        /** @description A new API key. */
        CreatedApiKey: {
            device_id: components["schemas"]["DeviceId"];
            /** @description The bearer token. */
            key: string;
            user_id: components["schemas"]["UserId"];
        };
        /** @description A new incoming webhook, with its secret. */
        CreatedIncomingWebhook: {
            /** @description False if the webhook has ended with its creator's password, session or API key, and while its creator is suspended. */
            active: boolean;
            /** @description The API key that created it. The webhook stops working when that key is revoked or expires. */
            api_key_id: components["schemas"]["DeviceId"] | null;
            created_at: components["schemas"]["Time"];
            /** @description Whether the webhook has stopped working because its creator's password was changed or reset, or because the session that created it was revoked. */
            ended_by_password_change: boolean;
            /** @description Also the device id of the messages that it posts. */
            id: components["schemas"]["DeviceId"];
            name: string;
            secret: string;
            /** @description The user who created it, and with whose rights it posts. */
            sender_id: components["schemas"]["UserId"];
            thread_id: components["schemas"]["ThreadId"];
            /** @description The path that contains the secret. Prefix it with the server's address. */
            url: string;
        };
        /** @description A new invite link, with its code. */
        CreatedThreadInvite: {
            /** @description False if the link has expired, is used up or has ended with its API key, and while its creator is suspended. */
            active: boolean;
            code: string;
            created_at: components["schemas"]["Time"];
            created_by: components["schemas"]["UserId"];
            expires_at: components["schemas"]["Time"] | null;
            id: components["schemas"]["ThreadInviteId"];
            max_uses: number | null;
            requires_approval: boolean;
            thread_id: components["schemas"]["ThreadId"];
            /**
             * Format: int32
             * @description How many users have joined with it. Pending requests also count toward `max_uses`.
             */
            uses: number;
        };
        /** @description The credentials for signing in with a password. */
        Credentials: {
            /** @description Generated if omitted. A device that has signed in before keeps its id. */
            device_id?: components["schemas"]["DeviceId"] | null;
            device_token?: string | null;
            device_type?: string | null;
            email?: string | null;
            /** Format: password */
            password: string;
            platform?: string | null;
            username?: string | null;
        };
        /** @description The cursor for the next page, or null on the last page. */
        Cursor: string | null;
        /** @description A custom emoji. */
        CustomEmoji: {
            content_type: string;
            created_at: components["schemas"]["Time"];
            /** @description The name, without colons. */
            name: string;
            /**
             * Format: int64
             * @description The size of the image, in bytes.
             */
            size: number;
            /** @description The path of the image. It changes when the image is replaced. */
            url: string;
        };
        /** @description The custom emoji of the cluster or, in a tenant, of that tenant. */
        CustomEmojiList: {
            emoji: components["schemas"]["CustomEmoji"][];
        };
        /** @description The image of a custom emoji. */
        CustomEmojiUpload: {
            /** @description A PNG, GIF, WebP or JPEG image of up to 128 KiB and 512 by 512 pixels. Its metadata is removed. */
            image: string;
        };
        /** @description The new value of an entry. */
        DataChange: {
            name: string;
            value?: string | null;
        };
        /** @description The entries to change. */
        DataChanges: {
            entries: components["schemas"]["DataChange"][];
            only_new?: boolean | null;
        };
        /** @description A named value that your devices share. */
        DataEntry: {
            name: string;
            value: string;
        };
        /** @description A page of entries, sorted by name. */
        DataPage: {
            entries: components["schemas"]["DataEntry"][];
            next_cursor: components["schemas"]["Cursor"];
        };
        /** @description The dead letters to replay. */
        DeadLetterSelection: {
            delivery_ids: string[];
        };
        /** @description A page of the messages that you deleted for yourself. */
        DeletedForMePage: {
            /**
             * Format: int64
             * @description The number of deletions up to the end of this page.
             */
            count: number;
            has_more: boolean;
            message_ids: components["schemas"]["MessageId"][];
        };
        /** @description A deleted thread that can be restored. */
        DeletedThread: {
            deleted_at: components["schemas"]["Time"];
            deleted_by: components["schemas"]["UserId"];
            /** @description When the erasure starts. If this time has passed, a legal hold may be delaying it. */
            erase_at: components["schemas"]["Time"];
            id: components["schemas"]["ThreadId"];
            title: string | null;
            /** @enum {string} */
            type: "1_TO_1" | "GROUP" | "CHANNEL";
        };
        /** @description A page of deleted threads. */
        DeletedThreadPage: {
            next_cursor: components["schemas"]["Cursor"];
            threads: components["schemas"]["DeletedThread"][];
        };
        /** @description The options for deleting an account. */
        Deletion: {
            messages?: ("keep" | "erase") | null;
            password?: string | null;
        };
        /** @description The messages to delete for yourself. */
        DeletionsForMe: {
            message_ids: components["schemas"]["MessageId"][];
        };
        /** @description A message was deleted. */
        DelFrame: {
            at: components["schemas"]["Time"];
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            id: components["schemas"]["MessageId"];
            /** @enum {string} */
            reason: "sender" | "expired" | "moderator";
            /**
             * Format: int64
             * @description The sequence number of an event in its thread.
             */
            seq: number;
            /** @enum {string} */
            t: "del";
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description Your messages up to `id` were delivered to a recipient. */
        DeliveredFrame: {
            at: components["schemas"]["Time"];
            by: components["schemas"]["UserId"];
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            id: components["schemas"]["MessageId"];
            /** @enum {string} */
            t: "delivered";
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description Marks messages as delivered up to one that the device received outside this connection. */
        DeliveredMarkFrame: {
            /** @description A client-chosen id for the frame: a string or a number, up to 128 bytes of JSON. */
            request_id?: unknown;
            /** @enum {string} */
            t: "delivered";
            thread_id: components["schemas"]["ThreadId"];
            up_to: components["schemas"]["MessageId"];
        };
        /** @description A device that has connected or published keys. */
        Device: {
            /** @description The published attestation, if any. */
            attestation?: string;
            device_id: components["schemas"]["DeviceId"];
            /** @description Whether the device has published keys. If not, `registration_id` is 0 and `updated_at` is the time of its first connection. */
            has_keys: boolean;
            /** @description The published identity key. Absent if the device has no keys. */
            identity_key?: string;
            registration_id: components["schemas"]["RegistrationId"];
            updated_at: components["schemas"]["Time"];
        };
        /** @description A participant's device list changed. */
        DeviceFrame: {
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            /** @enum {string} */
            t: "device";
            user_id: components["schemas"]["UserId"];
        };
        /** @description An opaque id of one of a user's devices. */
        DeviceId: string;
        /** @description Identifies the state of a thread's device list, as the calling user sees it. Opaque. */
        DeviceListVersion: string;
        /** @description Identifies one device of a user. */
        DeviceName: {
            device_id: components["schemas"]["DeviceId"];
            user_id: components["schemas"]["UserId"];
        };
        /** @description A device and its current set of keys. */
        DeviceRegistration: {
            device_id: components["schemas"]["DeviceId"];
            registration_id: components["schemas"]["RegistrationId"];
        };
        /** @description A user's devices. */
        Devices: {
            devices: components["schemas"]["Device"][];
        };
        /** @description A page of the messages of a 1:1. */
        DirectMessagePage: {
            /** @enum {string} */
            encryption: "e2e" | "server";
            messages: components["schemas"]["Message"][];
            next_cursor: components["schemas"]["Cursor"];
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description An OpenAPI document. */
        Document: {
            openapi: string;
            paths: Record<string, never>;
        } & {
            [key: string]: unknown;
        };
        /** @description A message was edited. With `stream`, it is a checkpoint or the end of a streamed reply instead, which replaces the content but does not mark the message as edited. */
        EditFrame: {
            /** @description The new card. If it is absent, the message no longer has one. */
            card?: components["schemas"]["Card"];
            ciphertext: components["schemas"]["Ciphertext"] | null;
            /** @description The text. Present only in server-readable threads, where `ciphertext` is null. Null if the message was deleted, or if it was edited after this user left the thread. */
            content?: string | null;
            edited_at: components["schemas"]["Time"];
            envelope_type?: components["schemas"]["EnvelopeType"];
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            id: components["schemas"]["MessageId"];
            /**
             * Format: int64
             * @description The sequence number of an event in its thread.
             */
            seq: number;
            stream?: components["schemas"]["Stream"];
            /** @enum {string} */
            t: "edit";
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description The edit history of a message. */
        EditHistory: {
            /** @description Empty if the message was deleted or has expired. */
            versions: components["schemas"]["MessageVersion"][];
        };
        /** @description The email address of an account. */
        EmailAddress: {
            /** @description Whether the cluster sends email. If it does not, addresses cannot be verified. */
            can_verify: boolean;
            email: string | null;
            next_email: string | null;
            verified: boolean;
        };
        /** @description A new email address. */
        EmailChange: {
            email: string;
            password?: string | null;
        };
        /** @description An emoji, a name such as `:+1:`, or any other text of 1 to 64 bytes without control characters. */
        Emoji: string;
        /** @description The ciphertext for one device. */
        Envelope: {
            ciphertext: components["schemas"]["Ciphertext"];
            device_id: components["schemas"]["DeviceId"];
            registration_id?: components["schemas"]["RegistrationId"] | null;
            type?: components["schemas"]["EnvelopeType"] | null;
            user_id: components["schemas"]["UserId"];
        };
        /** @description One envelope for each device of every participant, except the sending device. With `device_list_version`, only for the devices that must not receive `ciphertext`. Up to 1 MiB in total after decoding, subject to the request body limit. */
        Envelopes: components["schemas"]["Envelope"][];
        /** @description A sender-defined ciphertext type: a string of up to 32 bytes, or an integer. Opaque to the cluster, except for `control`: a message whose envelopes all have that type is intended only for devices and does not count as unread. Devices without an envelope also receive that type. */
        EnvelopeType: unknown;
        /** @enum {string} */
        ErrorCode: "invalid_request" | "invalid_cursor" | "unauthenticated" | "token_expired" | "missing_scope" | "forbidden" | "not_a_member" | "not_found" | "method_not_allowed" | "not_a_group" | "thread_full" | "duplicate_client_seq" | "idempotency_key_reused" | "idempotency_key_required" | "body_too_large" | "ciphertext_too_large" | "unsupported_media_type" | "upgrade_required" | "rate_limited" | "overloaded" | "unavailable" | "outcome_unknown" | "internal" | "headers_too_large" | "conflict" | "change_window_closed" | "message_deleted" | "too_many_reactions" | "too_many_pins" | "prekeys_exhausted" | "key_conflict" | "too_many_devices" | "stale_registration" | "too_many_prekeys" | "device_revoked" | "device_mismatch" | "history_changed" | "presence_hidden" | "too_many_blocks" | "suspended" | "username_taken" | "email_taken" | "wrong_credentials" | "registration_closed" | "invalid_invitation" | "invalid_refresh_token" | "invalid_code" | "not_a_pair" | "contact_refused" | "account_deleted" | "user_deleted" | "invalid_sign_in" | "provider_unavailable" | "identity_taken" | "last_sign_in" | "quota_exceeded" | "storage_full" | "storage_unavailable" | "range_not_satisfiable" | "asset_processing" | "checksum_mismatch" | "forbidden_file" | "precondition_failed" | "file_missing" | "metadata_not_removed" | "not_searchable" | "banned" | "last_admin" | "two_factor_required" | "invalid_challenge" | "channel_name_taken" | "poll_closed" | "slow_mode" | "user_group_exists" | "user_group_managed" | "user_group_limit" | "bot_unavailable" | "interaction_expired";
        /** @description A client frame failed. A `duplicate_client_seq` error includes the existing message. A `device_mismatch` error lists the differences, and the same `idempotency_key` and `client_seq` can then be reused with corrected envelopes. */
        ErrorFrame: {
            attachments?: components["schemas"]["Attachment"][];
            /** @description Present and true if the reply also belongs to the main timeline. */
            broadcast?: boolean;
            card?: components["schemas"]["Card"];
            /** @description The server's copies of the pictures that the card references by URL. Absent if there are none. */
            card_pictures?: components["schemas"]["CardPicture"][];
            /** @description The content for this device. Null in a server-readable thread, if the message was deleted, if it was sent with `envelopes` and none is for this device (as on the sending device), or if it was edited after this user left the thread. */
            ciphertext?: components["schemas"]["Ciphertext"] | null;
            client_seq?: components["schemas"]["ClientSeq"];
            code: components["schemas"]["ErrorCode"];
            /** @description The text. Present only in server-readable threads, where `ciphertext` is null. Null if the message was deleted, or if it was edited after this user left the thread. */
            content?: string | null;
            content_type?: components["schemas"]["ContentType"];
            created_at?: components["schemas"]["Time"];
            /** @description Whether the content of the message was deleted. */
            deleted?: boolean;
            /** @description A human-readable explanation of this occurrence. */
            detail: string;
            edited_at?: components["schemas"]["Time"] | null;
            envelope_type?: components["schemas"]["EnvelopeType"];
            errors: components["schemas"]["FieldError"][];
            expires_at?: components["schemas"]["Time"] | null;
            /** @description Devices that have an envelope but do not belong to a participant, or that are the sending device. */
            extra_devices?: components["schemas"]["DeviceName"][];
            /** @description Present and true if the sender marked the message as forwarded. */
            forwarded?: boolean;
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            /** @description The user groups that the message mentions. Absent if there are none. */
            group_mentions?: components["schemas"]["GroupMention"][];
            id?: components["schemas"]["MessageId"];
            /** @description Present if an incoming webhook posted the message. Display it as the author unless `edited_at` is set. `sender_id` is then the webhook's creator, who wrote only its edits. */
            incoming_webhook?: components["schemas"]["PostingWebhook"];
            /** @description The request path. In a frame, the path of the connection. */
            instance: string;
            /** @description Previews of up to three of the message's links. They are added after the message is sent. Absent if there are none. */
            link_previews?: components["schemas"]["LinkPreview"][];
            /** @description Present and true if the message mentions all participants. */
            mention_all?: boolean;
            /** @description The users that the message mentions. Absent if there are none. */
            mentions?: components["schemas"]["UserId"][];
            /** @description Data that an application defines. It is not encrypted. Keys have 1 to 64 characters from `A-Z a-z 0-9 _ . -`, values are any JSON, and together they have up to 4096 bytes. */
            metadata?: {
                [key: string]: unknown;
            };
            /** @description Devices that have no envelope. */
            missing_devices?: components["schemas"]["DeviceName"][];
            /**
             * @description `silent` or `urgent`, if the sender requested that. Absent for `normal`.
             * @enum {string}
             */
            notify?: "silent" | "normal" | "urgent";
            persona?: components["schemas"]["Persona"];
            poll?: components["schemas"]["Poll"];
            reactions?: components["schemas"]["Reaction"][];
            receipts?: components["schemas"]["Receipts"];
            replies?: components["schemas"]["Replies"];
            /**
             * Format: int64
             * @description The reply's position under its root, from 1.
             */
            reply_number?: number;
            reply_to_msg_id?: components["schemas"]["MessageId"] | null;
            request_id: unknown | null;
            /**
             * Format: int32
             * @description With `slow_mode` or `overloaded`, the value of `Retry-After`, which frames and the items of a batch do not have.
             */
            retry_after_seconds?: number;
            /** @description The root of the reply thread that the message belongs to. Absent unless the message is such a reply. */
            root_id?: components["schemas"]["MessageId"];
            sender_device_id?: components["schemas"]["DeviceId"];
            /** @description In a system message, the owner of the API key, who need not be a participant. */
            sender_id?: components["schemas"]["UserId"];
            /**
             * Format: int64
             * @description The sequence number of an event in its thread.
             */
            seq?: number;
            /** @description Devices whose registration id differs from the one in the envelope. */
            stale_devices?: components["schemas"]["DeviceName"][];
            /** Format: int32 */
            status: number;
            stream?: components["schemas"]["Stream"];
            /** @enum {string} */
            t: "error";
            thread_id?: components["schemas"]["ThreadId"];
            timestamp: components["schemas"]["Time"];
            /** @description A short summary that is the same for every error with this code. */
            title: string;
            /** @description Identifies the request in the operator's logs. Also returned in `X-Request-Id`. */
            trace_id: string;
            /** @description With the code `two_factor_required`, the challenge to answer. */
            two_factor?: components["schemas"]["TwoFactorChallenge"];
            type: string;
        };
        /** @description The result of a long poll. */
        EventPage: {
            /** @description Whether the device has now received all the events that were stored before the request. */
            caught_up: boolean;
            /** @description The stored events of the user's threads, in order within each thread. Empty if none arrived in time. */
            events: components["schemas"]["ServerFrame"][];
            /** @description Pass this id to the next poll after you have processed the events. */
            last_event_id: string;
        };
        /** @description An authenticator app or a passkey. */
        Factor: {
            created_at: components["schemas"]["Time"];
            id: string;
            last_used_at: components["schemas"]["Time"] | null;
            name: string | null;
            type: components["schemas"]["TwoFactorMethod"];
        };
        /** @description A new second factor. */
        FactorAdded: {
            /** @description The confirmation for further changes. The first factor invalidates earlier confirmations. */
            confirmation: string;
            factor_id: string;
            /** @description The recovery codes if this is the account's first factor, and otherwise empty. They are returned only once. */
            recovery_codes: string[];
        };
        /** @description An invalid field. */
        FieldError: {
            /** @description The path of the field, or the name of a query parameter or header. */
            field: string;
            message: string;
        };
        /** @description The account whose password is to be reset. */
        Forgotten: {
            email?: string | null;
            username?: string | null;
        };
        /** @description A dialog that a bot opens for a user. Up to 65,536 bytes of JSON. */
        Form: {
            /** @description Any blocks except groups. */
            blocks: components["schemas"]["CardBlock"][];
            close_label?: string | null;
            submit_label?: string | null;
            /** @description Plain text. */
            title: string;
        };
        /** @description A bot opened or updated a form after an interaction on this device. `open` replaces all open forms, `push` covers the current one, and `update` replaces the form with the same `id` if it is still open. It is not replayed. */
        FormFrame: {
            bot_id: components["schemas"]["UserId"];
            form: components["schemas"]["Form"];
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            /** @description It stays the same when the form is updated or replaced. */
            id: string;
            /** @description The interaction that opened the form. */
            interaction_id: string;
            /** @description Whether the bot wants a `cancel` interaction when the user closes the form. */
            notify_on_cancel: boolean;
            /** @enum {string} */
            op: "open" | "push" | "update";
            /** @description An opaque value for `POST /v1/interactions`. */
            state: string;
            /** @enum {string} */
            t: "form";
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description The form that an interaction came from, with the values that the bot attached to it. */
        FormReference: {
            callback_id: string;
            id: string;
            metadata: string;
        };
        /** @description The new definition of an open form. An omitted member is reset. */
        FormUpdate: {
            callback_id?: string | null;
            form: components["schemas"]["Form"];
            /** @description The form's id. */
            form_id: string;
            metadata?: string | null;
            notify_on_cancel?: boolean | null;
        };
        /** @description A user who matches a search. */
        FoundUser: {
            /** @description Present and true if the user was created as a bot. */
            bot?: boolean;
            /** @description Whether the user was deleted. If so, all other profile fields are null, and the user's messages are anonymous. */
            deleted: boolean;
            display_name: string | null;
            first_name: string | null;
            /** @description Present and true while the user is deactivated, and so cannot sign in. */
            is_deactivated?: boolean;
            /** @description Present and true if the user is a guest. */
            is_guest?: boolean;
            /** @description Present and true if an admin has designated the user as a service account. */
            is_service?: boolean;
            /** @description Visible only to users who can see this user's presence. */
            last_active_at: components["schemas"]["Time"] | null;
            last_name: string | null;
            /** @description The fields that a directory or the application's backend manages, which you cannot change. Only `GET /v1/users/me` returns it, and only if there are any. */
            managed_fields?: string[];
            /** @description Data that an application defines. It is not encrypted. Keys have 1 to 64 characters from `A-Z a-z 0-9 _ . -`, values are any JSON, and together they have up to 4096 bytes. */
            metadata?: {
                [key: string]: unknown;
            };
            mutual_contacts: number | null;
            picture: string | null;
            /**
             * @description The role that restricts what the user can do. `GET /v1/users/me` returns it unless it is `member`.
             * @enum {string}
             */
            role?: "member" | "collaborator" | "contact" | "participant";
            /** @description An emoji, or a name such as `:palm_tree:`. Absent if it is not set. */
            status_emoji?: string;
            /** @description When the status message and emoji expire. No frame is sent at that time. Absent if they do not expire. */
            status_expires_at?: components["schemas"]["Time"];
            status_message: string | null;
            user_id: components["schemas"]["UserId"];
            username: string | null;
        };
        /** @description The device missed too many events in a thread to replay them all. The newest events follow. Fetch the rest by listing the thread's messages with `changed_since` set to `after_seq`. A gap also replaces old messages that are unavailable in file storage. They are replayed when they become available. */
        GapFrame: {
            after_id: components["schemas"]["MessageId"] | null;
            /** Format: int64 */
            after_seq: number;
            before_id: components["schemas"]["MessageId"];
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            /** @enum {string} */
            t: "gap";
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description A GraphQL request. */
        GraphqlRequest: {
            extensions?: {
                [key: string]: unknown;
            } | null;
            operationName?: string | null;
            /** @description The GraphQL document. */
            query: string;
            variables?: {
                [key: string]: unknown;
            } | null;
        };
        /** @description A GraphQL response. */
        GraphqlResponse: {
            data?: {
                [key: string]: unknown;
            } | null;
            /** @description The errors, if there are any. */
            errors?: {
                [key: string]: unknown;
            }[];
        } & {
            [key: string]: unknown;
        };
        /** @description A user group id. */
        GroupId: string;
        /** @description A user group that a message mentions. */
        GroupMention: {
            /** @description The group's handle when the message was sent. */
            handle: string;
            id: components["schemas"]["GroupId"];
        };
        /** @description The expiry of a guest. */
        GuestChange: {
            expires_at?: string | null;
        };
        /** @description The threads and the expiry of the guests that an invite creates. */
        GuestInvite: {
            expires_at: components["schemas"]["Time"] | null;
            thread_ids: components["schemas"]["ThreadId"][];
        };
        /** @description The first frame of a connection. */
        HelloFrame: {
            connection_id: string;
            device_id: components["schemas"]["DeviceId"];
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            /** @description The token of the server's history, from cluster version 12. Store it, unless `reload` is true, and pass it as `history` on your next connection. */
            history?: string;
            /** Format: int32 */
            ping_interval_s: number;
            /** @description True if the next frame is `reload`. */
            reload?: boolean;
            server_time: components["schemas"]["Time"];
            /** @enum {string} */
            t: "hello";
            user_id: components["schemas"]["UserId"];
            /** @description True if you connected with `activity=watched`. An earlier release ignores that parameter, and rejects `watch` frames. */
            watched?: boolean;
        };
        /** @description A range of a message's `content`, in UTF-16 code units. */
        Highlight: {
            /**
             * Format: int32
             * @description The offset after the last code unit.
             */
            end: number;
            /**
             * Format: int32
             * @description The offset of the first code unit.
             */
            start: number;
        };
        /** @description The identity providers linked to your account. */
        Identities: {
            identities: components["schemas"]["LinkedProvider"][];
        };
        /** @description A password, or the answer to a two-factor challenge. */
        IdentityProof: {
            challenge?: string | null;
            code?: string | null;
            passkey?: {
                [key: string]: unknown;
            } | null;
            password?: string | null;
        };
        /** @description The exceptions to the confirmation of an import's proposals. */
        ImportDecision: {
            accept?: string[] | null;
            callback_url?: string | null;
            reject?: string[] | null;
        };
        /** @description An account that an import created for a person. */
        ImportedAccount: {
            display_name: string | null;
            email: string | null;
            /** @description Null unless the status is `invited`. */
            link_expires_at: components["schemas"]["Time"] | null;
            /** @description The progress of the email, if there is one. */
            mail?: components["schemas"]["InviteMail"];
            status: components["schemas"]["ClaimStatus"];
            user_id: components["schemas"]["UserId"];
            username: string | null;
        };
        /** @description A page of imported accounts. */
        ImportedAccountPage: {
            next_cursor: components["schemas"]["Cursor"];
            users: components["schemas"]["ImportedAccount"][];
        };
        /** @description The part of a thread's history that contains the imported messages. */
        ImportedHistory: {
            /** @description The last message before them, or null if they begin the thread. */
            after_id: components["schemas"]["MessageId"] | null;
            /** @description The last of them. */
            last_id: components["schemas"]["MessageId"];
            /** @description Present and true if deleted messages in this range were restored from a backup. Discard the range's stored deletions. */
            restored?: boolean;
        };
        /** @description Assigns a user of the export to a user of the cluster. */
        ImportedUser: {
            /** @description The Slack id, the username or the email address in the export. */
            name: string;
            required?: boolean | null;
            user_id: components["schemas"]["UserId"];
        };
        /** @description A mention, a reply or a reaction. */
        InboxItem: {
            at: components["schemas"]["Time"];
            /** @description Present if an incoming webhook or the system wrote the mention or the reply. */
            author?: components["schemas"]["MessageAuthor"];
            /** @description The sender of the message, or the user who reacted. Display `author` instead if it is present. */
            by: components["schemas"]["UserId"];
            /** @description Present for a reaction. */
            emoji?: string;
            /** @description Identifies the item. Use `message.id` to refer to its message. */
            id: components["schemas"]["MessageId"];
            kind: components["schemas"]["InboxKind"];
            /** @description In an item of the kind `reaction`, its `reactions` contain only that reaction. */
            message: components["schemas"]["Message"];
            thread_id: components["schemas"]["ThreadId"];
            unread: boolean;
        };
        /**
         * @description Why an item is in your inbox.
         * @enum {string}
         */
        InboxKind: "mention" | "reply" | "reaction";
        /** @description A page of the inbox, newest first. */
        InboxPage: {
            items: components["schemas"]["InboxItem"][];
            next_cursor: components["schemas"]["Cursor"];
            /** @description Whether some threads could not be read. If so, items may be missing. */
            partial: boolean;
        };
        /** @description An incoming webhook, without its secret. */
        IncomingWebhook: {
            /** @description False if the webhook has ended with its creator's password, session or API key, and while its creator is suspended. */
            active: boolean;
            /** @description The API key that created it. The webhook stops working when that key is revoked or expires. */
            api_key_id: components["schemas"]["DeviceId"] | null;
            created_at: components["schemas"]["Time"];
            /** @description Whether the webhook has stopped working because its creator's password was changed or reset, or because the session that created it was revoked. */
            ended_by_password_change: boolean;
            /** @description Also the device id of the messages that it posts. */
            id: components["schemas"]["DeviceId"];
            name: string;
            /** @description The user who created it, and with whose rights it posts. */
            sender_id: components["schemas"]["UserId"];
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description The incoming webhooks of a thread. */
        IncomingWebhooks: {
            incoming_webhooks: components["schemas"]["IncomingWebhook"][];
        };
        /** @description What a Slack app offers to users. */
        InstalledApp: {
            bot_id: components["schemas"]["UserId"];
            description: string | null;
            has_home: boolean;
            /** @description Whether the app is an agent, which offers its prompts in the 1:1 itself, and chooses where it responds. */
            is_agent: boolean;
            /** @description Whether the app has assistant threads. Unless it is an agent, it responds to each direct message in a reply thread. */
            is_assistant: boolean;
            name: string;
            /** @description The suggested prompts, until an `assistant` or `app_prompts` frame has others. */
            prompts: components["schemas"]["SuggestedPrompt"][];
            shortcuts: components["schemas"]["AppShortcut"][];
        };
        /** @description The Slack apps that a user can use. */
        InstalledApps: {
            apps: components["schemas"]["InstalledApp"][];
        };
        /** @description An integration that ends with an admin's password, session, role or account. */
        Integration: {
            /** @description The devices of those admins on which it was set up. Revoking one of them stops it. */
            admin_device_ids: string[];
            /** @description The admins on whom it depends. They may know its secret. */
            admin_ids: components["schemas"]["UserId"][];
            /** @description Whether a takeover accepts `keep_secret`. */
            can_keep_secret: boolean;
            /** @description The device id of the key, or the id of the webhook or the Slack app. */
            id: string;
            /** @description Whether it has already stopped. */
            is_stopped: boolean;
            /** @description Its type. */
            kind: components["schemas"]["IntegrationKind"];
            /** @description When a key was last used, to within minutes. */
            last_used_at: components["schemas"]["Time"] | null;
            name: string | null;
            /** @description The scopes of a key. */
            scopes: string[];
            /** @description The URLs to which it sends events. A takeover approves them. */
            urls: string[];
            /** @description The user as whom it acts. */
            user_id: components["schemas"]["UserId"];
        };
        /** @description The type of an integration. */
        IntegrationKind: "scim_key" | "bot_key" | "personal_key" | "webhook" | "slack_app";
        /** @description The integrations that depend on admins. */
        IntegrationList: {
            /** @description The stopped ones come first. */
            integrations: components["schemas"]["Integration"][];
            /** @description Whether there are more than the 1,000 that are listed. */
            partial: boolean;
        };
        /** @description The result of a takeover. New secrets cannot be retrieved again. */
        IntegrationTakeover: {
            /** @description The integration's id from now on. A new key has a new id. */
            id: string;
            secret: string | null;
            /** @description The new credentials of a Slack app. */
            slack_credentials: components["schemas"]["SlackAppCredentials"] | null;
            /** @description The user as whom it acts from now on. Null for an operator's webhook. */
            user_id: components["schemas"]["UserId"] | null;
        };
        /** @description An element of a card or form, and its values. */
        InteractionAction: {
            block_id: string;
            element_id: string;
            /** @description A button's value if it has one, the values of the chosen options, or the entered text. */
            values: string[];
        };
        /** @description A user clicked one of your cards or submitted one of your forms. Acknowledge it within 3 seconds with `POST /v1/interactions/responses`. It is sent to one of your connections, and is not replayed. */
        InteractionFrame: {
            action?: components["schemas"]["InteractionAction"];
            bot_id: components["schemas"]["UserId"];
            created_at: components["schemas"]["Time"];
            form?: components["schemas"]["FormReference"];
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            id: string;
            /** @description The values of a form's inputs, by block id. */
            inputs?: {
                [key: string]: string[];
            };
            message?: components["schemas"]["Message"];
            /** @description The stored message that the user clicked, or that led to the form or private message. */
            message_id: components["schemas"]["MessageId"] | null;
            private_message?: components["schemas"]["ClickedPrivateMessage"];
            /** @enum {string} */
            t: "interaction";
            thread_id: components["schemas"]["ThreadId"];
            /** @description Lets the bot respond for 30 minutes. */
            token: string;
            /** @enum {string} */
            type: "click" | "submit" | "cancel";
            /** @description The authenticated user who interacted. */
            user_id: components["schemas"]["UserId"];
        };
        /** @description The result of a bot's request. It does not reveal whether the user is connected. */
        InteractionReceipt: {
            id: string | null;
        };
        /** @description A bot's response to an interaction. Members that its action does not use are ignored. */
        InteractionResponse: {
            /** @enum {string} */
            action: "acknowledge" | "update_message" | "delete_message" | "private_message" | "open_form" | "form_errors" | "replace_form" | "push_form" | "close_forms";
            callback_id?: string | null;
            card?: components["schemas"]["Card"] | null;
            content?: string | null;
            errors?: {
                [key: string]: string;
            } | null;
            /** @description Required for `open_form`, `replace_form` and `push_form`. */
            form?: components["schemas"]["Form"] | null;
            metadata?: string | null;
            notify_on_cancel?: boolean | null;
            /** @description The interaction's token. */
            token: string;
        };
        /** @description The result of an interaction. `accepted` closes a submitted form, and `close_all` closes every form. `errors` keeps the form open. `replace` shows `form` instead of the submitted form, and `push` shows it above that form. */
        InteractionResult: {
            /** @description The error of each invalid input, by block id. */
            errors?: {
                [key: string]: string;
            };
            form?: components["schemas"]["OpenForm"];
            id: string;
            /** @enum {string} */
            result: "accepted" | "close_all" | "errors" | "replace" | "push";
        };
        /** @description The progress of an invitation's email. */
        InviteMail: {
            error: string | null;
            /** @description Since when it has had this status. */
            since: components["schemas"]["Time"];
            /**
             * @description `sent` means that the mail server has accepted it.
             * @enum {string}
             */
            status: "queued" | "retrying" | "sent" | "failed";
        };
        /** @description A user who is waiting for approval. */
        JoinRequest: {
            created_at: components["schemas"]["Time"];
            invite_id: components["schemas"]["ThreadInviteId"];
            user_id: components["schemas"]["UserId"];
        };
        /** @description A request to join was made or ended. */
        JoinRequestChange: {
            /** @enum {string} */
            state: "pending" | "approved" | "declined" | "withdrawn";
            user_id: components["schemas"]["UserId"];
        };
        /** @description The pending requests to join a thread. */
        JoinRequestList: {
            join_requests: components["schemas"]["JoinRequest"][];
        };
        /** @description A report of a message, a thread or a user. Only the fields that apply to its subject are present. */
        KeptReport: {
            /** @description When the report was filed. */
            at: components["schemas"]["Time"] | null;
            /** @description Who wrote the message. */
            author?: components["schemas"]["MessageAuthor"];
            message_id?: string | null;
            note: string | null;
            /** @description The reason for the report. */
            reason: string;
            /** @description The report id. */
            report_id: string;
            /** @description The user who filed the report. */
            reporter: string;
            /** @description The device from which the report was filed. */
            reporter_device: string;
            /** @description When the report was marked as resolved. */
            resolved_at?: components["schemas"]["Time"] | null;
            resolved_by?: string | null;
            sender_device_id?: string | null;
            sender_id?: string | null;
            /** @description When the message was sent. */
            sent_at?: components["schemas"]["Time"] | null;
            seq?: number | null;
            thread_created_by?: string | null;
            thread_id?: string | null;
            user_id?: string | null;
        };
        /** @description A page of reports. Some reports may be missing while part of the cluster is unavailable. */
        KeptReports: {
            next_cursor: components["schemas"]["Cursor"];
            reports: components["schemas"]["KeptReport"][];
        };
        /** @description A public key. */
        Key: {
            key_id: components["schemas"]["KeyId"];
            public_key: string;
        };
        /** @description The prekeys to claim for one user. */
        KeyClaim: {
            device_ids?: components["schemas"]["DeviceId"][] | null;
            user_id: components["schemas"]["UserId"];
        };
        /** @description The users whose devices to list and whose prekeys to claim. A repeated user is an error. */
        KeyClaims: {
            users: components["schemas"]["KeyClaim"][];
        };
        /** @description The number of one-time prekeys available. */
        KeyCounts: {
            /** @description Whether an attestation is stored. */
            has_attestation: boolean;
            /** Format: int32 */
            one_time: number;
            /** Format: int32 */
            pq_one_time: number;
            updated_at: components["schemas"]["Time"];
        };
        /** Format: int64 */
        KeyId: number;
        /** @description All changes of one kind. */
        LdapActionReport: {
            /** @description `create`, `link`, `update`, `deactivate`, `reactivate`, `conflict`, `create_group`, `update_group`, `delete_group`, or `omit_domain` for an Active Directory domain that the server does not hold. */
            action: string;
            /**
             * Format: int32
             * @description The number of users, groups or domains.
             */
            count: number;
            /** @description Up to 50 of them. */
            examples: components["schemas"]["LdapChange"][];
        };
        /** @description A user or group that a run changed or skipped. */
        LdapChange: {
            detail: string | null;
            /** @description The name in the directory. */
            name: string;
        };
        /** @description A run that has not finished. */
        LdapPendingRun: {
            /** @description Whether the run only reports what it would change. */
            dry_run: boolean;
            /** @description The run's id. */
            id: string;
            /** @description Null while the run is queued. */
            started_at: components["schemas"]["Time"] | null;
        };
        /** @description The result of a run. */
        LdapRunReport: {
            /** @description The changes by action, including those that were held. */
            changes: components["schemas"]["LdapActionReport"][];
            /**
             * Format: int32
             * @description The number of groups in the directory.
             */
            directory_groups: number;
            /**
             * Format: int32
             * @description The number of users in the directory.
             */
            directory_users: number;
            /** @description Whether the run only reported what it would change. */
            dry_run: boolean;
            error: string | null;
            /** @description When the run finished. */
            finished_at: components["schemas"]["Time"];
            /** @description The run's id. */
            id: string;
            /**
             * Format: int32
             * @description The number of memberships that were added to groups.
             */
            members_added: number;
            /**
             * Format: int32
             * @description The number of memberships that were removed from groups.
             */
            members_removed: number;
            /** @description `succeeded`, `failed`, or `held` if the run exceeded the deactivation limit. */
            outcome: string;
            /** @description When the run started. */
            started_at: components["schemas"]["Time"];
            /**
             * Format: int32
             * @description The number of accounts that were already up to date.
             */
            unchanged_users: number;
        };
        /** @description A run that was requested. */
        LdapRunRequested: {
            /** @description The id that the run's report will have. */
            id: string;
        };
        /** @description The main settings of `[accounts.ldap]`. */
        LdapSettings: {
            /** @description The service account. Empty if a client certificate identifies it. */
            bind_dn: string;
            group_base_dn: string | null;
            /**
             * @description The subtrees that contain the groups.
             * @default []
             */
            group_base_dns: string[];
            /** @description The filter that selects groups. */
            group_filter: string;
            /** @description Always `never`, because no name or address links an existing account. */
            link: string;
            /**
             * Format: int32
             * @description The share of active users that one run may deactivate.
             */
            max_deactivation_percent: number;
            /** @description `openldap` or `active_directory`. */
            preset: string;
            /**
             * Format: int32
             * @description The time between scheduled runs. With 0, runs start only on request.
             */
            sync_interval_seconds: number;
            /** @description The directory's servers. */
            urls: string[];
            /** @description The first of `user_base_dns`. */
            user_base_dn: string;
            /**
             * @description The subtrees that contain the users.
             * @default []
             */
            user_base_dns: string[];
            /** @description The filter that selects users. */
            user_filter: string;
        };
        /** @description The LDAP settings and the state of the synchronization. */
        LdapStatus: {
            /** @description The latest dry run. */
            last_dry_run: components["schemas"]["LdapRunReport"] | null;
            /** @description The latest run that was not a dry run. */
            last_run: components["schemas"]["LdapRunReport"] | null;
            /** @description When a run last succeeded. Dry runs do not count. */
            last_success_at: components["schemas"]["Time"] | null;
            /** @description When the next scheduled run is due. */
            next_run_at: components["schemas"]["Time"] | null;
            /** @description The requested run until it finishes, or else the scheduled run while it is in progress. */
            pending_run: components["schemas"]["LdapPendingRun"] | null;
            /** @description Null if LDAP is not configured. */
            settings: components["schemas"]["LdapSettings"] | null;
        };
        /** @description The result of a connection test. */
        LdapTest: {
            /** @description Whether every step succeeded on every server. */
            ok: boolean;
            /** @description The steps on each server, up to its first failure. */
            steps: components["schemas"]["LdapTestStep"][];
        };
        /** @description One step of a connection test. */
        LdapTestStep: {
            /** @description The result or the error. */
            detail: string;
            /** @description Whether the step succeeded. */
            ok: boolean;
            /** @description `connect`, `tls`, `bind`, `users` or `groups`. */
            step: string;
            /** @description The server. */
            url: string;
            warning: string | null;
        };
        /** @description A thread that is exempt from retention. */
        LegalHold: {
            created_at: components["schemas"]["Time"];
            placed_by: components["schemas"]["UserId"];
            reason: string | null;
            thread_id: components["schemas"]["ThreadId"];
            title: string | null;
        };
        /** @description A page of legal holds. */
        LegalHoldPage: {
            legal_holds: components["schemas"]["LegalHold"][];
            next_cursor: components["schemas"]["Cursor"];
        };
        /** @description The limits that apply in a thread. */
        Limits: {
            /**
             * Format: int32
             * @description How long a sender can delete a message. 0 forbids deleting, and 2147483647 means no limit.
             */
            delete_seconds: number;
            /**
             * Format: int32
             * @description How long a sender can edit a message. 0 forbids editing, and 2147483647 means no limit.
             */
            edit_seconds: number;
            /**
             * Format: int32
             * @description The maximum number of pinned messages.
             */
            max_pins: number;
            /**
             * Format: int32
             * @description The minimum time between two messages of a channel member who is not an admin. 0 turns slow mode off.
             */
            slow_mode_seconds: number;
        };
        /** @description An identity provider linked to your account. */
        LinkedProvider: {
            /** @description The issuer URL of the provider. */
            issuer: string;
            provider: string | null;
        };
        /** @description A summary of a linked page. Its texts come from that site, so display them as plain text. */
        LinkPreview: {
            description?: string;
            /**
             * Format: int32
             * @description Unique within the message.
             */
            id: number;
            image?: components["schemas"]["LinkPreviewImage"];
            site_name?: string;
            title: string;
            /** @description The link as it is written in the message. */
            url: string;
        };
        /** @description The picture of a link preview. */
        LinkPreviewImage: {
            /** Format: int32 */
            height: number;
            /** @description Download the picture from `/v1/assets/{id}`. */
            id: string;
            /** Format: int32 */
            width: number;
        };
        /** @description The link previews of a message, or the pictures of its card, changed. The lists replace the previous ones. A replay contains only the latest of these frames for each message. */
        LinkPreviewsFrame: {
            at: components["schemas"]["Time"];
            /** @description The server's copies of the pictures that the card references by URL. Absent if there are none. */
            card_pictures?: components["schemas"]["CardPicture"][];
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            id: components["schemas"]["MessageId"];
            link_previews: components["schemas"]["LinkPreview"][];
            /**
             * Format: int64
             * @description The sequence number of an event in its thread.
             */
            seq: number;
            /** @enum {string} */
            t: "link_previews";
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description A person who has the name or the address of an existing account, and waits for an admin's decision. */
        LinkRequest: {
            email: string | null;
            /** @description Whether the account has a role, is a guest or has ever been deactivated, or the provider has sent several people for it. Do not approve such a request together with others. */
            is_doubtful: boolean;
            /** @description The identity that an approval links to the account. */
            link: components["schemas"]["AccountLink"];
            /** @description What the person has in common with the account: `email` or `username`. */
            matched_by: string;
            person_email: string | null;
            person_name: string | null;
            /** @description Identifies the request within its account. */
            request_id: string;
            /** @description The time of a recent attempt. */
            requested_at: components["schemas"]["Time"];
            /** @description The user id of the existing account. */
            user_id: string;
            username: string | null;
        };
        /** @description The decision of a link request. */
        LinkRequestDecision: {
            /** @description Whether the person owns the account. Otherwise, the person's next attempt creates a separate one. */
            is_same_person: boolean;
            /** @description The id of the request. */
            request_id: string;
        };
        /** @description A page of link requests. It may be empty although more pages follow. */
        LinkRequestPage: {
            next_cursor: components["schemas"]["Cursor"];
            requests: components["schemas"]["LinkRequest"][];
        };
        /** @description A setting of earlier releases, which has no effect. A name or an address leads only to a link request. */
        LinkRule: "never";
        /** @description A signed request. Forward it unchanged with the POST method. */
        ListenerRequest: {
            body: string;
            delivery_id: string;
            headers: {
                [key: string]: string;
            };
            /** @description The event type. */
            type: string;
        };
        /** @description The requests that a listener has not reported yet, oldest first. */
        ListenerRequests: {
            requests: components["schemas"]["ListenerRequest"][];
        };
        /** @description The outcome of a request that a listener forwarded. */
        ListenerResult: {
            body?: string | null;
            delivery_id: string;
            /** Format: int32 */
            duration_ms: number;
            error?: string | null;
            status?: number | null;
        };
        /** @description The outcomes of a listener's requests. An empty list only renews the listener. */
        ListenerResults: {
            results: components["schemas"]["ListenerResult"][];
        };
        /** @description Your mail preferences. */
        MailPreferences: {
            /** @description Whether digests can reach you: the server sends them, and your account has a verified address. */
            available: boolean;
            /** @description Whether you want digests of the mentions and direct messages that you miss. */
            digest: boolean;
            language: string | null;
        };
        /** @description Changes to your mail preferences. Omitted fields are unchanged. */
        MailPreferencesChange: {
            digest?: boolean | null;
            language?: string | null;
        };
        /** @description The results of the cluster's recent email. */
        MailStatus: {
            /**
             * Format: int32
             * @description The number of emails that the mail server accepted in about the last 24 hours.
             */
            accepted: number;
            error: string | null;
            /** @description Since when every attempt has failed. Such emails are retried. */
            failing_since: components["schemas"]["Time"] | null;
            last_rejection: string | null;
            /**
             * Format: int32
             * @description The number that it rejected permanently in that time, for a reason other than an unknown recipient.
             */
            rejected: number;
        };
        /** @description An account, as admins and moderators see it. */
        ManagedAccount: {
            created_at: components["schemas"]["Time"];
            /** @description Null unless the account is deactivated. */
            deactivated_at: components["schemas"]["Time"] | null;
            /** @description The directories that provision the account: `scim`, `ldap` and `saml`. */
            directories: string[];
            display_name: string | null;
            email: string | null;
            email_verified: boolean;
            files_bytes: number | null;
            /** @description When the guest is deactivated, or was. */
            guest_expires_at: components["schemas"]["Time"] | null;
            /** @description Whether the account is a bot's, so that admins can create API keys for it. */
            is_bot: boolean;
            is_guest: boolean;
            /** @description Whether the user is a service account. */
            is_service: boolean;
            /** @enum {string} */
            role: "user" | "moderator" | "admin";
            /** @description The means by which the user can sign in: `password`, `provider` and `two_factor`. */
            sign_in_methods: string[];
            suspended: boolean;
            user_id: components["schemas"]["UserId"];
            username: string | null;
        };
        /** @description A page of accounts. */
        ManagedAccountPage: {
            next_cursor: components["schemas"]["Cursor"];
            users: components["schemas"]["ManagedAccount"][];
        };
        /** @description An API key and its owner, without the secret. */
        ManagedApiKey: {
            created_at: components["schemas"]["Time"];
            device_id: components["schemas"]["DeviceId"];
            expires_at: components["schemas"]["Time"] | null;
            /** @description Accurate to a few minutes. */
            last_used_at: components["schemas"]["Time"] | null;
            name: string | null;
            /** @description The networks from which the key can be used. Empty means any network. */
            networks: string[];
            scopes: string[];
            user_id: components["schemas"]["UserId"];
        };
        /** @description A page of API keys. */
        ManagedApiKeyPage: {
            keys: components["schemas"]["ManagedApiKey"][];
            next_cursor: components["schemas"]["Cursor"];
        };
        /** @description Another of your devices changed your settings for a thread. Not sent when a new message restores an archived or hidden thread. */
        MeFrame: {
            /** @description Whether the thread is archived. A new message unarchives it, unless the thread is muted. */
            archived: boolean;
            at: components["schemas"]["Time"];
            /**
             * Format: int64
             * @description Hiding the thread has deleted the messages up to this `seq` for you. Erase your copies of them. Absent if you never hid the thread.
             */
            cleared_seq?: number;
            /**
             * Format: int64
             * @description The number of messages that you deleted for yourself. Absent if there are none.
             */
            deleted_for_me?: number;
            favourite: boolean;
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            /** @description Whether the thread is hidden from the thread list until the next message. */
            hidden: boolean;
            /** @description Present and true if you marked the thread as unread. */
            marked_unread?: boolean;
            /** @description Notifications are muted until this time, which may be in the past. */
            muted_until: components["schemas"]["Time"] | null;
            /**
             * @description Which messages of this thread notify you. Absent if your default for this kind of thread applies.
             * @enum {string}
             */
            notification_level?: "all" | "mentions" | "none";
            /**
             * @description `requested` means that a user you do not know added you to the thread. Until you accept the request, the other participants do not see your delivery receipts, read receipts or presence.
             * @enum {string}
             */
            state: "accepted" | "requested" | "declined";
            /** @enum {string} */
            t: "me";
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description A participant and their devices that have published keys. */
        MemberDevices: {
            /** @description Whether you block this participant. */
            blocked: boolean;
            /** @description Whether this participant blocks you, and therefore does not receive your messages. */
            blocks_you: boolean;
            devices: components["schemas"]["DeviceRegistration"][];
            /**
             * Format: int64
             * @description Changes whenever the user's devices, identity keys or attestations do.
             */
            devices_version: number;
            user_id: components["schemas"]["UserId"];
        };
        /** @description Users have joined or left a channel that has more than 250 members, or that hides them. This frame replaces the `thread` frames about them, except those about you or an admin. It can follow a change by up to 10 seconds, and covers all changes up to its `seq`. */
        MembersFrame: {
            at: components["schemas"]["Time"];
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            /**
             * Format: int32
             * @description The number of members. A replay has the current number.
             */
            member_count: number;
            /**
             * Format: int64
             * @description The sequence number of an event in its thread.
             */
            seq: number;
            /** @enum {string} */
            t: "members";
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description An entry, and the user who appended it. */
        MembershipEntry: {
            entry: string;
            user_id: components["schemas"]["UserId"];
        };
        /** @description A part of a membership log. */
        MembershipLog: {
            entries: components["schemas"]["MembershipEntry"][];
            /**
             * Format: int32
             * @description The number of entries in the whole log.
             */
            length: number;
        };
        /** @description A message. */
        Message: {
            attachments: components["schemas"]["Attachment"][];
            /** @description Present and true if the reply also belongs to the main timeline. */
            broadcast?: boolean;
            card?: components["schemas"]["Card"];
            /** @description The server's copies of the pictures that the card references by URL. Absent if there are none. */
            card_pictures?: components["schemas"]["CardPicture"][];
            /** @description The content for this device. Null in a server-readable thread, if the message was deleted, if it was sent with `envelopes` and none is for this device (as on the sending device), or if it was edited after this user left the thread. */
            ciphertext: components["schemas"]["Ciphertext"] | null;
            client_seq: components["schemas"]["ClientSeq"];
            /** @description The text. Present only in server-readable threads, where `ciphertext` is null. Null if the message was deleted, or if it was edited after this user left the thread. */
            content?: string | null;
            content_type: components["schemas"]["ContentType"];
            created_at: components["schemas"]["Time"];
            /** @description Whether the content of the message was deleted. */
            deleted: boolean;
            edited_at: components["schemas"]["Time"] | null;
            envelope_type?: components["schemas"]["EnvelopeType"];
            expires_at: components["schemas"]["Time"] | null;
            /** @description Present and true if the sender marked the message as forwarded. */
            forwarded?: boolean;
            /** @description The user groups that the message mentions. Absent if there are none. */
            group_mentions?: components["schemas"]["GroupMention"][];
            id: components["schemas"]["MessageId"];
            /** @description Present if an incoming webhook posted the message. Display it as the author unless `edited_at` is set. `sender_id` is then the webhook's creator, who wrote only its edits. */
            incoming_webhook?: components["schemas"]["PostingWebhook"];
            /** @description Previews of up to three of the message's links. They are added after the message is sent. Absent if there are none. */
            link_previews?: components["schemas"]["LinkPreview"][];
            /** @description Present and true if the message mentions all participants. */
            mention_all?: boolean;
            /** @description The users that the message mentions. Absent if there are none. */
            mentions?: components["schemas"]["UserId"][];
            /** @description Data that an application defines. It is not encrypted. Keys have 1 to 64 characters from `A-Z a-z 0-9 _ . -`, values are any JSON, and together they have up to 4096 bytes. */
            metadata?: {
                [key: string]: unknown;
            };
            /**
             * @description `silent` or `urgent`, if the sender requested that. Absent for `normal`.
             * @enum {string}
             */
            notify?: "silent" | "normal" | "urgent";
            persona?: components["schemas"]["Persona"];
            poll?: components["schemas"]["Poll"];
            reactions: components["schemas"]["Reaction"][];
            receipts?: components["schemas"]["Receipts"];
            replies?: components["schemas"]["Replies"];
            /**
             * Format: int64
             * @description The reply's position under its root, from 1.
             */
            reply_number?: number;
            reply_to_msg_id: components["schemas"]["MessageId"] | null;
            /** @description The root of the reply thread that the message belongs to. Absent unless the message is such a reply. */
            root_id?: components["schemas"]["MessageId"];
            sender_device_id: components["schemas"]["DeviceId"];
            /** @description In a system message, the owner of the API key, who need not be a participant. */
            sender_id: components["schemas"]["UserId"];
            /**
             * Format: int64
             * @description The sequence number of an event in its thread.
             */
            seq: number;
            stream?: components["schemas"]["Stream"];
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description Who wrote a version of a message. */
        MessageAuthor: {
            created_by?: string | null;
            /** @description The id of the user or the incoming webhook. For a system message, the owner of the API key. */
            id: string;
            name?: string | null;
            /** @description The kind of the author. */
            type: components["schemas"]["AuthorType"];
        };
        /** @description The messages to send. */
        MessageBatch: {
            atomic?: boolean | null;
            items: components["schemas"]["BatchMessage"][];
        };
        /** @description The new content of a message, its new metadata, or both. */
        MessageChange: {
            /** @description The new card, in a server-readable thread. If it is omitted, the message no longer has one. */
            card?: components["schemas"]["Card"] | null;
            ciphertext?: components["schemas"]["Ciphertext"] | null;
            content?: string | null;
            device_list_version?: components["schemas"]["DeviceListVersion"] | null;
            edit_reason?: string | null;
            envelopes?: components["schemas"]["Envelopes"] | null;
            metadata?: {
                [key: string]: unknown;
            } | null;
        };
        /** @description A message id (a ULID). Ids increase within a thread. */
        MessageId: string;
        /** @description A page of messages. */
        MessagePage: {
            messages: components["schemas"]["Message"][];
            next_cursor: components["schemas"]["Cursor"];
        };
        /** @description The result of one message of a batch. It has either `message` or `error`. */
        MessageResult: {
            error?: components["schemas"]["ConflictProblem"];
            /**
             * Format: int32
             * @description The position of the item in the request, from 0.
             */
            index: number;
            message?: components["schemas"]["Message"];
            /** @description Whether an earlier request with the same key stored the message. */
            replayed: boolean;
            /**
             * Format: int32
             * @description 202, or the status of the error.
             */
            status: number;
        };
        /** @description The results of a batch of messages. */
        MessageResults: {
            /** Format: int32 */
            failed: number;
            /** @description One result per item, in the order of the request. */
            items: components["schemas"]["MessageResult"][];
            /** Format: int32 */
            succeeded: number;
        };
        /** @description A page of search results. */
        MessageSearchPage: {
            next_cursor: components["schemas"]["Cursor"];
            /** @description Whether matches may be missing, for example because a shard did not respond or its index is being rebuilt. */
            partial: boolean;
            results: components["schemas"]["MessageSearchResult"][];
        };
        /** @description A message that matches a search. */
        MessageSearchResult: {
            /** @description The parts of `content` that match, in order. */
            highlights: components["schemas"]["Highlight"][];
            message: components["schemas"]["Message"];
            /**
             * Format: double
             * @description The relevance. Higher is better. Scores are comparable only within one search.
             */
            score: number;
        };
        /** @description One version of a message. */
        MessageVersion: {
            card?: components["schemas"]["Card"];
            /** @description The content for this device. Null in a server-readable thread, and if no envelope was for this device. */
            ciphertext: components["schemas"]["Ciphertext"] | null;
            /** @description The text. Present only in server-readable threads, where `ciphertext` is null. Null if the message was deleted, or if it was edited after this user left the thread. */
            content?: string | null;
            edit_reason: string | null;
            /** @description When this version was written. For the original, the message's `created_at`. */
            edited_at: components["schemas"]["Time"];
            envelope_type?: components["schemas"]["EnvelopeType"];
            /**
             * Format: int32
             * @description 0 for the original, and one more for each edit.
             */
            version: number;
        };
        /** @description The metadata of a message was replaced, and is empty if it was removed. The message does not count as edited. A replay contains only the latest of these frames for each message. */
        MetadataFrame: {
            at: components["schemas"]["Time"];
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            id: components["schemas"]["MessageId"];
            /** @description Data that an application defines. It is not encrypted. Keys have 1 to 64 characters from `A-Z a-z 0-9 _ . -`, values are any JSON, and together they have up to 4096 bytes. */
            metadata: {
                [key: string]: unknown;
            };
            /**
             * Format: int64
             * @description The sequence number of an event in its thread.
             */
            seq: number;
            /** @enum {string} */
            t: "metadata";
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description A conflict error. With the code `device_mismatch`, it lists how the envelopes differ from the participants' current devices. */
        MismatchProblem: {
            code: components["schemas"]["ErrorCode"];
            /** @description A human-readable explanation of this occurrence. */
            detail: string;
            errors: components["schemas"]["FieldError"][];
            /** @description Devices that have an envelope but do not belong to a participant, or that are the sending device. */
            extra_devices?: components["schemas"]["DeviceName"][];
            /** @description The request path. In a frame, the path of the connection. */
            instance: string;
            /** @description Devices that have no envelope. */
            missing_devices?: components["schemas"]["DeviceName"][];
            /**
             * Format: int32
             * @description With `slow_mode` or `overloaded`, the value of `Retry-After`, which frames and the items of a batch do not have.
             */
            retry_after_seconds?: number;
            /** @description Devices whose registration id differs from the one in the envelope. */
            stale_devices?: components["schemas"]["DeviceName"][];
            /** Format: int32 */
            status: number;
            timestamp: components["schemas"]["Time"];
            /** @description A short summary that is the same for every error with this code. */
            title: string;
            /** @description Identifies the request in the operator's logs. Also returned in `X-Request-Id`. */
            trace_id: string;
            /** @description With the code `two_factor_required`, the challenge to answer. */
            two_factor?: components["schemas"]["TwoFactorChallenge"];
            type: string;
        };
        /** @description A message. Your own messages are delivered to all your devices, including the sending device. There, `msg` may arrive before `sent`; match the two by `id`. */
        MsgFrame: {
            attachments: components["schemas"]["Attachment"][];
            /** @description Present and true if the reply also belongs to the main timeline. */
            broadcast?: boolean;
            card?: components["schemas"]["Card"];
            /** @description The server's copies of the pictures that the card references by URL. Absent if there are none. */
            card_pictures?: components["schemas"]["CardPicture"][];
            /** @description The content for this device. Null in a server-readable thread, if the message was deleted, if it was sent with `envelopes` and none is for this device (as on the sending device), or if it was edited after this user left the thread. */
            ciphertext: components["schemas"]["Ciphertext"] | null;
            client_seq: components["schemas"]["ClientSeq"];
            /** @description The text. Present only in server-readable threads, where `ciphertext` is null. Null if the message was deleted, or if it was edited after this user left the thread. */
            content?: string | null;
            content_type: components["schemas"]["ContentType"];
            created_at: components["schemas"]["Time"];
            /** @description Whether the content of the message was deleted. */
            deleted: boolean;
            edited_at: components["schemas"]["Time"] | null;
            envelope_type?: components["schemas"]["EnvelopeType"];
            expires_at: components["schemas"]["Time"] | null;
            /** @description Present and true if the sender marked the message as forwarded. */
            forwarded?: boolean;
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            /** @description The user groups that the message mentions. Absent if there are none. */
            group_mentions?: components["schemas"]["GroupMention"][];
            id: components["schemas"]["MessageId"];
            /** @description Present if an incoming webhook posted the message. Display it as the author unless `edited_at` is set. `sender_id` is then the webhook's creator, who wrote only its edits. */
            incoming_webhook?: components["schemas"]["PostingWebhook"];
            /** @description Previews of up to three of the message's links. They are added after the message is sent. Absent if there are none. */
            link_previews?: components["schemas"]["LinkPreview"][];
            /** @description Present and true if the message mentions all participants. */
            mention_all?: boolean;
            /** @description The users that the message mentions. Absent if there are none. */
            mentions?: components["schemas"]["UserId"][];
            /** @description Data that an application defines. It is not encrypted. Keys have 1 to 64 characters from `A-Z a-z 0-9 _ . -`, values are any JSON, and together they have up to 4096 bytes. */
            metadata?: {
                [key: string]: unknown;
            };
            /**
             * @description `silent` or `urgent`, if the sender requested that. Absent for `normal`.
             * @enum {string}
             */
            notify?: "silent" | "normal" | "urgent";
            persona?: components["schemas"]["Persona"];
            poll?: components["schemas"]["Poll"];
            reactions: components["schemas"]["Reaction"][];
            receipts?: components["schemas"]["Receipts"];
            replies?: components["schemas"]["Replies"];
            /**
             * Format: int64
             * @description The reply's position under its root, from 1.
             */
            reply_number?: number;
            reply_to_msg_id: components["schemas"]["MessageId"] | null;
            /** @description The root of the reply thread that the message belongs to. Absent unless the message is such a reply. */
            root_id?: components["schemas"]["MessageId"];
            sender_device_id: components["schemas"]["DeviceId"];
            /** @description In a system message, the owner of the API key, who need not be a participant. */
            sender_id: components["schemas"]["UserId"];
            /**
             * Format: int64
             * @description The sequence number of an event in its thread.
             */
            seq: number;
            stream?: components["schemas"]["Stream"];
            /** @enum {string} */
            t: "msg";
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description The options of a new account invite. */
        NewAccountInvite: {
            email?: string | null;
            expires_in_seconds?: number | null;
            /** @description Makes the new accounts guests. Not allowed with a role other than `user`. */
            guest?: components["schemas"]["NewGuestInvite"] | null;
            max_uses?: number | null;
            origin?: string | null;
            role?: ("user" | "moderator" | "admin") | null;
        };
        /** @description The options of a new API key. */
        NewApiKey: {
            expires_in_seconds?: number | null;
            name?: string | null;
            /** @description `scim` cannot be combined with another scope. */
            scopes: ("chat.read" | "chat.write" | "webhooks" | "moderation" | "system" | "scim")[];
            /** @description The owner. */
            user_id: components["schemas"]["UserId"];
        };
        /** @description What the user did in the 1:1 with an app. */
        NewAppEvent: {
            /** @description For `assistant_started` and `context_changed`: the channel or group to discuss. The app receives its id. */
            context_thread_id?: components["schemas"]["ThreadId"] | null;
            /** @description Required for `context_changed`: the root of the assistant thread. */
            root_id?: components["schemas"]["MessageId"] | null;
            /** @enum {string} */
            type: "home_opened" | "messages_opened" | "assistant_started" | "context_changed";
        };
        /** @description The thread to create. */
        NewBackendThread: {
            admins?: components["schemas"]["UserId"][] | null;
            description?: string | null;
            encryption?: ("e2e" | "server") | null;
            metadata?: {
                [key: string]: unknown;
            } | null;
            participants?: components["schemas"]["UserId"][] | null;
            title?: string | null;
            /** @enum {string} */
            type: "1_TO_1" | "GROUP" | "CHANNEL";
            visibility?: ("public" | "private") | null;
        };
        /** @description The names of a new bot. */
        NewBot: {
            display_name?: string | null;
            username: string;
        };
        /** @description A command to register. */
        NewBotCommand: {
            description?: string | null;
            /** @description The name, without the slash. */
            name: string;
            usage?: string | null;
        };
        /** @description All commands of a bot. */
        NewBotCommands: {
            commands: components["schemas"]["NewBotCommand"][];
        };
        /** @description The text to append to a streamed reply. */
        NewChunk: {
            offset?: number | null;
            /** @description An empty text only postpones the timeout. */
            text: string;
        };
        /** @description The people to invite. */
        NewClaimLinks: {
            expires_in_seconds?: number | null;
            /** @description The origin of the web client, such as `https://chat.example.org`. */
            origin: string;
            replace?: boolean | null;
            send_mail?: boolean | null;
            user_ids: components["schemas"]["UserId"][];
        };
        /** @description A click on a card. */
        NewClick: {
            /** @description Up to 1024 bytes of UTF-8. */
            block_id: string;
            /** @description Up to 1024 bytes of UTF-8. */
            element_id: string;
            values?: string[] | null;
        };
        /** @description The cluster's limits. For the times, 0 forbids the action, and 2147483647 means no limit. */
        NewClusterLimits: {
            delete_seconds?: number | null;
            edit_seconds?: number | null;
            max_pins?: number | null;
        };
        /** @description The criteria of a compliance export. It needs at least one user or thread. */
        NewComplianceExport: {
            callback_url?: string | null;
            from?: string | null;
            reason?: string | null;
            thread_ids?: components["schemas"]["ThreadId"][] | null;
            to?: string | null;
            user_ids?: components["schemas"]["UserId"][] | null;
        };
        /** @description The answer to a setup challenge. */
        NewFactor: {
            /** @description Up to 2048 bytes of UTF-8. */
            challenge: string;
            code?: string | null;
            name?: string | null;
            passkey?: {
                [key: string]: unknown;
            } | null;
        };
        /** @description Makes the accounts of an invite guests. */
        NewGuestInvite: {
            expires_at?: string | null;
            /** @description The threads that the guests are added to: any channels, and groups to which you may add participants. */
            thread_ids: components["schemas"]["ThreadId"][];
        };
        /** @description An import. */
        NewImport: {
            /** @description The archive that you uploaded: a zip file, or a JSON file of Mattermost or Stream. It is deleted when the import succeeds. */
            asset_id: string;
            callback_url?: string | null;
            download_files?: boolean | null;
            match_usernames?: boolean | null;
            profile_properties?: boolean | null;
            source?: string | null;
            team?: string | null;
            user_map_asset_id?: string | null;
            users?: components["schemas"]["ImportedUser"][] | null;
        };
        /** @description The incoming webhook to create. */
        NewIncomingWebhook: {
            /** @description The name under which its posts appear. */
            name: string;
        };
        /** @description The integration to take over. */
        NewIntegrationTakeover: {
            /** @description Up to 64 bytes of UTF-8. */
            id: string;
            keep_secret?: boolean | null;
        };
        /** @description An interaction with a form or a private message. */
        NewInteraction: {
            block_id?: string | null;
            element_id?: string | null;
            inputs?: {
                [key: string]: string[];
            } | null;
            /** @description The `state` of the form or private message. */
            state: string;
            /** @enum {string} */
            type: "click" | "submit" | "cancel";
            values?: string[] | null;
        };
        /** @description A slash command to run. */
        NewInvocation: {
            /** @description The command's `invocation`, and its arguments. */
            content: string;
            /** @description The root of the reply thread in which the responses appear. */
            root_id?: components["schemas"]["MessageId"] | null;
        };
        /** @description The keys of a device. Opaque to the cluster. */
        NewKeys: {
            attestation?: string | null;
            identity_key: string;
            last_resort?: components["schemas"]["Key"] | null;
            one_time_prekeys?: components["schemas"]["Key"][] | null;
            pq_last_resort?: components["schemas"]["PqKey"] | null;
            pq_one_time_prekeys?: components["schemas"]["PqKey"][] | null;
            registration_id: components["schemas"]["RegistrationId"];
            signed_prekey: components["schemas"]["SignedKey"];
        };
        /** @description The options of a synchronization. */
        NewLdapRun: {
            dry_run?: boolean | null;
            ignore_limit?: boolean | null;
        };
        /** @description A legal hold. */
        NewLegalHold: {
            reason?: string | null;
        };
        /** @description The entry to append. */
        NewMembershipEntry: {
            entry: string;
            /**
             * Format: int32
             * @description The current length of the log.
             */
            position: number;
        };
        /** @description The message to send. */
        NewMessage: {
            attachment_id?: string | null;
            attachments?: components["schemas"]["Attachment"][] | null;
            /** @description Structured content, in a server-readable thread. `content` is then the fallback for search, notifications and clients that do not display cards, and is derived from the card if it is omitted. */
            card?: components["schemas"]["Card"] | null;
            ciphertext?: components["schemas"]["Ciphertext"] | null;
            /** @description The device's own number for the message in the thread. If it is omitted, the server derives one from the idempotency key. */
            client_seq?: components["schemas"]["ClientSeq"] | null;
            content?: string | null;
            /** @description `system` requires an API key with the `system` scope, whose owner need not be a participant. */
            content_type?: components["schemas"]["ContentType"] | null;
            device_list_version?: components["schemas"]["DeviceListVersion"] | null;
            envelopes?: components["schemas"]["Envelopes"] | null;
            forwarded?: boolean | null;
            group_mentions?: components["schemas"]["GroupId"][] | null;
            mention_all?: boolean | null;
            mentions?: components["schemas"]["UserId"][] | null;
            metadata?: {
                [key: string]: unknown;
            } | null;
            notify?: ("silent" | "normal" | "urgent") | null;
            /** @description Makes the message a poll, with `content` as its question. Server-readable threads only. */
            poll?: components["schemas"]["NewPoll"] | null;
            reply_to_msg_id?: components["schemas"]["MessageId"] | null;
            /** @description Makes the message a reply in the reply thread under this message, which must not be such a reply itself. */
            root_id?: components["schemas"]["MessageId"] | null;
            stream_timeout_seconds?: number | null;
            streaming?: boolean | null;
            ttl_seconds?: number | null;
        };
        /** @description Your new notification preferences. */
        NewNotificationPreferences: {
            /** @description `false` disables all notifications. */
            all: boolean;
            /** @description Whether to notify you of messages in one-to-one threads. */
            direct: boolean;
            /** @description Whether to notify you of messages in groups. */
            groups: boolean;
            keywords?: string[] | null;
            levels?: components["schemas"]["NotificationLevelsChange"] | null;
            paused_until?: string | null;
            quiet_hours?: components["schemas"]["QuietHours"] | null;
        };
        /** @description The users to add. */
        NewParticipants: {
            history?: boolean | null;
            user_ids: components["schemas"]["UserId"][];
        };
        /** @description The message to pin. */
        NewPin: {
            message_id: components["schemas"]["MessageId"];
        };
        /** @description The poll of a new message. */
        NewPoll: {
            anonymous?: boolean | null;
            multiple?: boolean | null;
            /** @description The texts of the options. They must be distinct and not blank, and cannot be changed later. */
            options: string[];
        };
        /** @description A message for one participant. It needs `content` or `card`. */
        NewPrivateMessage: {
            card?: components["schemas"]["Card"] | null;
            content?: string | null;
            /** @description The root of the reply thread in which to show it. */
            root_id?: components["schemas"]["MessageId"] | null;
            user_id: components["schemas"]["UserId"];
        };
        /** @description Changes to your profile. Omitted fields are unchanged. */
        NewProfile: {
            display_name?: string | null;
            first_name?: string | null;
            last_name?: string | null;
            metadata?: {
                [key: string]: unknown;
            } | null;
            picture?: string | null;
            status_emoji?: components["schemas"]["Emoji"] | null;
            status_expires_at?: string | null;
            status_message?: string | null;
            username?: string | null;
        };
        /** @description The reaction to add to a message. */
        NewReaction: {
            emoji: components["schemas"]["Emoji"];
        };
        /** @description The reminder to create. */
        NewReminder: {
            /**
             * Format: date-time
             * @description Up to 366 days from now.
             */
            at: string;
            message_id: components["schemas"]["MessageId"];
        };
        /** @description A new report. Specify exactly one of a message, a thread and a user. */
        NewReport: {
            message_id?: components["schemas"]["MessageId"] | null;
            note?: string | null;
            /** @enum {string} */
            reason: "spam" | "abuse" | "illegal" | "other";
            thread_id?: components["schemas"]["ThreadId"] | null;
            user_id?: components["schemas"]["UserId"] | null;
        };
        /** @description A maximum age. */
        NewRetention: {
            max_age_seconds?: number | null;
        };
        /** @description The message to send later. Its fields have the same meaning as in `sendMessage`. */
        NewScheduledMessage: {
            attachments?: components["schemas"]["Attachment"][] | null;
            /** @description Up to 65536 bytes of UTF-8. */
            content: string;
            group_mentions?: components["schemas"]["GroupId"][] | null;
            mention_all?: boolean | null;
            mentions?: components["schemas"]["UserId"][] | null;
            root_id?: components["schemas"]["MessageId"] | null;
            /**
             * Format: date-time
             * @description Up to 366 days from now.
             */
            send_at: string;
        };
        /** @description The sections that replace the stored ones. */
        NewSidebar: {
            /** @description Their ids must be distinct, and they can have up to 2,000 threads in total. */
            sections: components["schemas"]["NewSidebarSection"][];
            /**
             * Format: int64
             * @description The version that you retrieved.
             */
            version: number;
        };
        /** @description A section. You choose its id. */
        NewSidebarSection: {
            /** @description Up to 64 bytes of UTF-8. */
            id: string;
            /** @description Up to 256 bytes of UTF-8. */
            name: string;
            thread_ids: components["schemas"]["ThreadId"][];
        };
        /** @description A Slack app to create. */
        NewSlackApp: {
            /** @description A Slack app manifest, as JSON or YAML text. */
            manifest: string;
            username?: string | null;
        };
        /** @description A request to erase a tenant. */
        NewTenantErasure: {
            callback_url?: string | null;
            /** @description The id of the request's tenant, as a confirmation. */
            tenant: components["schemas"]["TenantId"];
        };
        /** @description The thread to create. */
        NewThread: {
            default?: boolean | null;
            description?: string | null;
            encryption?: ("e2e" | "server") | null;
            membership_entry?: string | null;
            metadata?: {
                [key: string]: unknown;
            } | null;
            participants?: components["schemas"]["UserId"][] | null;
            title?: string | null;
            /** @enum {string} */
            type: "1_TO_1" | "GROUP" | "CHANNEL";
            visibility?: ("public" | "private") | null;
        };
        /** @description The options of a thread export. */
        NewThreadExport: {
            callback_url?: string | null;
            /**
             * @description `jsonl` for one JSON object per line, or `html` for a page that a person can read.
             * @enum {string}
             */
            format: "jsonl" | "html";
        };
        /** @description The invite to create. */
        NewThreadInvite: {
            expires_in_seconds?: number | null;
            max_uses?: number | null;
            requires_approval?: boolean | null;
        };
        /** @description A user group to create. */
        NewUserGroup: {
            description?: string | null;
            handle?: string | null;
            /** @description 1 to 256 characters. */
            name: string;
            role?: ("user" | "moderator" | "admin") | null;
        };
        /** @description A legal hold on a user. */
        NewUserHold: {
            reason?: string | null;
        };
        /** @description Your vote in a poll. */
        NewVote: {
            /** @description The indexes of the chosen options, starting at 0. */
            options: number[];
        };
        /** @description A new webhook. */
        NewWebhook: {
            all_tenants?: boolean | null;
            all_threads?: boolean | null;
            api_version?: ("2026-12-26" | "preview") | null;
            description?: string | null;
            /** @description `*` selects every type that the webhook may receive, except receipts. */
            events: ("*" | "message.*" | "reaction.*" | "thread.*" | "member.*" | "receipt.*" | "user.*" | "report.*" | "message.created" | "message.updated" | "message.deleted" | "message.pinned" | "message.unpinned" | "reaction.added" | "reaction.removed" | "thread.created" | "thread.updated" | "member.added" | "member.removed" | "receipt.delivered" | "receipt.read" | "command.invoked" | "user.created" | "user.updated" | "user.suspended" | "user.unsuspended" | "user.deleted" | "report.created" | "member.updated" | "member.banned" | "member.unbanned" | "member.requested" | "interaction.created" | "thread.deleted" | "thread.restored")[];
            listener?: boolean | null;
            payload?: ("thin" | "fat") | null;
            url?: string | null;
        };
        /** @description The workspace's settings. */
        NewWorkspace: {
            name?: string | null;
        };
        /** @description The push address of a device. */
        NotificationDevice: {
            app_version?: string | null;
            device_token?: string | null;
            /** @enum {string} */
            platform: "ios" | "android" | "web" | "unifiedpush";
            /** @description For `web` and `unifiedpush`. */
            subscription?: components["schemas"]["PushSubscription"] | null;
        };
        /** @description The level of each kind of thread, for threads that have no level of their own. */
        NotificationLevels: {
            /** @enum {string} */
            channel: "all" | "mentions" | "none";
            /** @enum {string} */
            direct: "all" | "mentions" | "none";
            /** @enum {string} */
            group: "all" | "mentions" | "none";
        };
        /** @description New default levels. Omitted fields are unchanged. */
        NotificationLevelsChange: {
            channel?: ("all" | "mentions" | "none") | null;
            direct?: ("all" | "mentions" | "none") | null;
            group?: ("all" | "mentions" | "none") | null;
        };
        /** @description Your notification preferences. */
        NotificationPreferences: {
            all: boolean;
            direct: boolean;
            groups: boolean;
            /** @description Words and phrases that notify you in readable threads. */
            keywords: string[];
            levels: components["schemas"]["NotificationLevels"];
            /** @description Nothing notifies you before this time. Null if notifications are not paused. */
            paused_until: components["schemas"]["Time"] | null;
            quiet_hours: components["schemas"]["QuietHours"] | null;
        };
        /** @description Changes to your notification preferences. Omitted fields are unchanged. */
        NotificationPreferencesChange: {
            all?: boolean | null;
            direct?: boolean | null;
            groups?: boolean | null;
            keywords?: string[] | null;
            levels?: components["schemas"]["NotificationLevelsChange"] | null;
            paused_until?: string | null;
            /** @description Null removes the quiet hours. */
            quiet_hours?: components["schemas"]["QuietHours"] | null;
        };
        /** @description The outcome of a test notification. */
        NotificationTest: {
            /** @description An explanation in English, with the next step. The wording may change. */
            detail: string;
            /**
             * @description The outcome of a test notification.
             * @enum {string}
             */
            result: "sent" | "not_registered" | "disabled" | "not_configured" | "rejected" | "unreachable";
        };
        /** @description The cluster's Web Push public key. */
        NotificationWebKey: {
            /** @description The key, encoded as base64url. */
            key: string;
        };
        /** @description A registered OAuth client (RFC 7591). */
        OAuthClient: {
            client_id: string;
            client_name: string;
            grant_types: string[];
            /** @description The requested redirect URIs that the server allows. */
            redirect_uris: string[];
            response_types: string[];
            scope: string;
            /** @description Always `none`: the client has no secret. */
            token_endpoint_auth_method: string;
        };
        /** @description An OAuth 2.0 error response. */
        OAuthError: {
            /** @description The error code, such as `invalid_grant`. */
            error: string;
            /** @description A human-readable explanation. */
            error_description: string;
        };
        /** @description OAuth 2.0 authorization server metadata (RFC 8414). */
        OAuthMetadata: {
            authorization_endpoint: string;
            authorization_response_iss_parameter_supported: boolean;
            code_challenge_methods_supported: string[];
            grant_types_supported: string[];
            issuer: string;
            /** @description Absent if clients cannot register themselves. */
            registration_endpoint?: string;
            response_modes_supported: string[];
            response_types_supported: string[];
            revocation_endpoint: string;
            revocation_endpoint_auth_methods_supported: string[];
            scopes_supported: string[];
            token_endpoint: string;
            token_endpoint_auth_methods_supported: string[];
        };
        /** @description OAuth 2.0 protected resource metadata (RFC 9728). */
        OAuthResourceMetadata: {
            authorization_servers: string[];
            bearer_methods_supported: string[];
            resource: string;
            resource_name: string;
            scopes_supported: string[];
        };
        /** @description The tokens issued to an app (RFC 6749, section 5.1). */
        OAuthTokens: {
            access_token: string;
            /**
             * Format: int64
             * @description The lifetime of the access token, in seconds.
             */
            expires_in: number;
            refresh_token?: string | null;
            scope: string;
            /** @description Always `Bearer`. */
            token_type: string;
        };
        /** @description A one-time prekey, or the last-resort key if none is left. */
        OfferedKey: {
            key_id: components["schemas"]["KeyId"];
            /** @description Whether this is the last-resort key, which other callers also receive. */
            last_resort: boolean;
            public_key: string;
        };
        /** @description A one-time post-quantum prekey, or the last-resort key if none is left. */
        OfferedPqKey: {
            key_id: components["schemas"]["KeyId"];
            /** @description Whether this is the last-resort key, which other callers also receive. */
            last_resort: boolean;
            public_key: string;
            signature: string;
        };
        /** @description A form to show to the user. */
        OpenForm: {
            bot_id: components["schemas"]["UserId"];
            form: components["schemas"]["Form"];
            /** @description It stays the same when the form is updated or replaced. */
            id: string;
            /** @description Whether the bot wants a `cancel` interaction when the user closes the form. */
            notify_on_cancel: boolean;
            /** @description An opaque value for `POST /v1/interactions`. */
            state: string;
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description The limits that a thread sets. Null inherits the cluster's value. */
        OwnLimits: {
            delete_seconds: number | null;
            edit_seconds: number | null;
            max_pins: number | null;
            slow_mode_seconds: number | null;
        };
        /** @description Your personal settings for a thread. */
        OwnThreadSettings: {
            /** @description Whether the thread is archived. A new message unarchives it, unless the thread is muted. */
            archived: boolean;
            /**
             * Format: int64
             * @description Hiding the thread has deleted the messages up to this `seq` for you. Erase your copies of them. Absent if you never hid the thread.
             */
            cleared_seq?: number;
            /**
             * Format: int64
             * @description The number of messages that you deleted for yourself. Absent if there are none.
             */
            deleted_for_me?: number;
            favourite: boolean;
            /** @description Whether the thread is hidden from the thread list until the next message. */
            hidden: boolean;
            /** @description Present and true if you marked the thread as unread. */
            marked_unread?: boolean;
            /** @description Notifications are muted until this time, which may be in the past. */
            muted_until: components["schemas"]["Time"] | null;
            /**
             * @description Which messages of this thread notify you. Absent if your default for this kind of thread applies.
             * @enum {string}
             */
            notification_level?: "all" | "mentions" | "none";
            /**
             * @description `requested` means that a user you do not know added you to the thread. Until you accept the request, the other participants do not see your delivery receipts, read receipts or presence.
             * @enum {string}
             */
            state: "accepted" | "requested" | "declined";
        };
        /** @description A participant in a thread. */
        Participant: {
            /** @description Present and `true` while the user is deactivated. */
            deactivated?: boolean;
            joined_at: components["schemas"]["Time"];
            /** @enum {string} */
            role: "admin" | "member";
            user_id: components["schemas"]["UserId"];
        };
        /** @description The participant's new role. */
        ParticipantChange: {
            /** @enum {string} */
            role: "admin" | "member";
        };
        /** @description A page of participants. */
        ParticipantPage: {
            /**
             * Format: int32
             * @description The number of participants in the thread, regardless of the filters.
             */
            member_count: number;
            next_cursor: components["schemas"]["Cursor"];
            participants: components["schemas"]["Participant"][];
        };
        /** @description The credentials for signing in with a passkey. */
        PasskeySignIn: {
            /** @description Up to 2048 bytes of UTF-8. */
            challenge: string;
            /** @description Generated if omitted. A device that has signed in before keeps its id. */
            device_id?: components["schemas"]["DeviceId"] | null;
            device_type?: string | null;
            /** @description The result of `PublicKeyCredential.toJSON()`, up to 16 KiB. */
            passkey: {
                [key: string]: unknown;
            };
            platform?: string | null;
        };
        /** @description The current password and the new password. */
        PasswordChange: {
            /** Format: password */
            current_password: string;
            /** Format: password */
            new_password: string;
        };
        /** @description A one-time code for setting a password. */
        PasswordResetCode: {
            code: string;
            expires_at: components["schemas"]["Time"];
        };
        /** @description A shorter maximum age that has not taken effect yet. To cancel it, set the active age again. */
        PendingRetention: {
            effective_at: components["schemas"]["Time"];
            /** Format: int32 */
            max_age_seconds: number;
        };
        /** @description The name and icon that a bot chose for one message. Display them only together with a label that marks the sender as a bot. */
        Persona: {
            icon_emoji: string | null;
            icon_url: string | null;
            name: string | null;
        };
        /** @description A pinned message. */
        Pin: {
            at: components["schemas"]["Time"];
            by: components["schemas"]["UserId"];
            message_id: components["schemas"]["MessageId"];
        };
        /** @description A keepalive. The client must reply with `pong`. */
        PingFrame: {
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            /** @enum {string} */
            t: "ping";
        };
        /** @description The pins of a thread, in the order in which they were added. */
        Pins: {
            pins: components["schemas"]["Pin"][];
        };
        /** @description A poll. Its question is the `content` of its message. */
        Poll: {
            /** @description Whether the voters are hidden from all users. */
            anonymous: boolean;
            closed: boolean;
            /** @description Whether a voter may choose several options. */
            multiple: boolean;
            options: components["schemas"]["PollOption"][];
            /** @description The indexes of the options that you chose. Absent in frames and webhook payloads. */
            own_votes?: number[];
            /**
             * Format: int32
             * @description The number of users who have voted.
             */
            voters: number;
        };
        /** @description The result of a poll changed, or the poll was closed. A replay contains only the latest of these frames for each poll. */
        PollFrame: {
            at: components["schemas"]["Time"];
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            id: components["schemas"]["MessageId"];
            poll: components["schemas"]["Poll"];
            /**
             * Format: int64
             * @description The sequence number of an event in its thread.
             */
            seq: number;
            /** @enum {string} */
            t: "poll";
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description An option of a poll. */
        PollOption: {
            text: string;
            /**
             * Format: int32
             * @description The number of users who chose it.
             */
            votes: number;
        };
        /** @description One user's vote. */
        PollVote: {
            /** @description The indexes of the chosen options. */
            options: number[];
            user_id: components["schemas"]["UserId"];
        };
        /** @description A page of the votes in a poll. */
        PollVotePage: {
            next_cursor: components["schemas"]["Cursor"];
            votes: components["schemas"]["PollVote"][];
        };
        /** @description The reply to a `ping`. */
        PongFrame: {
            /** @description A client-chosen id for the frame: a string or a number, up to 128 bytes of JSON. */
            request_id?: unknown;
            /** @enum {string} */
            t: "pong";
        };
        /** @description The incoming webhook that posted a message. */
        PostingWebhook: {
            id: components["schemas"]["DeviceId"];
            name: string | null;
        };
        /** @description A signed post-quantum public key. */
        PqKey: {
            key_id: components["schemas"]["KeyId"];
            public_key: string;
            signature: string;
        };
        /** @description The device is running out of one-time prekeys of at least one kind. */
        PrekeysLowFrame: {
            device_id: components["schemas"]["DeviceId"];
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            /** Format: int32 */
            remaining: number;
            /** @enum {string} */
            t: "prekeys_low";
        };
        /** @description The presence of a user. */
        Presence: {
            last_seen: components["schemas"]["Time"] | null;
            /** @enum {string} */
            status: "online" | "away" | "offline";
        };
        /** @description The presence of a user. */
        PresenceFrame: {
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            last_seen: components["schemas"]["Time"] | null;
            /** @enum {string} */
            status: "online" | "away" | "offline";
            /** @enum {string} */
            t: "presence";
            user_id: components["schemas"]["UserId"];
        };
        /** @description Reports whether the device is online or away. */
        PresenceStateFrame: {
            /** @description A client-chosen id for the frame: a string or a number, up to 128 bytes of JSON. */
            request_id?: unknown;
            /** @enum {string} */
            status: "online" | "away";
            /** @enum {string} */
            t: "presence";
        };
        /** @description The ciphertext that one device was sent. */
        PreservedEnvelope: {
            ciphertext: components["schemas"]["Ciphertext"];
            device_id: components["schemas"]["DeviceId"];
            envelope_type?: components["schemas"]["EnvelopeType"];
            user_id: components["schemas"]["UserId"];
        };
        /** @description One version of a message, as it was before it was replaced or deleted. */
        PreservedMessage: {
            author: components["schemas"]["MessageAuthor"];
            edit_reason: string | null;
            /** @description The ciphertexts for individual devices, if the message was sent with `envelopes`. */
            envelopes: components["schemas"]["PreservedEnvelope"][];
            message: components["schemas"]["Message"];
            /** @description `edit`, or the reason for the deletion: `sender`, `moderator` or `expired`. */
            removal_reason: string;
            /** @description When this version was replaced or deleted. */
            removed_at: components["schemas"]["Time"];
            /**
             * Format: int32
             * @description 0 for the original, and one more for each edit.
             */
            version: number;
        };
        /** @description A page of preserved versions. */
        PreservedMessagePage: {
            next_cursor: components["schemas"]["Cursor"];
            versions: components["schemas"]["PreservedMessage"][];
        };
        /** @description Your privacy settings. */
        Privacy: {
            /**
             * @description Who can see when you were last online.
             * @enum {string}
             */
            last_seen: "everyone" | "nobody";
            /**
             * @description Who can see whether you are online now.
             * @enum {string}
             */
            online_status: "everyone" | "nobody";
            /**
             * @description `nobody` if both `last_seen` and `online_status` are `nobody`.
             * @enum {string}
             */
            presence: "everyone" | "nobody";
            /**
             * @description Who can see which messages you have read.
             * @enum {string}
             */
            read_receipts: "everyone" | "nobody";
            /**
             * @description Who can find you by name.
             * @enum {string}
             */
            search: "everyone" | "nobody";
        };
        /** @description The privacy settings to change. */
        PrivacyChange: {
            last_seen?: ("everyone" | "nobody") | null;
            online_status?: ("everyone" | "nobody") | null;
            presence?: ("everyone" | "nobody") | null;
            read_receipts?: ("everyone" | "nobody") | null;
            search?: ("everyone" | "nobody") | null;
        };
        /** @description A bot sent, updated or deleted a message that only you can see. It is not stored or replayed. */
        PrivateMessageFrame: {
            at: components["schemas"]["Time"];
            card?: components["schemas"]["Card"];
            /** @description The text, or the card's fallback. It is empty after a deletion. */
            content: string;
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            id: string;
            /** @enum {string} */
            op: "created" | "updated" | "deleted";
            /** @description The root of the reply thread in which to show it. */
            root_id: components["schemas"]["MessageId"] | null;
            sender_id: components["schemas"]["UserId"];
            /** @description An opaque value for `POST /v1/interactions`, present with `card`. */
            state?: string;
            /** @enum {string} */
            t: "private_message";
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description An error response (RFC 9457). */
        Problem: {
            code: components["schemas"]["ErrorCode"];
            /** @description A human-readable explanation of this occurrence. */
            detail: string;
            errors: components["schemas"]["FieldError"][];
            /** @description The request path. In a frame, the path of the connection. */
            instance: string;
            /**
             * Format: int32
             * @description With `slow_mode` or `overloaded`, the value of `Retry-After`, which frames and the items of a batch do not have.
             */
            retry_after_seconds?: number;
            /** Format: int32 */
            status: number;
            timestamp: components["schemas"]["Time"];
            /** @description A short summary that is the same for every error with this code. */
            title: string;
            /** @description Identifies the request in the operator's logs. Also returned in `X-Request-Id`. */
            trace_id: string;
            /** @description With the code `two_factor_required`, the challenge to answer. */
            two_factor?: components["schemas"]["TwoFactorChallenge"];
            type: string;
        };
        /** @description An identity provider that users can sign in with. */
        Provider: {
            /** @description True for a SAML provider, which uses no invitation and which users cannot unlink. Absent otherwise. */
            is_managed?: boolean;
            /** @description The display name. */
            name: string;
            /** @description The provider id used in paths. */
            provider: string;
        };
        /** @description The confirmation of a logout. */
        ProviderLogout: {
            /** @description Always true. */
            ok: boolean;
        };
        /** @description Proof of identity from a provider. */
        ProviderProof: {
            access_token?: string | null;
            code?: string | null;
            id_token?: string | null;
            iss?: string | null;
            nonce?: string | null;
            session?: string | null;
            state?: string | null;
        };
        /** @description The identity providers that users can sign in with. */
        Providers: {
            /** @description Whether `login` accepts the passwords of an LDAP directory, regardless of `password_sign_in`. */
            ldap_sign_in: boolean;
            /** @description The domain on which users can sign in with a passkey. Absent if passkeys are not configured. */
            passkey_rp_id?: string;
            /** @description Whether local passwords are accepted. If not, registration with a password, password resets and sign-in with a passkey alone are also rejected, except for emergency admins. */
            password_sign_in: boolean;
            providers: components["schemas"]["Provider"][];
            /** @description Who can create an account: `open`, `invitation` or `closed`. `null` if built-in accounts are disabled. */
            registration: components["schemas"]["RegistrationPolicy"] | null;
            /** @description Whether the cluster sends email. If not, only an admin can reset a forgotten password. */
            sends_mail: boolean;
        };
        /** @description The result of signing in with an identity provider. */
        ProviderSignedIn: {
            /** @description The bearer token for all other requests. */
            access_token: string;
            /** @description The signed-in device. Matches the token's `did` claim. */
            device_id: components["schemas"]["DeviceId"];
            /** @description Returned by a registration or a sign-in with a password. Keep it after signing out, and send it with the next sign-in. It grants no access. */
            device_token?: string;
            /**
             * Format: int64
             * @description The lifetime of the access token, in seconds.
             */
            expires_in: number;
            /** @description Whether this sign-in created the account. */
            is_new_user: boolean;
            /** @description A single-use token for obtaining the next access token. */
            refresh_token: string;
            user: components["schemas"]["User"];
        };
        /** @description The credentials for signing in with an identity provider. */
        ProviderSignIn: {
            access_token?: string | null;
            code?: string | null;
            /** @description Generated if omitted. */
            device_id?: components["schemas"]["DeviceId"] | null;
            device_type?: string | null;
            id_token?: string | null;
            invitation?: string | null;
            iss?: string | null;
            nonce?: string | null;
            platform?: string | null;
            session?: string | null;
            state?: string | null;
        };
        /** @description The parameters for starting a sign-in with a provider. */
        ProviderStart: {
            /** @description Must be one of the redirect URIs configured by the operator. */
            redirect_uri: string;
        };
        /** @description A push subscription, as returned by `PushSubscription.toJSON()`. */
        PushSubscription: {
            /** @description The `https` URL of a push service. */
            endpoint: string;
            /** @description Ignored. The push service reports when a subscription has expired. */
            expirationTime?: unknown;
            keys: components["schemas"]["PushSubscriptionKeys"];
        };
        /** @description The keys used to encrypt notifications. */
        PushSubscriptionKeys: {
            auth: string;
            p256dh: string;
        };
        /** @description A delivery that was queued. */
        QueuedDelivery: {
            delivery_id: string | null;
        };
        /** @description A daily time range. It spans midnight if `to` is earlier than `from`. */
        QuietHours: {
            from: string;
            /** @description For example, `Europe/Berlin`. */
            time_zone: string;
            to: string;
        };
        /** @description An emoji and the users who reacted to the message with it. */
        Reaction: {
            by: components["schemas"]["UserId"][];
            emoji: components["schemas"]["Emoji"];
            /** @description When each user in `by` reacted, in the same order. Null for a reaction from before version 8. */
            reacted_at: (components["schemas"]["Time"] | null)[];
        };
        /** @description A reaction was added to or removed from a message. */
        ReactionFrame: {
            at: components["schemas"]["Time"];
            by: components["schemas"]["UserId"];
            emoji: components["schemas"]["Emoji"];
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            id: components["schemas"]["MessageId"];
            /** @enum {string} */
            op: "added" | "removed";
            /**
             * Format: int64
             * @description The sequence number of an event in its thread.
             */
            seq: number;
            /** @enum {string} */
            t: "reaction";
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description A user read a thread up to a message. Sent to all other participants and to the user's other devices. */
        ReadFrame: {
            at: components["schemas"]["Time"];
            by: components["schemas"]["UserId"];
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            /** @enum {string} */
            t: "read";
            thread_id: components["schemas"]["ThreadId"];
            up_to: components["schemas"]["MessageId"];
        };
        /** @description The new read position. */
        ReadMark: {
            up_to_msg_id: components["schemas"]["MessageId"];
        };
        /** @description Marks a thread as read up to a message. */
        ReadMarkFrame: {
            /** @description A client-chosen id for the frame: a string or a number, up to 128 bytes of JSON. */
            request_id?: unknown;
            /** @enum {string} */
            t: "read";
            thread_id: components["schemas"]["ThreadId"];
            up_to: components["schemas"]["MessageId"];
        };
        /** @description An AsyncAPI document. */
        RealtimeDocument: {
            asyncapi: string;
            channels: Record<string, never>;
        } & {
            [key: string]: unknown;
        };
        /** @description The delivery and read counts of a message. Visible only to the sender. */
        Receipts: {
            /** Format: int32 */
            delivered: number;
            /**
             * Format: int32
             * @description The recipients who have read the message or are expected to. Bots and users who cannot sign in are not expected to, unless there is no other recipient.
             */
            of: number;
            /** Format: int32 */
            read: number;
        };
        /** @description The delivery state of a message for one recipient. */
        Recipient: {
            delivered_at: components["schemas"]["Time"] | null;
            /** @description Present if the member is a bot or cannot sign in. The message's `receipts` do not wait for such a member. */
            passive?: boolean;
            read_at: components["schemas"]["Time"] | null;
            recipient_id: components["schemas"]["UserId"];
            /** @enum {string} */
            state: "SENT" | "DELIVERED" | "READ" | "FAILED";
        };
        /** @description All recipients of a message. */
        Recipients: {
            recipients: components["schemas"]["Recipient"][];
        };
        /** @description New recovery codes. Each can be used once instead of a second factor. */
        RecoveryCodes: {
            recovery_codes: string[];
        };
        /** @description The refresh token to exchange. */
        Refreshing: {
            /** @description Up to 1024 bytes of UTF-8. */
            refresh_token: string;
        };
        /** @description Confirms that a device is registered for push notifications. */
        RegisteredForNotifications: {
            device_id: components["schemas"]["DeviceId"];
            registered_at: components["schemas"]["Time"];
        };
        /** @description The details of a new account. */
        Registration: {
            /** @description Generated if omitted. */
            device_id?: components["schemas"]["DeviceId"] | null;
            device_type?: string | null;
            display_name?: string | null;
            email?: string | null;
            first_name?: string | null;
            invitation?: string | null;
            last_name?: string | null;
            /** Format: password */
            password: string;
            platform?: string | null;
            /** @description 2 to 32 characters: letters and digits of any script, `.`, `_` and `-`. Must be unique, ignoring case. */
            username: string;
        };
        /** Format: int64 */
        RegistrationId: number;
        /** @description Who can create an account. */
        RegistrationPolicy: "open" | "invitation" | "closed";
        /** @description Your position belongs to another history, for example because the cluster was restored. It acknowledged nothing. Compare your stored messages with the server's, and replace your group keys. The usual replay follows. */
        ReloadFrame: {
            /** @description Changes before this time are not lost. Null if the time is unknown. */
            branched_at: components["schemas"]["Time"] | null;
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            /** @description The new history token. Store it after you have recorded that you must reload. */
            history: string;
            /** @enum {string} */
            t: "reload";
        };
        /** @description A reminder of a message. */
        Reminder: {
            /** @description When the reminder is due. */
            at: components["schemas"]["Time"];
            /** @description When the reminder fired, or null while it is waiting. */
            fired_at: components["schemas"]["Time"] | null;
            id: string;
            /** @description Present in lists. */
            message?: components["schemas"]["Message"];
            message_id: components["schemas"]["MessageId"];
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description The new time of a reminder. */
        ReminderChange: {
            /**
             * Format: date-time
             * @description Up to 366 days from now.
             */
            at: string;
        };
        /** @description A page of reminders. */
        ReminderPage: {
            next_cursor: components["schemas"]["Cursor"];
            /** @description Entries are omitted from this page, because their messages are unavailable in file storage. */
            partial?: boolean;
            reminders: components["schemas"]["Reminder"][];
        };
        /** @description What a repair does to an account. */
        RepairAction: "rename" | "detach" | "relink" | "unchanged" | "conflict";
        /** @description What a repair changed, or would change in a dry run. */
        RepairReport: {
            /** @description The change. */
            action: components["schemas"]["RepairAction"];
            /** @description The link that the account receives. */
            added: components["schemas"]["AccountLink"] | null;
            /** @description Whether the change was only planned. */
            dry_run: boolean;
            /** @description The other links, which still lead to the account. */
            kept: components["schemas"]["AccountLink"][];
            new_username: string | null;
            reason: string | null;
            released_email: string | null;
            /** @description The links that the account loses. */
            removed: components["schemas"]["AccountLink"][];
            /** @description The account that had the new identity. */
            replaced: components["schemas"]["ReplacedAccount"] | null;
            /** @description Whether the account's devices and apps are signed out. */
            signed_out: boolean;
            /** @description The account's user id. */
            user_id: string;
            username: string | null;
        };
        /** @description The account that loses an identity to another account. */
        ReplacedAccount: {
            /** @description Whether it is deactivated and loses its address. Otherwise, it is only signed out. */
            deactivated: boolean;
            /** @description Its user id. */
            user_id: string;
            username: string | null;
        };
        /** @description The outcome for one dead letter. */
        ReplayResult: {
            delivery_id: string | null;
            /** @description Null if the dead letter was queued again. */
            error: components["schemas"]["ErrorCode"] | null;
            /** @description The id of the dead letter. */
            id: string;
        };
        /** @description The outcome for each dead letter, in the order of the request. */
        ReplayResults: {
            results: components["schemas"]["ReplayResult"][];
        };
        /** @description The replies under a message. Absent if there are none. */
        Replies: {
            /**
             * Format: int64
             * @description The number of replies, without those that were deleted or that a block hides.
             */
            count: number;
            last_reply_at: components["schemas"]["Time"];
            last_reply_id: components["schemas"]["MessageId"];
        };
        /** @description The replies under a root message, and your own state in them. */
        ReplyThread: {
            /** @description Whether you are notified of new replies. */
            following: boolean;
            last_read_id: components["schemas"]["MessageId"] | null;
            last_reply_at: components["schemas"]["Time"] | null;
            last_reply_id: components["schemas"]["MessageId"] | null;
            /**
             * Format: int64
             * @description The number of replies, without those that were deleted or that a block hides.
             */
            reply_count: number;
            root?: components["schemas"]["Message"];
            root_id: components["schemas"]["MessageId"];
            thread_id: components["schemas"]["ThreadId"];
            /**
             * Format: int32
             * @description The number of unread replies, up to 100. It is 0 unless you follow the reply thread.
             */
            unread_count: number;
            /**
             * Format: int32
             * @description How many of those replies mention you.
             */
            unread_mentions: number;
            /** @description Present and true if counting stopped at a limit, so that the unread counts are lower bounds. */
            unread_partial?: boolean;
        };
        /** @description Changes to your state in a reply thread. Omitted fields are unchanged. */
        ReplyThreadChange: {
            following?: boolean | null;
            /** @description Marks the replies up to this one as read. */
            read_up_to_msg_id?: components["schemas"]["MessageId"] | null;
        };
        /** @description You followed or unfollowed a reply thread, or marked its replies as read. It is sent to all your connected devices, without `root`, and is not replayed. */
        ReplyThreadFrame: {
            /** @description Whether you are notified of new replies. */
            following: boolean;
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            last_read_id: components["schemas"]["MessageId"] | null;
            last_reply_at: components["schemas"]["Time"] | null;
            last_reply_id: components["schemas"]["MessageId"] | null;
            /**
             * Format: int64
             * @description The number of replies, without those that were deleted or that a block hides.
             */
            reply_count: number;
            root?: components["schemas"]["Message"];
            root_id: components["schemas"]["MessageId"];
            /** @enum {string} */
            t: "reply_thread";
            thread_id: components["schemas"]["ThreadId"];
            /**
             * Format: int32
             * @description The number of unread replies, up to 100. It is 0 unless you follow the reply thread.
             */
            unread_count: number;
            /**
             * Format: int32
             * @description How many of those replies mention you.
             */
            unread_mentions: number;
            /** @description Present and true if counting stopped at a limit, so that the unread counts are lower bounds. */
            unread_partial?: boolean;
        };
        /** @description A page of reply threads. */
        ReplyThreadPage: {
            /** @description Whether another page follows. Request it with `before`. */
            has_more: boolean;
            /** @description Present and true if the search for roots stopped at a limit, so that some may be missing. */
            partial?: boolean;
            reply_threads: components["schemas"]["ReplyThread"][];
        };
        /** @description A stored report. */
        Report: {
            report_id: components["schemas"]["ReportId"];
        };
        /** @description The thread and the message that a report names. */
        ReportContext: {
            /** @description The current version. Omitted if the thread is end-to-end encrypted, or if the message was deleted or has expired. */
            message?: components["schemas"]["Message"];
            /** @description The version at the time of the report. Present only with `message`, if that was edited since. */
            reported_message?: components["schemas"]["Message"];
            /** @description Omitted in the report of a user. */
            thread?: components["schemas"]["ReportedThread"];
        };
        /** @description The thread of a report. */
        ReportedThread: {
            description: string | null;
            /** @enum {string} */
            encryption: "e2e" | "server";
            /** @description The two participants of a one-to-one thread. Otherwise empty. */
            participant_ids: components["schemas"]["UserId"][];
            title: string | null;
            /** @enum {string} */
            type: "1_TO_1" | "GROUP" | "CHANNEL";
        };
        /** @description A report id (a ULID). */
        ReportId: string;
        /** @description A reset code and the new password. */
        Resetting: {
            /** @description Up to 1024 bytes of UTF-8. */
            code: string;
            email?: string | null;
            /** Format: password */
            new_password: string;
            username?: string | null;
        };
        /** @description The effect that a maximum age would have if it were set now. */
        RetentionPreview: {
            /** @description False if counting stopped at a limit, so that more messages may be erased. */
            complete: boolean;
            /** @description When the age would take effect, or null if it would do so immediately. */
            effective_at: components["schemas"]["Time"] | null;
            /**
             * Format: int64
             * @description The number of existing messages that exceed the age when it takes effect.
             */
            message_count: number;
        };
        /** @description Opaque values that change with data that is not replayed. Data that you requested after an earlier `caught_up` is still current if its value and `resume_id` are unchanged. */
        Revisions: {
            /** @description Your account, profile, blocks and device keys. */
            account: string;
            /** @description The collections that `changed` frames report. */
            collections: string;
            /** @description The cluster's limits, as of at most 10 seconds ago. Omitted if the node has not read them. */
            limits?: string;
            /** @description Your private data. */
            private_data: string;
            /** @description Pass it on your next connection. If it differs from the one that you passed, the replay may be incomplete, for example because the cluster was restarted or another client has used the device. Reload everything then. */
            resume_id: string;
        };
        /** @description A signing certificate of an identity provider. */
        SamlCertificate: {
            expires_at: components["schemas"]["Time"];
            /** @description The fingerprint, in hexadecimal. */
            sha256: string;
            subject: string;
        };
        /** @description A SAML identity provider. */
        SamlProvider: {
            /** @description The URL of the cluster's assertion consumer service. */
            acs_url: string;
            /** @description The certificates that may sign responses. */
            certificates: components["schemas"]["SamlCertificate"][];
            /** @description Whether the first sign-in of an unknown user creates an account. */
            creates_accounts: boolean;
            /** @description The cluster's entity ID. */
            entity_id: string;
            error: string | null;
            /** @description The identity provider's entity ID. */
            issuer: string;
            /** @description The last response that the node rejected. */
            last_rejection: components["schemas"]["SamlRejection"] | null;
            /** @description When the identity provider's metadata was last loaded. */
            loaded_at: components["schemas"]["Time"] | null;
            /** @description The URL of the cluster's metadata. */
            metadata_url: string;
            /** @description The display name. */
            name: string;
            /** @description The provider id used in paths. */
            provider: string;
            /** @description Whether the cluster signs its requests. */
            signs_requests: boolean;
            sso_url: string | null;
            /** @description Problems that need attention, in English. */
            warnings: string[];
        };
        /** @description A rejected SAML response. */
        SamlRejection: {
            at: components["schemas"]["Time"];
            /** @description The reason, in English. It can quote the response, which anyone can send. */
            reason: string;
        };
        /** @description The configured SAML providers. */
        SamlStatus: {
            providers: components["schemas"]["SamlProvider"][];
        };
        /** @description The result of testing a SAML provider. */
        SamlTest: {
            /** @description Whether the identity provider's metadata was loaded. */
            ok: boolean;
            provider: components["schemas"]["SamlProvider"];
        };
        /** @description A message that you have saved. */
        SavedMessage: {
            message: components["schemas"]["Message"];
            saved_at: components["schemas"]["Time"];
        };
        /** @description A page of saved messages. */
        SavedMessagePage: {
            next_cursor: components["schemas"]["Cursor"];
            /** @description Entries are omitted from this page, because their messages are unavailable in file storage. */
            partial?: boolean;
            saved: components["schemas"]["SavedMessage"][];
        };
        /** @description A Slack app after a change. */
        SavedSlackApp: {
            /** @description The app. */
            app: components["schemas"]["SlackApp"];
            /** @description Present if the request created or replaced them. */
            credentials?: components["schemas"]["SlackAppCredentials"] | null;
            /** @description The parts of the manifest that were ignored or added, or why a verification failed. */
            warnings: string[];
        };
        /** @description A message that has not been sent yet. */
        ScheduledMessage: {
            attachments?: components["schemas"]["Attachment"][];
            content: string;
            created_at: components["schemas"]["Time"];
            /** @description Why a failed message was not sent. */
            error?: components["schemas"]["ErrorCode"];
            group_mentions?: components["schemas"]["GroupId"][];
            id: string;
            mention_all?: boolean;
            mentions?: components["schemas"]["UserId"][];
            root_id?: components["schemas"]["MessageId"];
            send_at: components["schemas"]["Time"];
            /** @enum {string} */
            state: "scheduled" | "failed";
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description The fields to change. The others are unchanged. */
        ScheduledMessageChange: {
            content?: string | null;
            group_mentions?: components["schemas"]["GroupId"][] | null;
            mention_all?: boolean | null;
            mentions?: components["schemas"]["UserId"][] | null;
            send_at?: string | null;
        };
        /** @description A page of scheduled messages. */
        ScheduledMessagePage: {
            next_cursor: components["schemas"]["Cursor"];
            scheduled_messages: components["schemas"]["ScheduledMessage"][];
        };
        /** @description The state of SCIM provisioning. */
        ScimStatus: {
            /** @description The URL to enter at the identity provider. */
            base_url: string;
            /**
             * Format: int64
             * @description The number of provisioned groups.
             */
            groups: number;
            /** @description Up to 100 API keys with the scope `scim`. */
            keys: components["schemas"]["ManagedApiKey"][];
            link: components["schemas"]["LinkRule"];
            /**
             * Format: int64
             * @description The number of provisioned users, including inactive ones.
             */
            users: number;
        };
        /** @description The answer to a two-factor challenge. */
        SecondFactor: {
            /** @description Up to 2048 bytes of UTF-8. */
            challenge: string;
            code?: string | null;
            /** @description Replaces the `device_id` of the first step. */
            device_id?: components["schemas"]["DeviceId"] | null;
            name?: string | null;
            passkey?: {
                [key: string]: unknown;
            } | null;
        };
        /** @description Sends a message, like `POST /v1/threads/{thread_id}/messages`. The node replies with `sent` or `error`. */
        SendFrame: {
            allow_mismatch?: boolean | null;
            attachment_id?: string | null;
            attachments?: components["schemas"]["Attachment"][] | null;
            /** @description Structured content, in a server-readable thread. `content` is then the fallback for search, notifications and clients that do not display cards, and is derived from the card if it is omitted. */
            card?: components["schemas"]["Card"] | null;
            ciphertext?: components["schemas"]["Ciphertext"] | null;
            /** @description The device's own number for the message in the thread. If it is omitted, the server derives one from the idempotency key. */
            client_seq?: components["schemas"]["ClientSeq"] | null;
            content?: string | null;
            /** @description `system` requires an API key with the `system` scope, whose owner need not be a participant. */
            content_type?: components["schemas"]["ContentType"] | null;
            device_list_version?: components["schemas"]["DeviceListVersion"] | null;
            envelopes?: components["schemas"]["Envelopes"] | null;
            forwarded?: boolean | null;
            group_mentions?: components["schemas"]["GroupId"][] | null;
            idempotency_key?: string | null;
            mention_all?: boolean | null;
            mentions?: components["schemas"]["UserId"][] | null;
            metadata?: {
                [key: string]: unknown;
            } | null;
            notify?: ("silent" | "normal" | "urgent") | null;
            /** @description Makes the message a poll, with `content` as its question. Server-readable threads only. */
            poll?: components["schemas"]["NewPoll"] | null;
            reply_to_msg_id?: components["schemas"]["MessageId"] | null;
            /** @description A client-chosen id for the frame: a string or a number, up to 128 bytes of JSON. */
            request_id?: unknown;
            /** @description Makes the message a reply in the reply thread under this message, which must not be such a reply itself. */
            root_id?: components["schemas"]["MessageId"] | null;
            stream_timeout_seconds?: number | null;
            streaming?: boolean | null;
            /** @enum {string} */
            t: "send";
            thread_id: components["schemas"]["ThreadId"];
            ttl_seconds?: number | null;
        };
        /** @description The message from a `send` frame was stored. Its `msg` frame may already have arrived. */
        SentFrame: {
            attachments: components["schemas"]["Attachment"][];
            /** @description Present and true if the reply also belongs to the main timeline. */
            broadcast?: boolean;
            card?: components["schemas"]["Card"];
            /** @description The server's copies of the pictures that the card references by URL. Absent if there are none. */
            card_pictures?: components["schemas"]["CardPicture"][];
            /** @description The content for this device. Null in a server-readable thread, if the message was deleted, if it was sent with `envelopes` and none is for this device (as on the sending device), or if it was edited after this user left the thread. */
            ciphertext: components["schemas"]["Ciphertext"] | null;
            client_seq: components["schemas"]["ClientSeq"];
            /** @description The text. Present only in server-readable threads, where `ciphertext` is null. Null if the message was deleted, or if it was edited after this user left the thread. */
            content?: string | null;
            content_type: components["schemas"]["ContentType"];
            created_at: components["schemas"]["Time"];
            /** @description Whether the content of the message was deleted. */
            deleted: boolean;
            edited_at: components["schemas"]["Time"] | null;
            envelope_type?: components["schemas"]["EnvelopeType"];
            expires_at: components["schemas"]["Time"] | null;
            /** @description Present and true if the sender marked the message as forwarded. */
            forwarded?: boolean;
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            /** @description The user groups that the message mentions. Absent if there are none. */
            group_mentions?: components["schemas"]["GroupMention"][];
            id: components["schemas"]["MessageId"];
            /** @description Present if an incoming webhook posted the message. Display it as the author unless `edited_at` is set. `sender_id` is then the webhook's creator, who wrote only its edits. */
            incoming_webhook?: components["schemas"]["PostingWebhook"];
            /** @description Previews of up to three of the message's links. They are added after the message is sent. Absent if there are none. */
            link_previews?: components["schemas"]["LinkPreview"][];
            /** @description Present and true if the message mentions all participants. */
            mention_all?: boolean;
            /** @description The users that the message mentions. Absent if there are none. */
            mentions?: components["schemas"]["UserId"][];
            /** @description Data that an application defines. It is not encrypted. Keys have 1 to 64 characters from `A-Z a-z 0-9 _ . -`, values are any JSON, and together they have up to 4096 bytes. */
            metadata?: {
                [key: string]: unknown;
            };
            /**
             * @description `silent` or `urgent`, if the sender requested that. Absent for `normal`.
             * @enum {string}
             */
            notify?: "silent" | "normal" | "urgent";
            persona?: components["schemas"]["Persona"];
            poll?: components["schemas"]["Poll"];
            reactions: components["schemas"]["Reaction"][];
            receipts?: components["schemas"]["Receipts"];
            /** @description Present and true if the message had already been sent. */
            replayed?: boolean;
            replies?: components["schemas"]["Replies"];
            /**
             * Format: int64
             * @description The reply's position under its root, from 1.
             */
            reply_number?: number;
            reply_to_msg_id: components["schemas"]["MessageId"] | null;
            request_id: unknown | null;
            /** @description The root of the reply thread that the message belongs to. Absent unless the message is such a reply. */
            root_id?: components["schemas"]["MessageId"];
            sender_device_id: components["schemas"]["DeviceId"];
            /** @description In a system message, the owner of the API key, who need not be a participant. */
            sender_id: components["schemas"]["UserId"];
            /**
             * Format: int64
             * @description The sequence number of an event in its thread.
             */
            seq: number;
            stream?: components["schemas"]["Stream"];
            /** @enum {string} */
            t: "sent";
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description A frame sent by a node. */
        ServerFrame: components["schemas"]["HelloFrame"] | components["schemas"]["TypingFrame"] | components["schemas"]["PresenceFrame"] | components["schemas"]["DeviceFrame"] | components["schemas"]["UserFrame"] | components["schemas"]["AssetFrame"] | components["schemas"]["CaughtUpFrame"] | components["schemas"]["ReloadFrame"] | components["schemas"]["GapFrame"] | components["schemas"]["PrekeysLowFrame"] | components["schemas"]["PingFrame"] | components["schemas"]["MsgFrame"] | components["schemas"]["EditFrame"] | components["schemas"]["ChunkFrame"] | components["schemas"]["AppendedFrame"] | components["schemas"]["DelFrame"] | components["schemas"]["ReactionFrame"] | components["schemas"]["MembersFrame"] | components["schemas"]["PollFrame"] | components["schemas"]["LinkPreviewsFrame"] | components["schemas"]["MetadataFrame"] | components["schemas"]["ThreadFrame"] | components["schemas"]["DeliveredFrame"] | components["schemas"]["ReadFrame"] | components["schemas"]["MeFrame"] | components["schemas"]["ChangedFrame"] | components["schemas"]["ReplyThreadFrame"] | components["schemas"]["InteractionFrame"] | components["schemas"]["FormFrame"] | components["schemas"]["PrivateMessageFrame"] | components["schemas"]["AppHomeFrame"] | components["schemas"]["AppPromptsFrame"] | components["schemas"]["AssistantFrame"] | components["schemas"]["SentFrame"] | components["schemas"]["ErrorFrame"] | components["schemas"]["AuthenticatedFrame"] | components["schemas"]["SubscribedFrame"];
        /** @description A device that has access to your account. */
        Session: {
            created_at: components["schemas"]["Time"];
            /** @description Whether this is the device that made the request. */
            current: boolean;
            device_id: components["schemas"]["DeviceId"];
            device_type: string | null;
            /** @description When a session from an identity provider ends, or ended. Absent for other sessions. */
            expires_at?: components["schemas"]["Time"];
            kind: components["schemas"]["SessionKind"];
            /** @description When the device last obtained an access token, or when the API key was last used. */
            last_used_at: components["schemas"]["Time"];
            name: string | null;
            platform: string | null;
        };
        /**
         * @description What uses a device: `device` for your own sign-in, `app` for an app that you authorized, `api_key` for one of your API keys.
         * @enum {string}
         */
        SessionKind: "device" | "app" | "api_key";
        /** @description The devices on which you are signed in. */
        Sessions: {
            sessions: components["schemas"]["Session"][];
        };
        /** @description Changes to your settings for a thread. Omitted fields are unchanged. */
        SettingsChange: {
            archived?: boolean | null;
            favourite?: boolean | null;
            hidden?: boolean | null;
            marked_unread?: boolean | null;
            muted_until?: string | null;
            notification_level?: ("all" | "mentions" | "none") | null;
            state?: ("accepted" | "declined") | null;
        };
        /** @description A shortcut to run. */
        ShortcutRun: {
            bot_id: components["schemas"]["UserId"];
            /** @description Up to 1024 bytes of UTF-8. */
            callback_id: string;
            /** @description Required for a message shortcut, and omitted for a global one. */
            message_id?: components["schemas"]["MessageId"] | null;
        };
        /** @description The sections into which you have sorted threads. */
        Sidebar: {
            sections: components["schemas"]["SidebarSection"][];
            /**
             * Format: int64
             * @description Starts at 0, and increases with every change.
             */
            version: number;
        };
        /** @description A named list of threads. */
        SidebarSection: {
            id: string;
            name: string;
            /** @description May include threads that you have left. */
            thread_ids: components["schemas"]["ThreadId"][];
        };
        /** @description The result of a sign-in or a token refresh. */
        SignedIn: {
            /** @description The bearer token for all other requests. */
            access_token: string;
            /** @description The signed-in device. Matches the token's `did` claim. */
            device_id: components["schemas"]["DeviceId"];
            /** @description Returned by a registration or a sign-in with a password. Keep it after signing out, and send it with the next sign-in. It grants no access. */
            device_token?: string;
            /**
             * Format: int64
             * @description The lifetime of the access token, in seconds.
             */
            expires_in: number;
            /** @description A single-use token for obtaining the next access token. */
            refresh_token: string;
            user: components["schemas"]["User"];
        };
        /** @description A signed public key. */
        SignedKey: {
            key_id: components["schemas"]["KeyId"];
            public_key: string;
            signature: string;
        };
        /** @description A user who got no link. */
        SkippedClaimLink: {
            reason: components["schemas"]["ClaimLinkSkipReason"];
            user_id: components["schemas"]["UserId"];
        };
        /** @description A Slack app, without its secrets. */
        SlackApp: {
            /** @description The user id of the bot. Add it to a thread like any other user. */
            bot_user_id: string;
            /** @description The slash commands, each with its slash. */
            commands: string[];
            /** @description When the app was created. */
            created_at: components["schemas"]["Time"];
            description: string | null;
            disabled_reason: string | null;
            /** @description The events that the app receives. */
            events: string[];
            /** @description The app id. */
            id: string;
            interactivity_url: string | null;
            /** @description The supported parts of the manifest, as JSON text. */
            manifest: string;
            /** @description The name in the manifest. */
            name: string;
            request_url: string | null;
            /** @description Whether that endpoint has answered a challenge. */
            request_url_verified: boolean;
            /** @description The scopes of the bot token. */
            scopes: string[];
            /** @description Whether the app uses Socket Mode instead of HTTP. */
            socket_mode: boolean;
        };
        /** @description The new manifest of a Slack app. */
        SlackAppChange: {
            /** @description A Slack app manifest, as JSON or YAML text. */
            manifest: string;
        };
        /** @description The secrets of a Slack app. They cannot be retrieved again. */
        SlackAppCredentials: {
            /** @description The token for Socket Mode. */
            app_token: string;
            /** @description The token for the Web API. */
            bot_token: string;
            /** @description The secret that signs HTTP requests to the app. */
            signing_secret: string;
        };
        /** @description All Slack apps. */
        SlackAppList: {
            /** @description Oldest first. */
            apps: components["schemas"]["SlackApp"][];
        };
        /** @description A message in the format of Slack's incoming webhooks. At least one of the three members must contain text. Other members are ignored. */
        SlackMessage: {
            attachments?: {
                [key: string]: unknown;
            }[];
            blocks?: {
                [key: string]: unknown;
            }[];
            text?: string;
        } & {
            [key: string]: unknown;
        };
        /** @description A sign-in in progress. */
        Started: {
            /** @description The URL to open in a browser. */
            authorization_url: string;
            /** @description If true, also abandon the sign-in if the redirect has no `iss` parameter. */
            iss_required: boolean;
            /** @description The provider's issuer. Abandon the sign-in if the redirect has an `iss` parameter with a different value (RFC 9207). */
            issuer: string;
            /** @description An opaque value that the client stores and sends back with the code. */
            session: string;
        };
        /** @description The status of the node. */
        Status: {
            /** @enum {string} */
            status: "alive" | "ready";
        };
        /** @description The use of file storage. */
        StorageUse: {
            /** @description True if a shard has more than 50,000 users with files. The others are then not counted. */
            partial: boolean;
            /** @description Up to 20 users, in descending order of size. */
            top_users: components["schemas"]["UserStorageUse"][];
            /** Format: int64 */
            total_bytes: number;
            user_quota_bytes: number | null;
            /** Format: int64 */
            users_with_files: number;
        };
        /** @description The state of a streamed reply. */
        Stream: {
            /**
             * Format: int32
             * @description The number of the stream's UTF-8 bytes that `content` covers. Chunks continue from this offset.
             */
            offset: number;
            state: components["schemas"]["StreamState"];
        };
        /** @description The end of a streamed reply. */
        StreamEnding: {
            /** @description A card to display below the text. */
            card?: components["schemas"]["Card"] | null;
            content?: string | null;
            offset?: number | null;
        };
        /** @enum {string} */
        StreamState: "open" | "finished" | "stopped" | "timed_out";
        /** @description The text of a streamed reply so far. */
        StreamText: {
            content: string;
            /**
             * Format: int32
             * @description The number of the stream's UTF-8 bytes that `content` covers. Chunks continue from this offset.
             */
            offset: number;
            state: components["schemas"]["StreamState"];
        };
        /** @description The threads for which the device receives live frames from now on. */
        SubscribedFrame: {
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            request_id: unknown | null;
            /** @enum {string} */
            t: "subscribed";
            thread_ids: components["schemas"]["ThreadId"][];
        };
        /** @description Limits live frames to these threads, replacing any earlier `subscribe`. The initial replay still covers all threads. To add threads, send a longer list; a thread that is added back resumes where the device stopped receiving it. A new connection receives all threads until it sends `subscribe`. */
        SubscribeFrame: {
            /** @description A client-chosen id for the frame: a string or a number, up to 128 bytes of JSON. */
            request_id?: unknown;
            /** @enum {string} */
            t: "subscribe";
            thread_ids: components["schemas"]["ThreadId"][];
        };
        /** @description A message that an assistant suggests. Display `title`, and send `message` if the user selects it. */
        SuggestedPrompt: {
            message: string;
            title: string;
        };
        /** @description A background task that the cluster runs for a user. */
        Task: {
            /** @description The secret that signs the callback. Returned only by a request that creates a task with a `callback_url`. */
            callback_secret?: string;
            created_at: components["schemas"]["Time"];
            /** @description Why the task failed. */
            error: components["schemas"]["TaskError"] | null;
            /** @description When the task is deleted. */
            expires_at: components["schemas"]["Time"];
            id: components["schemas"]["TaskId"];
            /** @description `export`, `thread_export`, `tenant_export`, `user_batch`, `import`, `compliance_export` or `tenant_erasure`. */
            kind: string;
            /** @description How much is done, and the total once it is known. The unit depends on the kind. */
            progress: {
                /** Format: int32 */
                done: number;
                total: number | null;
            };
            /** @description A summary whose fields depend on the kind. It is partial unless the task is ready. */
            result: {
                [key: string]: unknown;
            } | null;
            /** @enum {string} */
            state: "running" | "ready" | "failed" | "cancelled";
            url: string | null;
        };
        /** @description The cause of a task's failure. */
        TaskError: {
            code: components["schemas"]["ErrorCode"];
            /** @description A human-readable explanation. */
            detail: string;
        };
        /** @description A task id (a ULID). */
        TaskId: string;
        /** @description A tenant in the list. */
        Tenant: {
            id: components["schemas"]["TenantId"];
        };
        /** @description The application's own id of one of its customers. */
        TenantId: string;
        /** @description The limits of a tenant. */
        TenantLimits: {
            storage_bytes: number | null;
        };
        /** @description Changes to a tenant's limits. Omitted fields are unchanged. */
        TenantLimitsChange: {
            storage_bytes?: number | null;
        };
        /** @description A page of tenants. */
        TenantPage: {
            next_cursor: components["schemas"]["Cursor"];
            tenants: components["schemas"]["Tenant"][];
        };
        /** @description What a tenant stores. */
        TenantUsage: {
            /**
             * Format: int64
             * @description The events of those threads since their creation: messages, edits, deletions, reactions, and changes of the thread or its participants. Receipts do not count.
             */
            events: number;
            /**
             * Format: int64
             * @description The size of all files, including unfinished uploads. Each file counts as at least 4,096 bytes.
             */
            file_bytes: number;
            /**
             * Format: int64
             * @description The threads that are not deleted.
             */
            threads: number;
            /**
             * Format: int64
             * @description The users who have signed in or whom the backend has created, unless they are deleted.
             */
            users: number;
        };
        /** @description A thread, as seen by a participant. */
        Thread: {
            channel?: components["schemas"]["ChannelSettings"];
            created_at: components["schemas"]["Time"];
            created_by: components["schemas"]["UserId"];
            description: string | null;
            /**
             * @description `e2e`: only the participants' devices can read the messages. `server`: the server can read and search them.
             * @enum {string}
             */
            encryption: "e2e" | "server";
            id: components["schemas"]["ThreadId"];
            last_msg_id: components["schemas"]["MessageId"] | null;
            /**
             * Format: int64
             * @description The sequence number of the latest event in the thread.
             */
            last_seq: number;
            /**
             * Format: int32
             * @description The age at which messages are erased, if one is set for this thread. The cluster may have a lower one.
             */
            max_age_seconds?: number;
            /** @description Your personal settings for the thread. */
            me: components["schemas"]["OwnThreadSettings"];
            /**
             * Format: int32
             * @description The number of participants of a channel. Absent for other threads.
             */
            member_count?: number;
            /** @description Data that an application defines. It is not encrypted. Keys have 1 to 64 characters from `A-Z a-z 0-9 _ . -`, values are any JSON, and together they have up to 4096 bytes. */
            metadata?: {
                [key: string]: unknown;
            };
            /** @description For a channel, only you and up to 20 admins. List its participants to get all of them. */
            participants: components["schemas"]["Participant"][];
            picture: string | null;
            /** @description Absent in a one-to-one thread. */
            rules?: components["schemas"]["ThreadRules"];
            /** @description Reserved. Currently empty. */
            settings: Record<string, never>;
            title: string | null;
            /** @enum {string} */
            type: "1_TO_1" | "GROUP" | "CHANNEL";
            updated_at: components["schemas"]["Time"];
        };
        /** @description Changes to a group's title, description and picture. Omitted fields are unchanged. */
        ThreadChange: {
            description?: string | null;
            metadata?: {
                [key: string]: unknown;
            } | null;
            picture?: string | null;
            title?: string | null;
        };
        /** @description A command of one of the thread's participants. */
        ThreadCommand: {
            bot_id: components["schemas"]["UserId"];
            description: string | null;
            /** @description The text that invokes the command: `/name`, or `/name@bot` if several bots have the name. */
            invocation: string;
            name: string;
            /** @description If true, use `runCommand` instead of sending a message, in which other members would see the command's name. */
            private: boolean;
            usage: string | null;
        };
        /** @description The commands that are available in a thread. */
        ThreadCommands: {
            commands: components["schemas"]["ThreadCommand"][];
        };
        /** @description The participants of a thread and their devices. */
        ThreadDevices: {
            device_list_version: components["schemas"]["DeviceListVersion"];
            members: components["schemas"]["MemberDevices"][];
            /** @enum {string} */
            type: "1_TO_1" | "GROUP" | "CHANNEL";
        };
        /** @description A thread changed. The other fields depend on `op`. `created` has `thread`. `participant_added` has `participant`; the added user also receives `thread`, as `GET` returns it. `participant_removed` has `user_id` and `promoted` (the user who became admin as a result, or null), and may have `thread_deleted`. `updated` has whichever of `title`, `description` and `picture` changed. `pinned` and `unpinned` have `message_id`. An `updated` frame may instead have one of `rules`, `max_age_seconds`, `metadata`, `ban`, `join_request`, `imported` and `participant` (a new role). */
        ThreadFrame: {
            at: components["schemas"]["Time"];
            ban?: components["schemas"]["BanChange"];
            by: components["schemas"]["UserId"];
            /** @description A channel's new settings, in an `updated` frame. */
            channel?: components["schemas"]["ChannelSettings"];
            description?: string | null;
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            /** @description An import has added history, which is not sent as `msg` frames. Fetch the thread, and its messages as you need them. */
            imported?: components["schemas"]["ImportedHistory"];
            join_request?: components["schemas"]["JoinRequestChange"];
            limits?: components["schemas"]["ThreadLimits"];
            max_age_seconds?: number | null;
            /**
             * Format: int32
             * @description A channel's number of members, in `participant_added` and `participant_removed`. A replay has the current number.
             */
            member_count?: number;
            message_id?: components["schemas"]["MessageId"];
            /** @description Data that an application defines. It is not encrypted. Keys have 1 to 64 characters from `A-Z a-z 0-9 _ . -`, values are any JSON, and together they have up to 4096 bytes. */
            metadata?: {
                [key: string]: unknown;
            };
            /** @enum {string} */
            op: "created" | "participant_added" | "participant_removed" | "updated" | "pinned" | "unpinned";
            participant?: components["schemas"]["Participant"];
            picture?: string | null;
            promoted?: components["schemas"]["UserId"] | null;
            rules?: components["schemas"]["ThreadRules"];
            /**
             * Format: int64
             * @description The sequence number of an event in its thread.
             */
            seq: number;
            /** @enum {string} */
            t: "thread";
            thread?: components["schemas"]["Thread"];
            /** @description Present and true in `participant_removed` if the user was removed because the thread was deleted. */
            thread_deleted?: boolean;
            thread_id: components["schemas"]["ThreadId"];
            title?: string | null;
            user_id?: components["schemas"]["UserId"];
        };
        /**
         * Format: uuid
         * @description A thread id.
         */
        ThreadId: string;
        /** @description An invite link, without its code. */
        ThreadInvite: {
            /** @description False if the link has expired, is used up or has ended with its API key, and while its creator is suspended. */
            active: boolean;
            created_at: components["schemas"]["Time"];
            created_by: components["schemas"]["UserId"];
            expires_at: components["schemas"]["Time"] | null;
            id: components["schemas"]["ThreadInviteId"];
            max_uses: number | null;
            requires_approval: boolean;
            thread_id: components["schemas"]["ThreadId"];
            /**
             * Format: int32
             * @description How many users have joined with it. Pending requests also count toward `max_uses`.
             */
            uses: number;
        };
        /** @description The code of an invite link. */
        ThreadInviteCode: {
            /** @description If the code in a link contains a dot, send only the part before it. The rest is a secret that the server must not receive. */
            code: string;
            membership_entry?: string | null;
        };
        /** @description An invite id (a ULID). */
        ThreadInviteId: string;
        /** @description The invite links of a thread. */
        ThreadInviteList: {
            invites: components["schemas"]["ThreadInvite"][];
        };
        /** @description The thread that an invite leads to. */
        ThreadInvitePreview: {
            description: string | null;
            /** @enum {string} */
            encryption: "e2e" | "server";
            expires_at: components["schemas"]["Time"] | null;
            invited_by: components["schemas"]["UserId"];
            /** Format: int32 */
            member_count: number;
            requires_approval: boolean;
            /**
             * @description Whether you are already a participant, or are waiting for approval.
             * @enum {string}
             */
            status: "none" | "pending" | "joined";
            thread_id: components["schemas"]["ThreadId"];
            title: string | null;
            /** @enum {string} */
            type: "1_TO_1" | "GROUP" | "CHANNEL";
        };
        /** @description A thread's limits. */
        ThreadLimits: {
            effective: components["schemas"]["Limits"];
            own: components["schemas"]["OwnLimits"];
        };
        /** @description The limits to change. Null inherits the cluster's value. For the times, 0 forbids the action, and 2147483647 means no limit. */
        ThreadLimitsChange: {
            delete_seconds?: number | null;
            edit_seconds?: number | null;
            max_pins?: number | null;
            slow_mode_seconds?: number | null;
        };
        /** @description A page of threads. */
        ThreadPage: {
            next_cursor: components["schemas"]["Cursor"];
            threads: components["schemas"]["ThreadSummary"][];
        };
        /** @description The maximum ages that apply to a thread's messages. Each is null if there is none. */
        ThreadRetention: {
            cluster_max_age_seconds: number | null;
            cluster_pending?: components["schemas"]["PendingRetention"];
            effective_max_age_seconds: number | null;
            /** @description True if a server admin set the thread's age, which the thread's admins then cannot change. Otherwise omitted. */
            locked?: boolean;
            max_age_seconds: number | null;
            pending?: components["schemas"]["PendingRetention"];
            /**
             * Format: int32
             * @description Present only if the thread's tenant has a maximum age.
             */
            tenant_max_age_seconds?: number;
            tenant_pending?: components["schemas"]["PendingRetention"];
        };
        /** @description Who may do what in a group or channel. Admins may always do everything. */
        ThreadRules: {
            /**
             * @description Add participants and create invite links.
             * @enum {string}
             */
            add_members: "everyone" | "admins";
            /**
             * @description Change the title, description, picture and metadata.
             * @enum {string}
             */
            edit_details: "everyone" | "admins";
            /**
             * @description Notify all participants with `@all`.
             * @enum {string}
             */
            mention_all: "everyone" | "admins";
            /**
             * @description Pin and unpin messages.
             * @enum {string}
             */
            pin: "everyone" | "admins";
            /**
             * @description Send and edit messages.
             * @enum {string}
             */
            post: "everyone" | "admins";
        };
        /** @description The rules to change. Omitted rules are unchanged. */
        ThreadRulesChange: {
            add_members?: ("everyone" | "admins") | null;
            edit_details?: ("everyone" | "admins") | null;
            mention_all?: ("everyone" | "admins") | null;
            pin?: ("everyone" | "admins") | null;
            post?: ("everyone" | "admins") | null;
        };
        /** @description An entry in the thread list. */
        ThreadSummary: {
            channel?: components["schemas"]["ChannelSettings"];
            created_at: components["schemas"]["Time"];
            created_by: components["schemas"]["UserId"];
            description: string | null;
            /**
             * @description `e2e`: only the participants' devices can read the messages. `server`: the server can read and search them.
             * @enum {string}
             */
            encryption: "e2e" | "server";
            id: components["schemas"]["ThreadId"];
            last_message: components["schemas"]["Message"] | null;
            last_msg_id: components["schemas"]["MessageId"] | null;
            last_read_msg_id: components["schemas"]["MessageId"] | null;
            /**
             * Format: int64
             * @description The sequence number of the latest event in the thread.
             */
            last_seq: number;
            /**
             * Format: int32
             * @description The age at which messages are erased, if one is set for this thread. The cluster may have a lower one.
             */
            max_age_seconds?: number;
            /** @description Your personal settings for the thread. */
            me: components["schemas"]["OwnThreadSettings"];
            /**
             * Format: int32
             * @description The number of participants of a channel. Absent for other threads.
             */
            member_count?: number;
            /** @description Data that an application defines. It is not encrypted. Keys have 1 to 64 characters from `A-Z a-z 0-9 _ . -`, values are any JSON, and together they have up to 4096 bytes. */
            metadata?: {
                [key: string]: unknown;
            };
            /** @description For a channel, only you and up to 20 admins. List its participants to get all of them. */
            participants: components["schemas"]["Participant"][];
            picture: string | null;
            /** @description Absent in a one-to-one thread. */
            rules?: components["schemas"]["ThreadRules"];
            /** @description Reserved. Currently empty. */
            settings: Record<string, never>;
            title: string | null;
            /** @enum {string} */
            type: "1_TO_1" | "GROUP" | "CHANNEL";
            /**
             * Format: int32
             * @description The number of unread messages. Replies under a root are not included.
             */
            unread_count: number;
            /**
             * Format: int32
             * @description The number of unread messages that mention you, including replies in reply threads that you follow. Absent if it is 0.
             */
            unread_mentions?: number;
            /** @description Present and true if counting stopped at a limit, so that the unread counts are lower bounds. */
            unread_partial?: boolean;
            /**
             * Format: int32
             * @description The number of unread replies in reply threads that you follow. Absent if it is 0.
             */
            unread_replies?: number;
            updated_at: components["schemas"]["Time"];
        };
        /**
         * Format: date-time
         * @description A timestamp in UTC, with milliseconds.
         */
        Time: string;
        /** @description The secret for a new authenticator app. */
        TotpSetup: {
            /** @description The secret in base 32, for manual entry. */
            secret: string;
            /** @description The `otpauth://` URI, to be shown as a QR code. */
            uri: string;
        };
        /** @description A request to prove or to set up a second factor. */
        TwoFactorChallenge: {
            /** @description An opaque value to send back with the answer. It can be used once. */
            challenge: string;
            /** @description If true, the answer sets up a new factor. */
            enroll: boolean;
            /**
             * Format: int64
             * @description The lifetime of the challenge, in seconds.
             */
            expires_in: number;
            /** @description The ways to answer. */
            methods: components["schemas"]["TwoFactorMethod"][];
            /** @description The options for `navigator.credentials.get` or, if `enroll` is true, for `navigator.credentials.create`, in their JSON form. Present if `methods` includes `passkey`. */
            passkey_options?: {
                [key: string]: unknown;
            };
            /** @description Present if `enroll` is true. */
            totp?: components["schemas"]["TotpSetup"];
            /** @description The user who must answer. Absent in a sign-in with a passkey alone. */
            user_id?: components["schemas"]["UserId"];
        };
        /** @description A way to answer a challenge. */
        TwoFactorMethod: "totp" | "passkey" | "recovery_code";
        /** @description The result of signing in with a second factor. */
        TwoFactorSignedIn: {
            /** @description The bearer token for all other requests. */
            access_token: string;
            /** @description The signed-in device. Matches the token's `did` claim. */
            device_id: components["schemas"]["DeviceId"];
            /** @description Returned by a registration or a sign-in with a password. Keep it after signing out, and send it with the next sign-in. It grants no access. */
            device_token?: string;
            /**
             * Format: int64
             * @description The lifetime of the access token, in seconds.
             */
            expires_in: number;
            /** @description The recovery codes if this sign-in set up the account's first factor, and otherwise empty. They are returned only once. */
            recovery_codes: string[];
            /** @description A single-use token for obtaining the next access token. */
            refresh_token: string;
            user: components["schemas"]["User"];
        };
        /** @description Your two-factor settings. */
        TwoFactorStatus: {
            /** @description Whether signing in needs a second factor. */
            enabled: boolean;
            factors: components["schemas"]["Factor"][];
            /** @description Whether your account has a password. */
            has_password: boolean;
            passkey_rp_id: string | null;
            /**
             * Format: int32
             * @description The number of unused recovery codes.
             */
            recovery_codes_left: number;
            /** @description Whether the cluster requires two-factor sign-in for your account. */
            required: boolean;
        };
        /** @description A user started or stopped typing. A message from that user also ends the typing indicator. */
        TypingFrame: {
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            /** @enum {string} */
            t: "typing";
            thread_id: components["schemas"]["ThreadId"];
            /**
             * Format: int32
             * @description How long to show the indicator, in seconds, unless another frame renews it. 0 means that the user stopped typing.
             */
            ttl_s: number;
            user_id: components["schemas"]["UserId"];
        };
        /** @description Reports that the user started or stopped typing. Forwarded at most once every 3 seconds. */
        TypingStateFrame: {
            /** @description A client-chosen id for the frame: a string or a number, up to 128 bytes of JSON. */
            request_id?: unknown;
            stop?: boolean | null;
            /** @enum {string} */
            t: "typing";
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description What an undo has changed. It is empty if the change was already undone. */
        UndoReport: {
            /** @description Whether the account is deactivated again. */
            deactivated: boolean;
            /** @description The former links that another account has taken, or that a later link replaces. */
            not_restored: components["schemas"]["AccountLink"][];
            /** @description Whether the password was erased, so that the owner needs a reset. */
            password_erased: boolean;
            /** @description The links that the account lost. */
            removed: components["schemas"]["AccountLink"][];
            /** @description The former links that the account has again. */
            restored: components["schemas"]["AccountLink"][];
        };
        /** @description Your unread counts. */
        Unread: {
            /** @description Whether more threads have unread messages than are listed. The totals include them. */
            has_more: boolean;
            /** @description Whether some threads could not be counted completely. If so, the totals are lower bounds. */
            partial: boolean;
            /** @description Up to 1,000 threads that have unread messages, most recently active first. */
            threads: components["schemas"]["UnreadThread"][];
            /**
             * Format: int32
             * @description The number of unread messages in accepted threads that are neither muted nor archived.
             */
            unread_count: number;
            /**
             * Format: int32
             * @description The number of unread messages that mention you, in accepted threads, even if they are muted or archived. Absent if it is 0.
             */
            unread_mentions?: number;
            /**
             * Format: int32
             * @description The number of unread replies in reply threads that you follow, in threads that are neither muted nor archived. Absent if it is 0.
             */
            unread_replies?: number;
            /**
             * Format: int32
             * @description The number of message requests that have unread messages and are neither muted nor archived.
             */
            unread_requests: number;
            /**
             * Format: int32
             * @description The number of threads that contain those messages, or that you marked as unread.
             */
            unread_threads: number;
        };
        /** @description The unread messages of a thread. */
        UnreadMessages: {
            /** @description Whether the thread has more unread messages than are listed. */
            has_more: boolean;
            /** @description The first 10 unread messages, oldest first. There may be fewer if the page has large messages. */
            messages: components["schemas"]["Message"][];
            thread_id: components["schemas"]["ThreadId"];
            /**
             * Format: int32
             * @description Up to 999. It can be 0 if you marked the thread as unread, or with `unread_partial`.
             */
            unread_count: number;
            /** @description Present and true if counting stopped at a limit, so that the unread counts are lower bounds. */
            unread_partial?: boolean;
        };
        /** @description A page of threads with their unread messages. */
        UnreadMessagesPage: {
            next_cursor: components["schemas"]["Cursor"];
            /** @description Whether some threads could not be read completely. If so, they are missing or have `unread_partial`. */
            partial: boolean;
            threads: components["schemas"]["UnreadMessages"][];
        };
        /** @description A thread that has unread messages. */
        UnreadThread: {
            archived: boolean;
            /** @description Present and true if you marked the thread as unread. */
            marked_unread?: boolean;
            muted: boolean;
            /** @enum {string} */
            state: "accepted" | "requested" | "declined";
            thread_id: components["schemas"]["ThreadId"];
            /**
             * Format: int32
             * @description The number of unread messages, up to 999. Replies under a root are not included.
             */
            unread_count: number;
            /**
             * Format: int32
             * @description The number of unread messages that mention you, including replies. Absent if it is 0.
             */
            unread_mentions?: number;
            /** @description Present and true if counting stopped at a limit, so that the unread counts are lower bounds. */
            unread_partial?: boolean;
            /**
             * Format: int32
             * @description The number of unread replies in reply threads that you follow. Absent if it is 0.
             */
            unread_replies?: number;
        };
        /** @description A user. Fields that are unknown or not visible to you are null. */
        User: {
            /** @description Present and true if the user was created as a bot. */
            bot?: boolean;
            /** @description Whether the user was deleted. If so, all other profile fields are null, and the user's messages are anonymous. */
            deleted: boolean;
            display_name: string | null;
            first_name: string | null;
            /** @description Present and true while the user is deactivated, and so cannot sign in. */
            is_deactivated?: boolean;
            /** @description Present and true if the user is a guest. */
            is_guest?: boolean;
            /** @description Present and true if an admin has designated the user as a service account. */
            is_service?: boolean;
            /** @description Visible only to users who can see this user's presence. */
            last_active_at: components["schemas"]["Time"] | null;
            last_name: string | null;
            /** @description The fields that a directory or the application's backend manages, which you cannot change. Only `GET /v1/users/me` returns it, and only if there are any. */
            managed_fields?: string[];
            /** @description Data that an application defines. It is not encrypted. Keys have 1 to 64 characters from `A-Z a-z 0-9 _ . -`, values are any JSON, and together they have up to 4096 bytes. */
            metadata?: {
                [key: string]: unknown;
            };
            picture: string | null;
            /**
             * @description The role that restricts what the user can do. `GET /v1/users/me` returns it unless it is `member`.
             * @enum {string}
             */
            role?: "member" | "collaborator" | "contact" | "participant";
            /** @description An emoji, or a name such as `:palm_tree:`. Absent if it is not set. */
            status_emoji?: string;
            /** @description When the status message and emoji expire. No frame is sent at that time. Absent if they do not expire. */
            status_expires_at?: components["schemas"]["Time"];
            status_message: string | null;
            user_id: components["schemas"]["UserId"];
            username: string | null;
        };
        /** @description The accounts to create. */
        UserBatch: {
            async?: boolean | null;
            callback_url?: string | null;
            /** @description Up to 100 items, or up to 10,000 with `async`. */
            items: components["schemas"]["BatchUser"][];
        };
        /** @description A page of users, sorted by name. */
        UserDirectoryPage: {
            next_cursor: components["schemas"]["Cursor"];
            users: components["schemas"]["User"][];
        };
        /** @description A profile changed: your own, or that of a user who shares a thread with you. */
        UserFrame: {
            /** @description Present and true if the user was created as a bot. */
            bot?: boolean;
            /** @description Whether the user was deleted. If so, all other profile fields are null, and the user's messages are anonymous. */
            deleted: boolean;
            display_name: string | null;
            first_name: string | null;
            /**
             * Format: int64
             * @description The sequence number of the frame on this connection. It has no gaps.
             */
            frame_seq: number;
            /** @description Present and true while the user is deactivated, and so cannot sign in. */
            is_deactivated?: boolean;
            /** @description Present and true if the user is a guest. */
            is_guest?: boolean;
            /** @description Present and true if an admin has designated the user as a service account. */
            is_service?: boolean;
            last_name: string | null;
            /** @description Data that an application defines. It is not encrypted. Keys have 1 to 64 characters from `A-Z a-z 0-9 _ . -`, values are any JSON, and together they have up to 4096 bytes. */
            metadata?: {
                [key: string]: unknown;
            };
            picture: string | null;
            /** @description An emoji, or a name such as `:palm_tree:`. Absent if it is not set. */
            status_emoji?: string;
            /** @description When the status message and emoji expire. No frame is sent at that time. Absent if they do not expire. */
            status_expires_at?: components["schemas"]["Time"];
            status_message: string | null;
            /** @enum {string} */
            t: "user";
            user_id: components["schemas"]["UserId"];
            username: string | null;
        };
        /** @description A user group. */
        UserGroup: {
            /** @description The channels that the members join. Only for admins. */
            channels?: components["schemas"]["UserGroupChannel"][];
            created_at: components["schemas"]["Time"];
            description: string | null;
            external_id?: string | null;
            /** @description The word that follows `@` in a mention. */
            handle: string;
            id: components["schemas"]["GroupId"];
            /** Format: int32 */
            member_count: number;
            name: string;
            role?: ("user" | "moderator" | "admin") | null;
            /**
             * @description What manages the name, the description and the members.
             * @enum {string}
             */
            source: "manual" | "scim" | "ldap";
            updated_at: components["schemas"]["Time"];
        };
        /** @description The fields to change. The others are unchanged, and null removes a description or a role. */
        UserGroupChange: {
            description?: string | null;
            handle?: string | null;
            name?: string | null;
            role?: ("user" | "moderator" | "admin") | null;
        };
        /** @description A channel that is attached to a user group. */
        UserGroupChannel: {
            /**
             * Format: int32
             * @description How many members could not join, because the channel was full or archived or they were in too many threads. Attach the channel again to retry.
             */
            skipped_full: number;
            thread_id: components["schemas"]["ThreadId"];
            title: string | null;
        };
        /** @description A page of a user group's members. */
        UserGroupMemberPage: {
            members: components["schemas"]["UserId"][];
            next_cursor: components["schemas"]["Cursor"];
        };
        /** @description The users to add and to remove. A user in both lists is removed. */
        UserGroupMembersChange: {
            add?: components["schemas"]["UserId"][] | null;
            remove?: components["schemas"]["UserId"][] | null;
        };
        /** @description A page of user groups. */
        UserGroupPage: {
            next_cursor: components["schemas"]["Cursor"];
            user_groups: components["schemas"]["UserGroup"][];
        };
        /** @description A user whose one-to-one threads are under a legal hold. */
        UserHold: {
            created_at: components["schemas"]["Time"];
            placed_by: components["schemas"]["UserId"];
            reason: string | null;
            user_id: components["schemas"]["UserId"];
        };
        /** @description A page of holds on users. */
        UserHoldPage: {
            next_cursor: components["schemas"]["Cursor"];
            user_holds: components["schemas"]["UserHold"][];
        };
        /** @description A one-to-one thread that a user's hold covers. */
        UserHoldThread: {
            created_at: components["schemas"]["Time"];
            /** @enum {string} */
            encryption: "e2e" | "server";
            participant_ids: components["schemas"]["UserId"][];
            thread_id: components["schemas"]["ThreadId"];
        };
        /** @description A page of the threads that a user's hold covers. */
        UserHoldThreadPage: {
            next_cursor: components["schemas"]["Cursor"];
            threads: components["schemas"]["UserHoldThread"][];
        };
        /** @description An opaque user id. */
        UserId: string;
        /** @description The devices and prekey bundles of one user. */
        UserKeys: {
            /** @description A bundle for each requested device, unless it does not exist or has no prekeys left. */
            bundles: components["schemas"]["Bundle"][];
            /** @description All of the user's devices that have published keys. */
            devices: components["schemas"]["Device"][];
            /** @description Why this user's part of the request failed, such as `rate_limited` or `unavailable`. Both lists are then empty. */
            error?: components["schemas"]["ErrorCode"];
            user_id: components["schemas"]["UserId"];
        };
        /** @description A page of users. */
        UserPage: {
            /** @description Whether `next_cursor` is set. */
            has_more: boolean;
            next_cursor: components["schemas"]["Cursor"];
            /**
             * Format: int32
             * @description The number of matches on all pages, up to 100.
             */
            total_count: number;
            /** @description False if the count stopped at a limit, so that there may be more matches than `total_count`. */
            total_count_is_exact: boolean;
            users: components["schemas"]["FoundUser"][];
        };
        /** @description A user id, or `me`. */
        UserRef: string;
        /** @description The result of one user of a batch. It has either `user_id` or `error`. */
        UserResult: {
            error?: components["schemas"]["Problem"];
            /**
             * Format: int32
             * @description The position of the item in the request, from 0.
             */
            index: number;
            /** @description Whether an earlier request with the same key created the account. */
            replayed: boolean;
            /**
             * Format: int32
             * @description 201, or the status of the error.
             */
            status: number;
            user_id?: components["schemas"]["UserId"];
        };
        /** @description The results of a batch of users. */
        UserResults: {
            /** Format: int32 */
            failed: number;
            /** @description One result per item, in the order of the request. */
            items: components["schemas"]["UserResult"][];
            /** Format: int32 */
            succeeded: number;
        };
        /** @description The users, in the order requested. */
        Users: {
            users: components["schemas"]["User"][];
        };
        /** @description The size of one user's files. */
        UserStorageUse: {
            /** Format: int64 */
            bytes: number;
            user_id: components["schemas"]["UserId"];
        };
        /** @description Names the threads that the client displays, replacing any earlier `watch`. A connection with `activity=watched` then receives their typing indicators, and the presence of their members. Threads that you are not in are ignored. The frame has no response, and no effect on other connections. */
        WatchFrame: {
            /** @description A client-chosen id for the frame: a string or a number, up to 128 bytes of JSON. */
            request_id?: unknown;
            /** @enum {string} */
            t: "watch";
            thread_ids: components["schemas"]["ThreadId"][];
        };
        /** @description An endpoint that receives events. */
        Webhook: {
            all_tenants?: boolean | null;
            /** @description Whether the webhook receives all threads and users, or only the threads that its owner is in. */
            all_threads: boolean;
            api_version: string;
            created_at: components["schemas"]["Time"];
            description: string | null;
            disabled_reason: string | null;
            enabled: boolean;
            /** @description The event types that the webhook subscribes to. */
            events: string[];
            /** @description When a listener ends unless it is renewed. */
            expires_at: components["schemas"]["Time"] | null;
            /** @description Since when nearly all deliveries have failed. The webhook is disabled a day later. */
            failing_since: components["schemas"]["Time"] | null;
            id: string;
            next_api_version: string | null;
            /** @description Null if an operator created the webhook. */
            owner_id: components["schemas"]["UserId"] | null;
            /** @description `thin` or `fat`. */
            payload: string;
            /** @description Until when requests are also signed with the previous secret. */
            previous_secret_expires_at: components["schemas"]["Time"] | null;
            secret?: string | null;
            /** @description Present when the webhook is retrieved or listed, and when a replay is started. */
            status?: components["schemas"]["WebhookQueueStatus"] | null;
            /** @description The tenant whose events the webhook receives. Absent outside tenants. */
            tenant?: components["schemas"]["TenantId"] | null;
            url: string | null;
        };
        /** @description One request to the endpoint. */
        WebhookAttempt: {
            at: components["schemas"]["Time"];
            /** Format: int32 */
            duration_ms: number;
            error: string | null;
            status: number | null;
        };
        /** @description The settings to change. Omitted settings stay unchanged. */
        WebhookChanges: {
            api_version?: ("2026-12-26" | "preview") | null;
            description?: string | null;
            enabled?: boolean | null;
            events?: ("*" | "message.*" | "reaction.*" | "thread.*" | "member.*" | "receipt.*" | "user.*" | "report.*" | "message.created" | "message.updated" | "message.deleted" | "message.pinned" | "message.unpinned" | "reaction.added" | "reaction.removed" | "thread.created" | "thread.updated" | "member.added" | "member.removed" | "receipt.delivered" | "receipt.read" | "command.invoked" | "user.created" | "user.updated" | "user.suspended" | "user.unsuspended" | "user.deleted" | "report.created" | "member.updated" | "member.banned" | "member.unbanned" | "member.requested" | "interaction.created" | "thread.deleted" | "thread.restored")[] | null;
            next_api_version?: ("2026-12-26" | "preview") | null;
            payload?: ("thin" | "fat") | null;
            url?: string | null;
        };
        /** @description One event for one webhook. */
        WebhookDelivery: {
            api_version: string;
            /** @description Oldest first. */
            attempts: components["schemas"]["WebhookAttempt"][];
            /** @description When the delivery was queued. */
            created_at: components["schemas"]["Time"];
            dead_reason: string | null;
            /** @description The `id` in the request body. */
            event_id: string;
            id: string;
            next_attempt_at: components["schemas"]["Time"] | null;
            request: components["schemas"]["WebhookLoggedRequest"];
            /** @description The response to the last attempt, if it had one. */
            response: components["schemas"]["WebhookLoggedResponse"] | null;
            /** @description `pending`, `retrying`, `delivered`, `dead`, or `missed` if the event occurred while the webhook was disabled. */
            state: string;
            /** @description The event type. */
            type: string;
        };
        /** @description A page of deliveries, newest first. */
        WebhookDeliveryPage: {
            deliveries: components["schemas"]["WebhookDelivery"][];
            next_cursor: components["schemas"]["Cursor"];
        };
        /** @description The webhooks that you manage, oldest first. */
        WebhookList: {
            webhooks: components["schemas"]["Webhook"][];
        };
        /** @description The request as it would be sent now. It reflects later edits and deletions. */
        WebhookLoggedRequest: {
            body: string;
            /** @description The headers, except the timestamp and the signatures. */
            headers: {
                [key: string]: string;
            };
        };
        /** @description A response of the endpoint. */
        WebhookLoggedResponse: {
            body: string | null;
            /** Format: int32 */
            status: number;
        };
        /** @description The state of a webhook's queues. */
        WebhookQueueStatus: {
            /**
             * Format: int64
             * @description The number of deliveries that are pending or retrying.
             */
            backlog: number;
            /** Format: int64 */
            dead_letters: number;
            /**
             * Format: int64
             * @description The number of events and dead letters that were dropped because a queue was full, and of missed events that expired. They cannot be replayed.
             */
            dropped: number;
            /** @description False if part of the cluster did not respond, in which case the numbers may be too low. */
            is_complete: boolean;
            /** @description Whether a replay has events left to queue. */
            is_replaying: boolean;
            /** @description When a full queue last dropped one. */
            last_dropped_at: components["schemas"]["Time"] | null;
            last_success_at: components["schemas"]["Time"] | null;
            /**
             * Format: int64
             * @description The number of events that occurred while the webhook was disabled, and can still be replayed.
             */
            missed: number;
            /** @description When the oldest of them occurred. Each is kept for 30 days. */
            oldest_missed_at: components["schemas"]["Time"] | null;
            /** @description When the oldest of them was queued. */
            oldest_queued_at: components["schemas"]["Time"] | null;
            /**
             * Format: int64
             * @description The number of attempts in about the last hour.
             */
            recent_attempts: number;
            /**
             * Format: int64
             * @description How many of those attempts failed.
             */
            recent_failures: number;
        };
        /** @description The events to replay. An empty object selects all missed events. */
        WebhookReplay: {
            dead_letters?: boolean | null;
            since?: string | null;
        };
        /** @description The workspace that the cluster hosts. */
        Workspace: {
            name: string | null;
        };
    };
    responses: never;
    parameters: never;
    requestBodies: never;
    headers: {
        /** @description The methods that the path supports. Returned for OPTIONS, and with 405 when a method is not supported. */
        Allow: string;
        /** @description `private, no-cache` for user data, `private, max-age=…, immutable` for files, `no-store` for responses that contain keys or tokens, and `public, max-age=…` for this document. */
        "Cache-Control": string;
        /** @description Identifies the current version of the resource. Send it in `If-None-Match` to get 304 if the resource is unchanged, or in the `If-Match` of an update that accepts it. */
        ETag: string;
        /** @description The `If-Match` for your next update. Absent without the `chat.read` scope. */
        "ETag-Updated": string;
        /** @description Present if this is the stored response to an earlier request with the same `Idempotency-Key`. */
        "Idempotent-Replayed": "true";
        /** @description The URL of the next page, with `rel="next"` (RFC 8288). Absent on the last page, and if it would exceed 3 KiB. */
        Link: string;
        /** @description The path of the created resource. */
        Location: string;
        /** @description The number of remaining requests (`r`) and the seconds until one more becomes available (`t`), for the limit that is closest to exhaustion. Present if the operation is rate limited and the node identified the caller. */
        RateLimit: string;
        /** @description All rate limits of the operation, each as a quota (`q`) per window in seconds (`w`). */
        "RateLimit-Policy": string;
        /** @description The number of seconds to wait before retrying. */
        "Retry-After": number;
        /** @description A `Bearer` challenge that describes why the token was rejected (RFC 6750). */
        "WWW-Authenticate": string;
        /** @description With `missing_scope`, names the scope that the token lacks (RFC 6750). */
        "WWW-Authenticate-Scope": string;
        /** @description The request quota of the limit that `RateLimit` reports. */
        "X-RateLimit-Limit": number;
        /** @description The same as `r` in `RateLimit`. */
        "X-RateLimit-Remaining": number;
        /** @description When one more request becomes available (`t` in `RateLimit`), as Unix time in seconds. */
        "X-RateLimit-Reset": number;
        /** @description The window of that limit, in seconds. */
        "X-RateLimit-Window": number;
        /** @description The trace id, taken from the request's `traceparent` header or generated. Error responses also include it as `trace_id`. */
        "X-Request-Id": string;
    };
    pathItems: never;
}
export type AcceptedThreadInvite = components['schemas']['AcceptedThreadInvite'];
export type AccessChange = components['schemas']['AccessChange'];
export type AccessChangePage = components['schemas']['AccessChangePage'];
export type AccountAccess = components['schemas']['AccountAccess'];
export type AccountDetach = components['schemas']['AccountDetach'];
export type AccountInvite = components['schemas']['AccountInvite'];
export type AccountInvitePage = components['schemas']['AccountInvitePage'];
export type AccountLink = components['schemas']['AccountLink'];
export type AccountLinks = components['schemas']['AccountLinks'];
export type AccountRelink = components['schemas']['AccountRelink'];
export type AccountRename = components['schemas']['AccountRename'];
export type AccountRoleChange = components['schemas']['AccountRoleChange'];
export type Administration = components['schemas']['Administration'];
export type AndroidApp = components['schemas']['AndroidApp'];
export type ApiKey = components['schemas']['ApiKey'];
export type ApiKeys = components['schemas']['ApiKeys'];
export type App = components['schemas']['App'];
export type AppendedFrame = components['schemas']['AppendedFrame'];
export type AppendFrame = components['schemas']['AppendFrame'];
export type AppendResult = components['schemas']['AppendResult'];
export type AppEventResult = components['schemas']['AppEventResult'];
export type AppHome = components['schemas']['AppHome'];
export type AppHomeFrame = components['schemas']['AppHomeFrame'];
export type AppPromptsFrame = components['schemas']['AppPromptsFrame'];
export type Apps = components['schemas']['Apps'];
export type AppShortcut = components['schemas']['AppShortcut'];
export type Asset = components['schemas']['Asset'];
export type AssetFrame = components['schemas']['AssetFrame'];
export type AssetLink = components['schemas']['AssetLink'];
export type AssetLinks = components['schemas']['AssetLinks'];
export type AssistantFrame = components['schemas']['AssistantFrame'];
export type Attachment = components['schemas']['Attachment'];
export type AttributedLink = components['schemas']['AttributedLink'];
export type AuditCategory = components['schemas']['AuditCategory'];
export type AuditOutcome = components['schemas']['AuditOutcome'];
export type AuditRecord = components['schemas']['AuditRecord'];
export type AuditRecordPage = components['schemas']['AuditRecordPage'];
export type AuthenticatedFrame = components['schemas']['AuthenticatedFrame'];
export type AuthFrame = components['schemas']['AuthFrame'];
export type AuthorType = components['schemas']['AuthorType'];
export type BackendThread = components['schemas']['BackendThread'];
export type BackendThreadPage = components['schemas']['BackendThreadPage'];
export type BackendUser = components['schemas']['BackendUser'];
export type BackendUserChange = components['schemas']['BackendUserChange'];
export type Ban = components['schemas']['Ban'];
export type BanChange = components['schemas']['BanChange'];
export type BanPage = components['schemas']['BanPage'];
export type BatchMessage = components['schemas']['BatchMessage'];
export type BatchUser = components['schemas']['BatchUser'];
export type Blocks = components['schemas']['Blocks'];
export type BotCommand = components['schemas']['BotCommand'];
export type BotCommands = components['schemas']['BotCommands'];
export type Bundle = components['schemas']['Bundle'];
export type Bundles = components['schemas']['Bundles'];
export type Capabilities = components['schemas']['Capabilities'];
export type Card = components['schemas']['Card'];
export type CardBlock = components['schemas']['CardBlock'];
export type CardConfirmation = components['schemas']['CardConfirmation'];
export type CardContextItem = components['schemas']['CardContextItem'];
export type CardElement = components['schemas']['CardElement'];
export type CardEmphasis = components['schemas']['CardEmphasis'];
export type CardField = components['schemas']['CardField'];
export type CardGroup = components['schemas']['CardGroup'];
export type CardMenuLayout = components['schemas']['CardMenuLayout'];
export type CardOption = components['schemas']['CardOption'];
export type CardPickerKind = components['schemas']['CardPickerKind'];
export type CardPicture = components['schemas']['CardPicture'];
export type CardPictureSource = components['schemas']['CardPictureSource'];
export type CardTextKind = components['schemas']['CardTextKind'];
export type CaughtUpFrame = components['schemas']['CaughtUpFrame'];
export type ChangedFrame = components['schemas']['ChangedFrame'];
export type ChangeSelection = components['schemas']['ChangeSelection'];
export type Channel = components['schemas']['Channel'];
export type ChannelChange = components['schemas']['ChannelChange'];
export type ChannelPage = components['schemas']['ChannelPage'];
export type ChannelPreview = components['schemas']['ChannelPreview'];
export type ChannelSettings = components['schemas']['ChannelSettings'];
export type ChunkFrame = components['schemas']['ChunkFrame'];
export type Ciphertext = components['schemas']['Ciphertext'];
export type ClaimedKeys = components['schemas']['ClaimedKeys'];
export type ClaimLink = components['schemas']['ClaimLink'];
export type ClaimLinks = components['schemas']['ClaimLinks'];
export type ClaimLinkSkipReason = components['schemas']['ClaimLinkSkipReason'];
export type ClaimStatus = components['schemas']['ClaimStatus'];
export type ClickedPrivateMessage = components['schemas']['ClickedPrivateMessage'];
export type ClientAckFrame = components['schemas']['ClientAckFrame'];
export type ClientFrame = components['schemas']['ClientFrame'];
export type ClientSeq = components['schemas']['ClientSeq'];
export type ClusterLimits = components['schemas']['ClusterLimits'];
export type ClusterRetention = components['schemas']['ClusterRetention'];
export type CodeTyped = components['schemas']['CodeTyped'];
export type CommandToken = components['schemas']['CommandToken'];
export type ComplianceExport = components['schemas']['ComplianceExport'];
export type ComplianceExportPage = components['schemas']['ComplianceExportPage'];
export type ComplianceExportRequest = components['schemas']['ComplianceExportRequest'];
export type Confirmation = components['schemas']['Confirmation'];
export type Confirmed = components['schemas']['Confirmed'];
export type ConflictProblem = components['schemas']['ConflictProblem'];
export type Contacts = components['schemas']['Contacts'];
export type ContentType = components['schemas']['ContentType'];
export type CreatedApiKey = components['schemas']['CreatedApiKey'];
export type CreatedIncomingWebhook = components['schemas']['CreatedIncomingWebhook'];
export type CreatedThreadInvite = components['schemas']['CreatedThreadInvite'];
export type Credentials = components['schemas']['Credentials'];
export type Cursor = components['schemas']['Cursor'];
export type CustomEmoji = components['schemas']['CustomEmoji'];
export type CustomEmojiList = components['schemas']['CustomEmojiList'];
export type CustomEmojiUpload = components['schemas']['CustomEmojiUpload'];
export type DataChange = components['schemas']['DataChange'];
export type DataChanges = components['schemas']['DataChanges'];
export type DataEntry = components['schemas']['DataEntry'];
export type DataPage = components['schemas']['DataPage'];
export type DeadLetterSelection = components['schemas']['DeadLetterSelection'];
export type DeletedForMePage = components['schemas']['DeletedForMePage'];
export type DeletedThread = components['schemas']['DeletedThread'];
export type DeletedThreadPage = components['schemas']['DeletedThreadPage'];
export type Deletion = components['schemas']['Deletion'];
export type DeletionsForMe = components['schemas']['DeletionsForMe'];
export type DelFrame = components['schemas']['DelFrame'];
export type DeliveredFrame = components['schemas']['DeliveredFrame'];
export type DeliveredMarkFrame = components['schemas']['DeliveredMarkFrame'];
export type Device = components['schemas']['Device'];
export type DeviceFrame = components['schemas']['DeviceFrame'];
export type DeviceId = components['schemas']['DeviceId'];
export type DeviceListVersion = components['schemas']['DeviceListVersion'];
export type DeviceName = components['schemas']['DeviceName'];
export type DeviceRegistration = components['schemas']['DeviceRegistration'];
export type Devices = components['schemas']['Devices'];
export type DirectMessagePage = components['schemas']['DirectMessagePage'];
export type Document = components['schemas']['Document'];
export type EditFrame = components['schemas']['EditFrame'];
export type EditHistory = components['schemas']['EditHistory'];
export type EmailAddress = components['schemas']['EmailAddress'];
export type EmailChange = components['schemas']['EmailChange'];
export type Emoji = components['schemas']['Emoji'];
export type Envelope = components['schemas']['Envelope'];
export type Envelopes = components['schemas']['Envelopes'];
export type EnvelopeType = components['schemas']['EnvelopeType'];
export type ErrorCode = components['schemas']['ErrorCode'];
export type ErrorFrame = components['schemas']['ErrorFrame'];
export type EventPage = components['schemas']['EventPage'];
export type Factor = components['schemas']['Factor'];
export type FactorAdded = components['schemas']['FactorAdded'];
export type FieldError = components['schemas']['FieldError'];
export type Forgotten = components['schemas']['Forgotten'];
export type Form = components['schemas']['Form'];
export type FormFrame = components['schemas']['FormFrame'];
export type FormReference = components['schemas']['FormReference'];
export type FormUpdate = components['schemas']['FormUpdate'];
export type FoundUser = components['schemas']['FoundUser'];
export type GapFrame = components['schemas']['GapFrame'];
export type GraphqlRequest = components['schemas']['GraphqlRequest'];
export type GraphqlResponse = components['schemas']['GraphqlResponse'];
export type GroupId = components['schemas']['GroupId'];
export type GroupMention = components['schemas']['GroupMention'];
export type GuestChange = components['schemas']['GuestChange'];
export type GuestInvite = components['schemas']['GuestInvite'];
export type HelloFrame = components['schemas']['HelloFrame'];
export type Highlight = components['schemas']['Highlight'];
export type Identities = components['schemas']['Identities'];
export type IdentityProof = components['schemas']['IdentityProof'];
export type ImportDecision = components['schemas']['ImportDecision'];
export type ImportedAccount = components['schemas']['ImportedAccount'];
export type ImportedAccountPage = components['schemas']['ImportedAccountPage'];
export type ImportedHistory = components['schemas']['ImportedHistory'];
export type ImportedUser = components['schemas']['ImportedUser'];
export type InboxItem = components['schemas']['InboxItem'];
export type InboxKind = components['schemas']['InboxKind'];
export type InboxPage = components['schemas']['InboxPage'];
export type IncomingWebhook = components['schemas']['IncomingWebhook'];
export type IncomingWebhooks = components['schemas']['IncomingWebhooks'];
export type InstalledApp = components['schemas']['InstalledApp'];
export type InstalledApps = components['schemas']['InstalledApps'];
export type Integration = components['schemas']['Integration'];
export type IntegrationKind = components['schemas']['IntegrationKind'];
export type IntegrationList = components['schemas']['IntegrationList'];
export type IntegrationTakeover = components['schemas']['IntegrationTakeover'];
export type InteractionAction = components['schemas']['InteractionAction'];
export type InteractionFrame = components['schemas']['InteractionFrame'];
export type InteractionReceipt = components['schemas']['InteractionReceipt'];
export type InteractionResponse = components['schemas']['InteractionResponse'];
export type InteractionResult = components['schemas']['InteractionResult'];
export type InviteMail = components['schemas']['InviteMail'];
export type JoinRequest = components['schemas']['JoinRequest'];
export type JoinRequestChange = components['schemas']['JoinRequestChange'];
export type JoinRequestList = components['schemas']['JoinRequestList'];
export type KeptReport = components['schemas']['KeptReport'];
export type KeptReports = components['schemas']['KeptReports'];
export type Key = components['schemas']['Key'];
export type KeyClaim = components['schemas']['KeyClaim'];
export type KeyClaims = components['schemas']['KeyClaims'];
export type KeyCounts = components['schemas']['KeyCounts'];
export type KeyId = components['schemas']['KeyId'];
export type LdapActionReport = components['schemas']['LdapActionReport'];
export type LdapChange = components['schemas']['LdapChange'];
export type LdapPendingRun = components['schemas']['LdapPendingRun'];
export type LdapRunReport = components['schemas']['LdapRunReport'];
export type LdapRunRequested = components['schemas']['LdapRunRequested'];
export type LdapSettings = components['schemas']['LdapSettings'];
export type LdapStatus = components['schemas']['LdapStatus'];
export type LdapTest = components['schemas']['LdapTest'];
export type LdapTestStep = components['schemas']['LdapTestStep'];
export type LegalHold = components['schemas']['LegalHold'];
export type LegalHoldPage = components['schemas']['LegalHoldPage'];
export type Limits = components['schemas']['Limits'];
export type LinkedProvider = components['schemas']['LinkedProvider'];
export type LinkPreview = components['schemas']['LinkPreview'];
export type LinkPreviewImage = components['schemas']['LinkPreviewImage'];
export type LinkPreviewsFrame = components['schemas']['LinkPreviewsFrame'];
export type LinkRequest = components['schemas']['LinkRequest'];
export type LinkRequestDecision = components['schemas']['LinkRequestDecision'];
export type LinkRequestPage = components['schemas']['LinkRequestPage'];
export type LinkRule = components['schemas']['LinkRule'];
export type ListenerRequest = components['schemas']['ListenerRequest'];
export type ListenerRequests = components['schemas']['ListenerRequests'];
export type ListenerResult = components['schemas']['ListenerResult'];
export type ListenerResults = components['schemas']['ListenerResults'];
export type MailPreferences = components['schemas']['MailPreferences'];
export type MailPreferencesChange = components['schemas']['MailPreferencesChange'];
export type MailStatus = components['schemas']['MailStatus'];
export type ManagedAccount = components['schemas']['ManagedAccount'];
export type ManagedAccountPage = components['schemas']['ManagedAccountPage'];
export type ManagedApiKey = components['schemas']['ManagedApiKey'];
export type ManagedApiKeyPage = components['schemas']['ManagedApiKeyPage'];
export type MeFrame = components['schemas']['MeFrame'];
export type MemberDevices = components['schemas']['MemberDevices'];
export type MembersFrame = components['schemas']['MembersFrame'];
export type MembershipEntry = components['schemas']['MembershipEntry'];
export type MembershipLog = components['schemas']['MembershipLog'];
export type Message = components['schemas']['Message'];
export type MessageAuthor = components['schemas']['MessageAuthor'];
export type MessageBatch = components['schemas']['MessageBatch'];
export type MessageChange = components['schemas']['MessageChange'];
export type MessageId = components['schemas']['MessageId'];
export type MessagePage = components['schemas']['MessagePage'];
export type MessageResult = components['schemas']['MessageResult'];
export type MessageResults = components['schemas']['MessageResults'];
export type MessageSearchPage = components['schemas']['MessageSearchPage'];
export type MessageSearchResult = components['schemas']['MessageSearchResult'];
export type MessageVersion = components['schemas']['MessageVersion'];
export type MetadataFrame = components['schemas']['MetadataFrame'];
export type MismatchProblem = components['schemas']['MismatchProblem'];
export type MsgFrame = components['schemas']['MsgFrame'];
export type NewAccountInvite = components['schemas']['NewAccountInvite'];
export type NewApiKey = components['schemas']['NewApiKey'];
export type NewAppEvent = components['schemas']['NewAppEvent'];
export type NewBackendThread = components['schemas']['NewBackendThread'];
export type NewBot = components['schemas']['NewBot'];
export type NewBotCommand = components['schemas']['NewBotCommand'];
export type NewBotCommands = components['schemas']['NewBotCommands'];
export type NewChunk = components['schemas']['NewChunk'];
export type NewClaimLinks = components['schemas']['NewClaimLinks'];
export type NewClick = components['schemas']['NewClick'];
export type NewClusterLimits = components['schemas']['NewClusterLimits'];
export type NewComplianceExport = components['schemas']['NewComplianceExport'];
export type NewFactor = components['schemas']['NewFactor'];
export type NewGuestInvite = components['schemas']['NewGuestInvite'];
export type NewImport = components['schemas']['NewImport'];
export type NewIncomingWebhook = components['schemas']['NewIncomingWebhook'];
export type NewIntegrationTakeover = components['schemas']['NewIntegrationTakeover'];
export type NewInteraction = components['schemas']['NewInteraction'];
export type NewInvocation = components['schemas']['NewInvocation'];
export type NewKeys = components['schemas']['NewKeys'];
export type NewLdapRun = components['schemas']['NewLdapRun'];
export type NewLegalHold = components['schemas']['NewLegalHold'];
export type NewMembershipEntry = components['schemas']['NewMembershipEntry'];
export type NewMessage = components['schemas']['NewMessage'];
export type NewNotificationPreferences = components['schemas']['NewNotificationPreferences'];
export type NewParticipants = components['schemas']['NewParticipants'];
export type NewPin = components['schemas']['NewPin'];
export type NewPoll = components['schemas']['NewPoll'];
export type NewPrivateMessage = components['schemas']['NewPrivateMessage'];
export type NewProfile = components['schemas']['NewProfile'];
export type NewReaction = components['schemas']['NewReaction'];
export type NewReminder = components['schemas']['NewReminder'];
export type NewReport = components['schemas']['NewReport'];
export type NewRetention = components['schemas']['NewRetention'];
export type NewScheduledMessage = components['schemas']['NewScheduledMessage'];
export type NewSidebar = components['schemas']['NewSidebar'];
export type NewSidebarSection = components['schemas']['NewSidebarSection'];
export type NewSlackApp = components['schemas']['NewSlackApp'];
export type NewTenantErasure = components['schemas']['NewTenantErasure'];
export type NewThread = components['schemas']['NewThread'];
export type NewThreadExport = components['schemas']['NewThreadExport'];
export type NewThreadInvite = components['schemas']['NewThreadInvite'];
export type NewUserGroup = components['schemas']['NewUserGroup'];
export type NewUserHold = components['schemas']['NewUserHold'];
export type NewVote = components['schemas']['NewVote'];
export type NewWebhook = components['schemas']['NewWebhook'];
export type NewWorkspace = components['schemas']['NewWorkspace'];
export type NotificationDevice = components['schemas']['NotificationDevice'];
export type NotificationLevels = components['schemas']['NotificationLevels'];
export type NotificationLevelsChange = components['schemas']['NotificationLevelsChange'];
export type NotificationPreferences = components['schemas']['NotificationPreferences'];
export type NotificationPreferencesChange = components['schemas']['NotificationPreferencesChange'];
export type NotificationTest = components['schemas']['NotificationTest'];
export type NotificationWebKey = components['schemas']['NotificationWebKey'];
export type OAuthClient = components['schemas']['OAuthClient'];
export type OAuthError = components['schemas']['OAuthError'];
export type OAuthMetadata = components['schemas']['OAuthMetadata'];
export type OAuthResourceMetadata = components['schemas']['OAuthResourceMetadata'];
export type OAuthTokens = components['schemas']['OAuthTokens'];
export type OfferedKey = components['schemas']['OfferedKey'];
export type OfferedPqKey = components['schemas']['OfferedPqKey'];
export type OpenForm = components['schemas']['OpenForm'];
export type OwnLimits = components['schemas']['OwnLimits'];
export type OwnThreadSettings = components['schemas']['OwnThreadSettings'];
export type Participant = components['schemas']['Participant'];
export type ParticipantChange = components['schemas']['ParticipantChange'];
export type ParticipantPage = components['schemas']['ParticipantPage'];
export type PasskeySignIn = components['schemas']['PasskeySignIn'];
export type PasswordChange = components['schemas']['PasswordChange'];
export type PasswordResetCode = components['schemas']['PasswordResetCode'];
export type PendingRetention = components['schemas']['PendingRetention'];
export type Persona = components['schemas']['Persona'];
export type Pin = components['schemas']['Pin'];
export type PingFrame = components['schemas']['PingFrame'];
export type Pins = components['schemas']['Pins'];
export type Poll = components['schemas']['Poll'];
export type PollFrame = components['schemas']['PollFrame'];
export type PollOption = components['schemas']['PollOption'];
export type PollVote = components['schemas']['PollVote'];
export type PollVotePage = components['schemas']['PollVotePage'];
export type PongFrame = components['schemas']['PongFrame'];
export type PostingWebhook = components['schemas']['PostingWebhook'];
export type PqKey = components['schemas']['PqKey'];
export type PrekeysLowFrame = components['schemas']['PrekeysLowFrame'];
export type Presence = components['schemas']['Presence'];
export type PresenceFrame = components['schemas']['PresenceFrame'];
export type PresenceStateFrame = components['schemas']['PresenceStateFrame'];
export type PreservedEnvelope = components['schemas']['PreservedEnvelope'];
export type PreservedMessage = components['schemas']['PreservedMessage'];
export type PreservedMessagePage = components['schemas']['PreservedMessagePage'];
export type Privacy = components['schemas']['Privacy'];
export type PrivacyChange = components['schemas']['PrivacyChange'];
export type PrivateMessageFrame = components['schemas']['PrivateMessageFrame'];
export type Problem = components['schemas']['Problem'];
export type Provider = components['schemas']['Provider'];
export type ProviderLogout = components['schemas']['ProviderLogout'];
export type ProviderProof = components['schemas']['ProviderProof'];
export type Providers = components['schemas']['Providers'];
export type ProviderSignedIn = components['schemas']['ProviderSignedIn'];
export type ProviderSignIn = components['schemas']['ProviderSignIn'];
export type ProviderStart = components['schemas']['ProviderStart'];
export type PushSubscription = components['schemas']['PushSubscription'];
export type PushSubscriptionKeys = components['schemas']['PushSubscriptionKeys'];
export type QueuedDelivery = components['schemas']['QueuedDelivery'];
export type QuietHours = components['schemas']['QuietHours'];
export type Reaction = components['schemas']['Reaction'];
export type ReactionFrame = components['schemas']['ReactionFrame'];
export type ReadFrame = components['schemas']['ReadFrame'];
export type ReadMark = components['schemas']['ReadMark'];
export type ReadMarkFrame = components['schemas']['ReadMarkFrame'];
export type RealtimeDocument = components['schemas']['RealtimeDocument'];
export type Receipts = components['schemas']['Receipts'];
export type Recipient = components['schemas']['Recipient'];
export type Recipients = components['schemas']['Recipients'];
export type RecoveryCodes = components['schemas']['RecoveryCodes'];
export type Refreshing = components['schemas']['Refreshing'];
export type RegisteredForNotifications = components['schemas']['RegisteredForNotifications'];
export type Registration = components['schemas']['Registration'];
export type RegistrationId = components['schemas']['RegistrationId'];
export type RegistrationPolicy = components['schemas']['RegistrationPolicy'];
export type ReloadFrame = components['schemas']['ReloadFrame'];
export type Reminder = components['schemas']['Reminder'];
export type ReminderChange = components['schemas']['ReminderChange'];
export type ReminderPage = components['schemas']['ReminderPage'];
export type RepairAction = components['schemas']['RepairAction'];
export type RepairReport = components['schemas']['RepairReport'];
export type ReplacedAccount = components['schemas']['ReplacedAccount'];
export type ReplayResult = components['schemas']['ReplayResult'];
export type ReplayResults = components['schemas']['ReplayResults'];
export type Replies = components['schemas']['Replies'];
export type ReplyThread = components['schemas']['ReplyThread'];
export type ReplyThreadChange = components['schemas']['ReplyThreadChange'];
export type ReplyThreadFrame = components['schemas']['ReplyThreadFrame'];
export type ReplyThreadPage = components['schemas']['ReplyThreadPage'];
export type Report = components['schemas']['Report'];
export type ReportContext = components['schemas']['ReportContext'];
export type ReportedThread = components['schemas']['ReportedThread'];
export type ReportId = components['schemas']['ReportId'];
export type Resetting = components['schemas']['Resetting'];
export type RetentionPreview = components['schemas']['RetentionPreview'];
export type Revisions = components['schemas']['Revisions'];
export type SamlCertificate = components['schemas']['SamlCertificate'];
export type SamlProvider = components['schemas']['SamlProvider'];
export type SamlRejection = components['schemas']['SamlRejection'];
export type SamlStatus = components['schemas']['SamlStatus'];
export type SamlTest = components['schemas']['SamlTest'];
export type SavedMessage = components['schemas']['SavedMessage'];
export type SavedMessagePage = components['schemas']['SavedMessagePage'];
export type SavedSlackApp = components['schemas']['SavedSlackApp'];
export type ScheduledMessage = components['schemas']['ScheduledMessage'];
export type ScheduledMessageChange = components['schemas']['ScheduledMessageChange'];
export type ScheduledMessagePage = components['schemas']['ScheduledMessagePage'];
export type ScimStatus = components['schemas']['ScimStatus'];
export type SecondFactor = components['schemas']['SecondFactor'];
export type SendFrame = components['schemas']['SendFrame'];
export type SentFrame = components['schemas']['SentFrame'];
export type ServerFrame = components['schemas']['ServerFrame'];
export type Session = components['schemas']['Session'];
export type SessionKind = components['schemas']['SessionKind'];
export type Sessions = components['schemas']['Sessions'];
export type SettingsChange = components['schemas']['SettingsChange'];
export type ShortcutRun = components['schemas']['ShortcutRun'];
export type Sidebar = components['schemas']['Sidebar'];
export type SidebarSection = components['schemas']['SidebarSection'];
export type SignedIn = components['schemas']['SignedIn'];
export type SignedKey = components['schemas']['SignedKey'];
export type SkippedClaimLink = components['schemas']['SkippedClaimLink'];
export type SlackApp = components['schemas']['SlackApp'];
export type SlackAppChange = components['schemas']['SlackAppChange'];
export type SlackAppCredentials = components['schemas']['SlackAppCredentials'];
export type SlackAppList = components['schemas']['SlackAppList'];
export type SlackMessage = components['schemas']['SlackMessage'];
export type Started = components['schemas']['Started'];
export type Status = components['schemas']['Status'];
export type StorageUse = components['schemas']['StorageUse'];
export type Stream = components['schemas']['Stream'];
export type StreamEnding = components['schemas']['StreamEnding'];
export type StreamState = components['schemas']['StreamState'];
export type StreamText = components['schemas']['StreamText'];
export type SubscribedFrame = components['schemas']['SubscribedFrame'];
export type SubscribeFrame = components['schemas']['SubscribeFrame'];
export type SuggestedPrompt = components['schemas']['SuggestedPrompt'];
export type Task = components['schemas']['Task'];
export type TaskError = components['schemas']['TaskError'];
export type TaskId = components['schemas']['TaskId'];
export type Tenant = components['schemas']['Tenant'];
export type TenantId = components['schemas']['TenantId'];
export type TenantLimits = components['schemas']['TenantLimits'];
export type TenantLimitsChange = components['schemas']['TenantLimitsChange'];
export type TenantPage = components['schemas']['TenantPage'];
export type TenantUsage = components['schemas']['TenantUsage'];
export type Thread = components['schemas']['Thread'];
export type ThreadChange = components['schemas']['ThreadChange'];
export type ThreadCommand = components['schemas']['ThreadCommand'];
export type ThreadCommands = components['schemas']['ThreadCommands'];
export type ThreadDevices = components['schemas']['ThreadDevices'];
export type ThreadFrame = components['schemas']['ThreadFrame'];
export type ThreadId = components['schemas']['ThreadId'];
export type ThreadInvite = components['schemas']['ThreadInvite'];
export type ThreadInviteCode = components['schemas']['ThreadInviteCode'];
export type ThreadInviteId = components['schemas']['ThreadInviteId'];
export type ThreadInviteList = components['schemas']['ThreadInviteList'];
export type ThreadInvitePreview = components['schemas']['ThreadInvitePreview'];
export type ThreadLimits = components['schemas']['ThreadLimits'];
export type ThreadLimitsChange = components['schemas']['ThreadLimitsChange'];
export type ThreadPage = components['schemas']['ThreadPage'];
export type ThreadRetention = components['schemas']['ThreadRetention'];
export type ThreadRules = components['schemas']['ThreadRules'];
export type ThreadRulesChange = components['schemas']['ThreadRulesChange'];
export type ThreadSummary = components['schemas']['ThreadSummary'];
export type Time = components['schemas']['Time'];
export type TotpSetup = components['schemas']['TotpSetup'];
export type TwoFactorChallenge = components['schemas']['TwoFactorChallenge'];
export type TwoFactorMethod = components['schemas']['TwoFactorMethod'];
export type TwoFactorSignedIn = components['schemas']['TwoFactorSignedIn'];
export type TwoFactorStatus = components['schemas']['TwoFactorStatus'];
export type TypingFrame = components['schemas']['TypingFrame'];
export type TypingStateFrame = components['schemas']['TypingStateFrame'];
export type UndoReport = components['schemas']['UndoReport'];
export type Unread = components['schemas']['Unread'];
export type UnreadMessages = components['schemas']['UnreadMessages'];
export type UnreadMessagesPage = components['schemas']['UnreadMessagesPage'];
export type UnreadThread = components['schemas']['UnreadThread'];
export type User = components['schemas']['User'];
export type UserBatch = components['schemas']['UserBatch'];
export type UserDirectoryPage = components['schemas']['UserDirectoryPage'];
export type UserFrame = components['schemas']['UserFrame'];
export type UserGroup = components['schemas']['UserGroup'];
export type UserGroupChange = components['schemas']['UserGroupChange'];
export type UserGroupChannel = components['schemas']['UserGroupChannel'];
export type UserGroupMemberPage = components['schemas']['UserGroupMemberPage'];
export type UserGroupMembersChange = components['schemas']['UserGroupMembersChange'];
export type UserGroupPage = components['schemas']['UserGroupPage'];
export type UserHold = components['schemas']['UserHold'];
export type UserHoldPage = components['schemas']['UserHoldPage'];
export type UserHoldThread = components['schemas']['UserHoldThread'];
export type UserHoldThreadPage = components['schemas']['UserHoldThreadPage'];
export type UserId = components['schemas']['UserId'];
export type UserKeys = components['schemas']['UserKeys'];
export type UserPage = components['schemas']['UserPage'];
export type UserRef = components['schemas']['UserRef'];
export type UserResult = components['schemas']['UserResult'];
export type UserResults = components['schemas']['UserResults'];
export type Users = components['schemas']['Users'];
export type UserStorageUse = components['schemas']['UserStorageUse'];
export type WatchFrame = components['schemas']['WatchFrame'];
export type Webhook = components['schemas']['Webhook'];
export type WebhookAttempt = components['schemas']['WebhookAttempt'];
export type WebhookChanges = components['schemas']['WebhookChanges'];
export type WebhookDelivery = components['schemas']['WebhookDelivery'];
export type WebhookDeliveryPage = components['schemas']['WebhookDeliveryPage'];
export type WebhookList = components['schemas']['WebhookList'];
export type WebhookLoggedRequest = components['schemas']['WebhookLoggedRequest'];
export type WebhookLoggedResponse = components['schemas']['WebhookLoggedResponse'];
export type WebhookQueueStatus = components['schemas']['WebhookQueueStatus'];
export type WebhookReplay = components['schemas']['WebhookReplay'];
export type Workspace = components['schemas']['Workspace'];
export type HeaderAllow = components['headers']['Allow'];
export type HeaderCacheControl = components['headers']['Cache-Control'];
export type HeaderETag = components['headers']['ETag'];
export type HeaderETagUpdated = components['headers']['ETag-Updated'];
export type HeaderIdempotentReplayed = components['headers']['Idempotent-Replayed'];
export type HeaderLink = components['headers']['Link'];
export type HeaderLocation = components['headers']['Location'];
export type HeaderRateLimit = components['headers']['RateLimit'];
export type HeaderRateLimitPolicy = components['headers']['RateLimit-Policy'];
export type HeaderRetryAfter = components['headers']['Retry-After'];
export type HeaderWwwAuthenticate = components['headers']['WWW-Authenticate'];
export type HeaderWwwAuthenticateScope = components['headers']['WWW-Authenticate-Scope'];
export type HeaderXRateLimitLimit = components['headers']['X-RateLimit-Limit'];
export type HeaderXRateLimitRemaining = components['headers']['X-RateLimit-Remaining'];
export type HeaderXRateLimitReset = components['headers']['X-RateLimit-Reset'];
export type HeaderXRateLimitWindow = components['headers']['X-RateLimit-Window'];
export type HeaderXRequestId = components['headers']['X-Request-Id'];
export type $defs = Record<string, never>;
export interface operations {
    listAssetLinks: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description One statement for each configured app. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["AssetLinks"];
                };
            };
        };
    };
    oauthMetadata: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The authorization server metadata (RFC 8414). */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OAuthMetadata"];
                };
            };
        };
    };
    oauthResourceMetadata: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The protected resource metadata (RFC 9728). */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OAuthResourceMetadata"];
                };
            };
        };
    };
    docs: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The API reference, as HTML. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    livez: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The process is running. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Status"];
                };
            };
        };
    };
    oauthAuthorize: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The consent page, as HTML. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    oauthDecide: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: never;
    };
    oauthRegister: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The registered client. */
            201: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OAuthClient"];
                };
            };
        };
    };
    oauthRevoke: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The token was revoked or was already invalid. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    oauthSignIn: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: never;
    };
    oauthSignedIn: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The consent page for the signed-in user. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    oauthSignedInForm: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: never;
    };
    oauthToken: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The tokens. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OAuthTokens"];
                };
            };
        };
    };
    readyz: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The node is accepting requests. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Status"];
                };
            };
        };
    };
    getAdministration: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Your current role. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Administration"];
                };
            };
        };
    };
    listAccessChanges: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of changes. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["AccessChangePage"];
                };
            };
        };
    };
    listAuditRecords: {
        parameters: {
            query?: {
                /** @description Return only this kind of request. */
                category?: components["schemas"]["AuditCategory"];
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description Return only requests that concern this message. */
                message_id?: components["schemas"]["MessageId"];
                /** @description Return only requests with this outcome. */
                outcome?: components["schemas"]["AuditOutcome"];
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
                /** @description Return only records from this time on. */
                since?: components["schemas"]["Time"];
                /** @description Return only requests that concern this thread. */
                thread_id?: components["schemas"]["ThreadId"];
                /** @description Return only records before this time. */
                until?: components["schemas"]["Time"];
                /** @description Return only requests that this user made, or that concern this user. */
                user_id?: components["schemas"]["UserId"];
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of records. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["AuditRecordPage"];
                };
            };
        };
    };
    createBot: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "display_name": "Alerts",
                 *       "username": "alerts"
                 *     }
                 */
                "application/json": components["schemas"]["NewBot"];
            };
        };
        responses: {
            /** @description The account. */
            201: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ManagedAccount"];
                };
            };
        };
    };
    listAllChannels: {
        parameters: {
            query?: {
                /** @description Whether to include archived channels. The default is true. */
                archived?: boolean;
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
                /** @description Words that must each occur in the title or the description. */
                q?: string;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of channels, sorted by title. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ChannelPage"];
                };
            };
        };
    };
    takeOverChannel: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The channel's thread. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Thread"];
                };
            };
        };
    };
    createClaimLinks: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "origin": "https://chat.example.org",
                 *       "user_ids": [
                 *         "u5f0c1d2e3a4b5c6d7e8f9a0b"
                 *       ]
                 *     }
                 */
                "application/json": components["schemas"]["NewClaimLinks"];
            };
        };
        responses: {
            /** @description The links, which cannot be retrieved again, and the skipped users. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ClaimLinks"];
                };
            };
        };
    };
    listComplianceExports: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of exports. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ComplianceExportPage"];
                };
            };
        };
    };
    createComplianceExport: {
        parameters: {
            query?: never;
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
            };
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "user_ids": [
                 *         "alice"
                 *       ]
                 *     }
                 */
                "application/json": components["schemas"]["NewComplianceExport"];
            };
        };
        responses: {
            /** @description The export task. Poll it until it is ready. */
            202: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Task"];
                };
            };
        };
    };
    downloadComplianceExport: {
        parameters: {
            query?: {
                /** @description The part, from 1 to the task's `result.parts`. The default is 1. */
                part?: number;
            };
            header?: never;
            path: {
                /** @description The task id. */
                task_id: components["schemas"]["TaskId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The archive. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    putCustomEmoji: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The name of the custom emoji, without colons. */
                emoji_name: string;
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "image": "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mP8z8DwHwAFBQIAX8jx0gAAAABJRU5ErkJggg=="
                 *     }
                 */
                "application/json": components["schemas"]["CustomEmojiUpload"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    deleteCustomEmoji: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The name of the custom emoji, without colons. */
                emoji_name: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    listImportedAccounts: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of accounts. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ImportedAccountPage"];
                };
            };
        };
    };
    listIntegrations: {
        parameters: {
            query?: {
                /** @description Returns only the integrations that depend on this admin. */
                admin_id?: components["schemas"]["UserId"];
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The integrations. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["IntegrationList"];
                };
            };
        };
    };
    takeOverIntegration: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "id": "key-52be1788e8df268a"
                 *     }
                 */
                "application/json": components["schemas"]["NewIntegrationTakeover"];
            };
        };
        responses: {
            /** @description The new secret, which cannot be retrieved again. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["IntegrationTakeover"];
                };
            };
        };
    };
    listAccountInvites: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of invites. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["AccountInvitePage"];
                };
            };
        };
    };
    createAccountInvite: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "max_uses": 10
                 *     }
                 */
                "application/json": components["schemas"]["NewAccountInvite"];
            };
        };
        responses: {
            /** @description The invite, with its code. The code cannot be retrieved again. */
            201: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["AccountInvite"];
                };
            };
        };
    };
    revokeAccountInvite: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The id of the invite. */
                account_invite_id: string;
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    listAllApiKeys: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of keys. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ManagedApiKeyPage"];
                };
            };
        };
    };
    createApiKey: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "name": "Monitoring",
                 *       "scopes": [
                 *         "chat.write"
                 *       ],
                 *       "user_id": "alerts"
                 *     }
                 */
                "application/json": components["schemas"]["NewApiKey"];
            };
        };
        responses: {
            /** @description The key. It cannot be retrieved again. */
            201: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["CreatedApiKey"];
                };
            };
        };
    };
    revokeAnyApiKey: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The device id. */
                device_id: components["schemas"]["DeviceId"];
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    getLdapStatus: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The settings, and the reports of the latest runs. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["LdapStatus"];
                };
            };
        };
    };
    startLdapSync: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "dry_run": true
                 *     }
                 */
                "application/json": components["schemas"]["NewLdapRun"];
            };
        };
        responses: {
            /** @description The run is queued. */
            202: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["LdapRunRequested"];
                };
            };
        };
    };
    testLdapConnection: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The result of each step. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["LdapTest"];
                };
            };
        };
    };
    listLegalHolds: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of holds, in no particular order. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["LegalHoldPage"];
                };
            };
        };
    };
    placeLegalHold: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "reason": "Case 2031-17"
                 *     }
                 */
                "application/json": components["schemas"]["NewLegalHold"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    releaseLegalHold: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    downloadPreservedFile: {
        parameters: {
            query?: never;
            header?: {
                /** @description One or more `ETag` values that the client has cached. If one matches, the response is 304. */
                "If-None-Match"?: string;
            };
            path: {
                /** @description The file id. */
                asset_id: string;
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The file. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
            /** @description The requested range of the file. */
            206: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    listPreservedMessages: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
            };
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of versions. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["PreservedMessagePage"];
                };
            };
        };
    };
    getClusterLimits: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The limits. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ClusterLimits"];
                };
            };
        };
    };
    setClusterLimits: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "edit_seconds": 3600
                 *     }
                 */
                "application/json": components["schemas"]["NewClusterLimits"];
            };
        };
        responses: {
            /** @description The new limits. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ClusterLimits"];
                };
            };
        };
    };
    listLinkRequests: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of requests. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["LinkRequestPage"];
                };
            };
        };
    };
    getReportContext: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The report id. */
                report_id: string;
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The current state of what was reported. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ReportContext"];
                };
            };
        };
    };
    downloadReportedFile: {
        parameters: {
            query?: never;
            header?: {
                /** @description One or more `ETag` values that the client has cached. If one matches, the response is 304. */
                "If-None-Match"?: string;
            };
            path: {
                /** @description The file id. */
                asset_id: string;
                /** @description The report id. */
                report_id: string;
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The file. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
            /** @description The requested range of the file. */
            206: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    resolveReport: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The report id. */
                report_id: string;
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    reopenReport: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The report id. */
                report_id: string;
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    getClusterRetention: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The maximum age of all messages. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ClusterRetention"];
                };
            };
        };
    };
    setClusterRetention: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "max_age_seconds": 31536000
                 *     }
                 */
                "application/json": components["schemas"]["NewRetention"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    previewClusterRetention: {
        parameters: {
            query: {
                /** @description The maximum age to preview. */
                max_age_seconds: number;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The effect of the maximum age. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["RetentionPreview"];
                };
            };
        };
    };
    getAnyThreadRetention: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The maximum ages that apply to the thread. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ThreadRetention"];
                };
            };
        };
    };
    setAnyThreadRetention: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "max_age_seconds": 31536000
                 *     }
                 */
                "application/json": components["schemas"]["NewRetention"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    previewAnyThreadRetention: {
        parameters: {
            query: {
                /** @description The maximum age to preview. */
                max_age_seconds: number;
            };
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The effect of the maximum age. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["RetentionPreview"];
                };
            };
        };
    };
    getSamlStatus: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The configured SAML providers. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["SamlStatus"];
                };
            };
        };
    };
    testSamlProvider: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The provider id, as listed by `GET /v1/auth/providers`. */
                provider: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The result of the test. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["SamlTest"];
                };
            };
        };
    };
    getScimStatus: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The endpoint, its keys, and what has been provisioned. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ScimStatus"];
                };
            };
        };
    };
    listSlackApps: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description All apps. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["SlackAppList"];
                };
            };
        };
    };
    createSlackApp: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "manifest": "display_information:\n  name: Deploy bot\nsettings:\n  socket_mode_enabled: true\n"
                 *     }
                 */
                "application/json": components["schemas"]["NewSlackApp"];
            };
        };
        responses: {
            /** @description The app and its credentials. */
            201: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["SavedSlackApp"];
                };
            };
        };
    };
    updateSlackApp: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The id of the Slack app. */
                app_id: string;
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "manifest": "display_information:\n  name: Deploy bot\nsettings:\n  socket_mode_enabled: true\n"
                 *     }
                 */
                "application/json": components["schemas"]["SlackAppChange"];
            };
        };
        responses: {
            /** @description The app. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["SavedSlackApp"];
                };
            };
        };
    };
    deleteSlackApp: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The id of the Slack app. */
                app_id: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    rotateSlackAppCredentials: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The id of the Slack app. */
                app_id: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The app and its credentials. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["SavedSlackApp"];
                };
            };
        };
    };
    verifySlackApp: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The id of the Slack app. */
                app_id: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The app, with a warning if the verification failed. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["SavedSlackApp"];
                };
            };
        };
    };
    getStorageUse: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The total, and the users who use the most. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["StorageUse"];
                };
            };
        };
    };
    createUserGroup: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "handle": "design",
                 *       "name": "Design"
                 *     }
                 */
                "application/json": components["schemas"]["NewUserGroup"];
            };
        };
        responses: {
            /** @description The new group. */
            201: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["UserGroup"];
                };
            };
        };
    };
    deleteUserGroup: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The id of the user group. */
                group_id: components["schemas"]["GroupId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    updateUserGroup: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The id of the user group. */
                group_id: components["schemas"]["GroupId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "description": "Product and brand design",
                 *       "role": "moderator"
                 *     }
                 */
                "application/json": components["schemas"]["UserGroupChange"];
            };
        };
        responses: {
            /** @description The group after the change. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["UserGroup"];
                };
            };
        };
    };
    attachUserGroupChannel: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The id of the user group. */
                group_id: components["schemas"]["GroupId"];
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The group after the change. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["UserGroup"];
                };
            };
        };
    };
    detachUserGroupChannel: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The id of the user group. */
                group_id: components["schemas"]["GroupId"];
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The group after the change. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["UserGroup"];
                };
            };
        };
    };
    changeUserGroupMembers: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The id of the user group. */
                group_id: components["schemas"]["GroupId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "add": [
                 *         "bob"
                 *       ]
                 *     }
                 */
                "application/json": components["schemas"]["UserGroupMembersChange"];
            };
        };
        responses: {
            /** @description The group after the change. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["UserGroup"];
                };
            };
        };
    };
    listUserHolds: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of holds, in no particular order. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["UserHoldPage"];
                };
            };
        };
    };
    placeUserHold: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "reason": "Case 2031-17"
                 *     }
                 */
                "application/json": components["schemas"]["NewUserHold"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    releaseUserHold: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    listUserHoldThreads: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
            };
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of threads, in no particular order. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["UserHoldThreadPage"];
                };
            };
        };
    };
    listAccounts: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description Return only deactivated accounts, or only the others. */
                deactivated?: boolean;
                /** @description Return only the accounts that `scim`, `ldap` or `saml` provisions. */
                directory?: string;
                /** @description If true, return only guests. */
                guest?: boolean;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
                /** @description The start of each word of a name, a part of an email address, or a user id. */
                q?: string;
                /** @description Return only accounts with this role. */
                role?: "user" | "moderator" | "admin";
                /** @description If true, return only suspended accounts. */
                suspended?: boolean;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of accounts. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ManagedAccountPage"];
                };
            };
        };
    };
    getAccount: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The account. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ManagedAccount"];
                };
            };
        };
    };
    deleteAccount: {
        parameters: {
            query?: {
                /** @description If true, also delete the user's messages. */
                erase_messages?: boolean;
            };
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    getAccountAccess: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The links and the recorded changes. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["AccountAccess"];
                };
            };
        };
    };
    keepAccessChange: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "change_id": 1
                 *     }
                 */
                "application/json": components["schemas"]["ChangeSelection"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    undoAccessChange: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "change_id": 1
                 *     }
                 */
                "application/json": components["schemas"]["ChangeSelection"];
            };
        };
        responses: {
            /** @description The effects. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["UndoReport"];
                };
            };
        };
    };
    deactivateAccount: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The deactivated account. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ManagedAccount"];
                };
            };
        };
    };
    reactivateAccount: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The account. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ManagedAccount"];
                };
            };
        };
    };
    detachAccount: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "provider": "scim"
                 *     }
                 */
                "application/json": components["schemas"]["AccountDetach"];
            };
        };
        responses: {
            /** @description The change. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["RepairReport"];
                };
            };
        };
    };
    makeGuest: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "expires_at": "2099-01-01T00:00:00Z"
                 *     }
                 */
                "application/json": components["schemas"]["GuestChange"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    promoteGuest: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    decideLinkRequest: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "is_same_person": true,
                 *       "request_id": "5f0c6d1e8a7b4c39a2d4e6f80b1c3d5e"
                 *     }
                 */
                "application/json": components["schemas"]["LinkRequestDecision"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    listAccountLinks: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The account's links to directories and identity providers. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["AccountLinks"];
                };
            };
        };
    };
    createPasswordReset: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The code. It replaces any earlier code. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["PasswordResetCode"];
                };
            };
        };
    };
    relinkAccount: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "dry_run": true,
                 *       "external_id": "00u7",
                 *       "provider": "scim"
                 *     }
                 */
                "application/json": components["schemas"]["AccountRelink"];
            };
        };
        responses: {
            /** @description The change. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["RepairReport"];
                };
            };
        };
    };
    renameAccount: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "username": "alex.guest"
                 *     }
                 */
                "application/json": components["schemas"]["AccountRename"];
            };
        };
        responses: {
            /** @description The change. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["RepairReport"];
                };
            };
        };
    };
    setAccountRole: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "role": "moderator"
                 *     }
                 */
                "application/json": components["schemas"]["AccountRoleChange"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    designateServiceAccount: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    undesignateServiceAccount: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    resetTwoFactor: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    setWorkspace: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "name": "Acme"
                 *     }
                 */
                "application/json": components["schemas"]["NewWorkspace"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    uploadAsset: {
        parameters: {
            query?: {
                /** @description The duration of an audio or video file, in milliseconds. */
                duration_ms?: number;
                /** @description Whether the file was encrypted by the client. */
                encrypted?: boolean;
                /** @description The file name. A name over 255 bytes is shortened, and keeps its extension. */
                file_name?: string;
                /** @description The height of an image or video, in pixels. */
                height?: number;
                /** @description The id of a previously uploaded thumbnail. */
                thumbnail_id?: string;
                /** @description The width of an image or video, in pixels. */
                width?: number;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/octet-stream": string;
                "multipart/form-data": {
                    /** Format: binary */
                    file: string;
                };
            };
        };
        responses: {
            /** @description The file was stored. */
            201: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Asset"];
                };
            };
        };
    };
    downloadAsset: {
        parameters: {
            query?: never;
            header?: {
                /** @description One or more `ETag` values that the client has cached. If one matches, the response is 304. */
                "If-None-Match"?: string;
            };
            path: {
                /** @description The file id. */
                asset_id: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The file. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
            /** @description The requested range of the file. */
            206: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    deleteAsset: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The file id. */
                asset_id: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    asyncapi: {
        parameters: {
            query?: never;
            header?: {
                /** @description One or more `ETag` values that the client has cached. If one matches, the response is 304. */
                "If-None-Match"?: string;
            };
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The realtime frames, in AsyncAPI 3.0 format. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["RealtimeDocument"];
                };
            };
        };
    };
    getEmail: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The current address and the pending one, if any. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["EmailAddress"];
                };
            };
        };
    };
    changeEmail: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "email": "ann@example.com",
                 *       "password": "correct horse battery"
                 *     }
                 */
                "application/json": components["schemas"]["EmailChange"];
            };
        };
        responses: {
            /** @description A code will be sent if the cluster is configured to send email. */
            202: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    verifyEmail: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "code": "7K3D-0QXA-9MZT"
                 *     }
                 */
                "application/json": components["schemas"]["CodeTyped"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    login: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "password": "correct horse battery",
                 *       "username": "ann"
                 *     }
                 */
                "application/json": components["schemas"]["Credentials"];
            };
        };
        responses: {
            /** @description The device is signed in. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["SignedIn"];
                };
            };
        };
    };
    logout: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    signInByProvider: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The provider id, as listed by `GET /v1/auth/providers`. */
                provider: string;
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "code": "4/0AY0e-g7",
                 *       "session": "mso_AAAAAQ",
                 *       "state": "af0ifjsldkj"
                 *     }
                 */
                "application/json": components["schemas"]["ProviderSignIn"];
            };
        };
        responses: {
            /** @description The device is signed in. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ProviderSignedIn"];
                };
            };
        };
    };
    receiveLogoutToken: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The provider id, as listed by `GET /v1/auth/providers`. */
                provider: string;
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/x-www-form-urlencoded": {
                    /** @description The provider's logout token. */
                    logout_token: string;
                };
            };
        };
        responses: {
            /** @description The sessions have ended, or there were none. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ProviderLogout"];
                };
            };
        };
    };
    startProviderSignIn: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The provider id, as listed by `GET /v1/auth/providers`. */
                provider: string;
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "redirect_uri": "https://chat.example/signed-in"
                 *     }
                 */
                "application/json": components["schemas"]["ProviderStart"];
            };
        };
        responses: {
            /** @description The sign-in was started. Complete it within ten minutes. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Started"];
                };
            };
        };
    };
    signInWithPasskey: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "challenge": "mtf_CAESIQ",
                 *       "passkey": {
                 *         "rawId": "AQID"
                 *       }
                 *     }
                 */
                "application/json": components["schemas"]["PasskeySignIn"];
            };
        };
        responses: {
            /** @description The device is signed in. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["SignedIn"];
                };
            };
        };
    };
    startPasskeySignIn: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The challenge. Answer it within ten minutes. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["TwoFactorChallenge"];
                };
            };
        };
    };
    changePassword: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "current_password": "correct horse battery",
                 *       "new_password": "staple battery horse"
                 *     }
                 */
                "application/json": components["schemas"]["PasswordChange"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    forgotPassword: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "email": "ann@example.com"
                 *     }
                 */
                "application/json": components["schemas"]["Forgotten"];
            };
        };
        responses: {
            /** @description If the account exists and has a verified email address, a code will be sent. */
            202: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    resetPassword: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "code": "7K3D-0QXA-9MZT",
                 *       "email": "ann@example.com",
                 *       "new_password": "correct horse battery"
                 *     }
                 */
                "application/json": components["schemas"]["Resetting"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    listProviders: {
        parameters: {
            query?: {
                /** @description Returns only the providers that may redirect to this URI. */
                redirect_uri?: string;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description All providers that users can sign in with. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Providers"];
                };
            };
        };
    };
    refreshToken: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "refresh_token": "mrt_CAESIQ"
                 *     }
                 */
                "application/json": components["schemas"]["Refreshing"];
            };
        };
        responses: {
            /** @description The new tokens. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["SignedIn"];
                };
            };
        };
    };
    register: {
        parameters: {
            query?: never;
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
            };
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "password": "correct horse battery",
                 *       "username": "ann"
                 *     }
                 */
                "application/json": components["schemas"]["Registration"];
            };
        };
        responses: {
            /** @description The account was created and the device is signed in. */
            201: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["SignedIn"];
                };
            };
        };
    };
    receiveSamlResponse: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The provider id, as listed by `GET /v1/auth/providers`. */
                provider: string;
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/x-www-form-urlencoded": {
                    /** @description The `RelayState` of the exchange, unchanged. */
                    RelayState?: string;
                    /** @description The identity provider's response, in base64. */
                    SAMLResponse: string;
                };
            };
        };
        responses: never;
    };
    receiveSamlLogoutRedirect: {
        parameters: {
            query?: {
                /** @description Returned unchanged with the response. */
                RelayState?: string;
                /** @description The `LogoutRequest`, compressed and in base64. */
                SAMLRequest?: string;
                /** @description The algorithm of the signature. */
                SigAlg?: string;
                /** @description The signature of the other parameters, in base64. */
                Signature?: string;
            };
            header?: never;
            path: {
                /** @description The provider id, as listed by `GET /v1/auth/providers`. */
                provider: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: never;
    };
    receiveSamlLogout: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The provider id, as listed by `GET /v1/auth/providers`. */
                provider: string;
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/x-www-form-urlencoded": {
                    /** @description The `RelayState` of the exchange, unchanged. */
                    RelayState?: string;
                    /** @description The signed `LogoutRequest`, in base64. */
                    SAMLRequest: string;
                };
            };
        };
        responses: never;
    };
    getSamlMetadata: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The provider id, as listed by `GET /v1/auth/providers`. */
                provider: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The metadata for the identity provider, as XML. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    completeSignIn: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "challenge": "mtf_CAESIQ",
                 *       "code": "287082"
                 *     }
                 */
                "application/json": components["schemas"]["SecondFactor"];
            };
        };
        responses: {
            /** @description The device is signed in. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["TwoFactorSignedIn"];
                };
            };
        };
    };
    eraseTenant: {
        parameters: {
            query?: never;
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
            };
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "tenant": "clinic"
                 *     }
                 */
                "application/json": components["schemas"]["NewTenantErasure"];
            };
        };
        responses: {
            /** @description The erasure task. Poll it until it is ready. */
            202: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Task"];
                };
            };
        };
    };
    exportTenant: {
        parameters: {
            query?: {
                /** @description The URL to notify when the task ends. */
                callback_url?: string;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The export task. Poll it until it is ready. */
            202: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Task"];
                };
            };
        };
    };
    getTenantLimits: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The limits. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["TenantLimits"];
                };
            };
        };
    };
    updateTenantLimits: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "storage_bytes": 1000000000
                 *     }
                 */
                "application/json": components["schemas"]["TenantLimitsChange"];
            };
        };
        responses: {
            /** @description The limits. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["TenantLimits"];
                };
            };
        };
    };
    listTenants: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of tenants. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["TenantPage"];
                };
            };
        };
    };
    listBackendThreads: {
        parameters: {
            query?: {
                /** @description Lists only threads whose `updated_at` is before this time. */
                active_before?: components["schemas"]["Time"];
                /** @description Lists only threads whose `updated_at` is this time or later. */
                active_since?: components["schemas"]["Time"];
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description Lists only threads in which this user is a participant. */
                member?: components["schemas"]["UserId"];
                /** @description Lists only threads whose metadata has this key with the value `metadata_value`. */
                metadata_key?: string;
                /** @description Required with `metadata_key`. Matches an equal string, and a number or boolean that is written this way. */
                metadata_value?: string;
                /** @description `activity` lists the most recently active threads first. A thread that becomes active meanwhile can be missing from later pages, and the request fails with 409 if a shard has more than 10,000 threads to sort. By default, the order is arbitrary but stable. */
                order?: "activity";
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
                /** @description Lists only threads of this type. */
                type?: "1_TO_1" | "GROUP" | "CHANNEL";
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of threads. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["BackendThreadPage"];
                };
            };
        };
    };
    getBackendThread: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The application's own id of the thread. */
                external_id: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The thread. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["BackendThread"];
                };
            };
        };
    };
    createBackendThread: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The application's own id of the thread. */
                external_id: string;
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "participants": [
                 *         "bob",
                 *         "carol"
                 *       ],
                 *       "title": "Visit 42",
                 *       "type": "GROUP"
                 *     }
                 */
                "application/json": components["schemas"]["NewBackendThread"];
            };
        };
        responses: {
            /** @description The thread that already has this id. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["BackendThread"];
                };
            };
            /** @description The new thread. */
            201: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["BackendThread"];
                };
            };
        };
    };
    restoreBackendThread: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The application's own id of the thread. */
                external_id: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    getTenantUsage: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The usage. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["TenantUsage"];
                };
            };
        };
    };
    getBackendUser: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id. */
                user_id: components["schemas"]["UserId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The user. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["BackendUser"];
                };
            };
        };
    };
    deleteBackendUser: {
        parameters: {
            query?: {
                /** @description `erase` deletes the user's messages. By default they are kept, without the user's name. */
                messages?: "keep" | "erase";
            };
            header?: never;
            path: {
                /** @description The user id. */
                user_id: components["schemas"]["UserId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    upsertBackendUser: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id. */
                user_id: components["schemas"]["UserId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "display_name": "Sam Lee",
                 *       "locked_fields": [
                 *         "display_name"
                 *       ],
                 *       "role": "participant"
                 *     }
                 */
                "application/json": components["schemas"]["BackendUserChange"];
            };
        };
        responses: {
            /** @description The user. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["BackendUser"];
                };
            };
        };
    };
    banBackendUser: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id. */
                user_id: components["schemas"]["UserId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    unbanBackendUser: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id. */
                user_id: components["schemas"]["UserId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    getCapabilities: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The cluster's capabilities. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Capabilities"];
                };
            };
        };
    };
    listChannels: {
        parameters: {
            query?: {
                /** @description Whether to include archived channels. The default is false. */
                archived?: boolean;
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
                /** @description Words that must each occur in the title or the description, ignoring case. Up to 256 bytes. */
                q?: string;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of channels. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ChannelPage"];
                };
            };
        };
    };
    getChannel: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The channel. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Channel"];
                };
            };
        };
    };
    updateChannel: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "archived": true
                 *     }
                 */
                "application/json": components["schemas"]["ChannelChange"];
            };
        };
        responses: {
            /** @description The updated channel. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Channel"];
                };
            };
        };
    };
    joinChannel: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The channel's thread. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Thread"];
                };
            };
        };
    };
    previewChannel: {
        parameters: {
            query?: {
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
            };
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The newest messages, newest first. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ChannelPreview"];
                };
            };
        };
    };
    listDeletedThreads: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of deleted threads. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["DeletedThreadPage"];
                };
            };
        };
    };
    listCustomEmoji: {
        parameters: {
            query?: never;
            header?: {
                /** @description One or more `ETag` values that the client has cached. If one matches, the response is 304. */
                "If-None-Match"?: string;
            };
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description All custom emoji, sorted by name. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["CustomEmojiList"];
                };
            };
        };
    };
    downloadCustomEmoji: {
        parameters: {
            query?: {
                /** @description The version in the emoji's `url`. With it, the response can be cached. */
                v?: string;
            };
            header?: never;
            path: {
                /** @description The name of the custom emoji, without colons. */
                emoji_name: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A PNG, GIF, WebP or JPEG image. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    listEvents: {
        parameters: {
            query?: {
                /** @description The same as `Last-Event-ID`. The header takes precedence. */
                last_event_id?: string;
                /** @description How long a long poll waits for an event, in seconds. */
                wait?: number;
            };
            header?: {
                /** @description The last event id that the device has processed. It acknowledges all events up to that id. */
                "Last-Event-ID"?: string;
            };
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The next events, or a stream of events. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["EventPage"];
                    "text/event-stream": string;
                };
            };
        };
    };
    acknowledgeEvents: {
        parameters: {
            query?: never;
            header: {
                /** @description The last event id that the device has processed. It acknowledges all events up to that id. */
                "Last-Event-ID": string;
            };
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    beginExport: {
        parameters: {
            query?: {
                /** @description The URL to notify when the task ends. */
                callback_url?: string;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The export task. Poll it until it is ready. */
            202: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Task"];
                };
            };
        };
    };
    downloadExport: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The task id. */
                task_id: components["schemas"]["TaskId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The export. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    queryGraphql: {
        parameters: {
            query?: {
                /** @description A JSON object. Ignored. */
                extensions?: string;
                /** @description The operation to run, if the document has several. */
                operationName?: string;
                /** @description The GraphQL document. Required, except for a WebSocket upgrade. */
                query?: string;
                /** @description The values of the operation's variables, as a JSON object. */
                variables?: string;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The result. Errors are listed in `errors`, each with its code in `extensions.code`. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["GraphqlResponse"];
                };
            };
        };
    };
    executeGraphql: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "query": "{ me { id username } }"
                 *     }
                 */
                "application/json": components["schemas"]["GraphqlRequest"];
            };
        };
        responses: {
            /** @description The result. Errors are listed in `errors`, each with its code in `extensions.code`. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["GraphqlResponse"];
                };
            };
        };
    };
    beginImport: {
        parameters: {
            query?: never;
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
            };
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "asset_id": "asset-01ARZ3NDEKTSV4RRFFQ69G5FAV"
                 *     }
                 */
                "application/json": components["schemas"]["NewImport"];
            };
        };
        responses: {
            /** @description The import task. Poll it until it has ended. */
            202: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Task"];
                };
            };
        };
    };
    confirmImport: {
        parameters: {
            query?: never;
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
            };
            path: {
                /** @description The task id. */
                task_id: components["schemas"]["TaskId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "reject": [
                 *         "U024BE7LH"
                 *       ]
                 *     }
                 */
                "application/json": components["schemas"]["ImportDecision"];
            };
        };
        responses: {
            /** @description The new import task. Poll it until it has ended. */
            202: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Task"];
                };
            };
        };
    };
    listInbox: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description Return only items of this kind. */
                kind?: components["schemas"]["InboxKind"];
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
                /** @description If true, return only unread items. */
                unread?: boolean;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of items. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["InboxPage"];
                };
            };
        };
    };
    markInboxSeen: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    postToIncomingWebhook: {
        parameters: {
            query?: never;
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
                /** @description The secret of the webhook, unless it is sent as a bearer token. */
                "Messenger-Secret"?: string;
            };
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "text": "Deploy 42 finished"
                 *     }
                 */
                "application/json": components["schemas"]["SlackMessage"];
            };
        };
        responses: {
            /** @description The message is stored. The body is `ok`, as plain text. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    postToIncomingWebhookUrl: {
        parameters: {
            query?: never;
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
            };
            path: {
                /** @description The secret of the incoming webhook. */
                secret: string;
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "text": "Deploy 42 finished"
                 *     }
                 */
                "application/json": components["schemas"]["SlackMessage"];
            };
        };
        responses: {
            /** @description The message is stored. The body is `ok`, as plain text. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    createInteraction: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "inputs": {
                 *         "title": [
                 *           "Disk full"
                 *         ]
                 *       },
                 *       "state": "c3RhdGU",
                 *       "type": "submit"
                 *     }
                 */
                "application/json": components["schemas"]["NewInteraction"];
            };
        };
        responses: {
            /** @description The result to show. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["InteractionResult"];
                };
            };
        };
    };
    updateForm: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "form": {
                 *         "blocks": [
                 *           {
                 *             "type": "divider"
                 *           }
                 *         ],
                 *         "title": "Ticket"
                 *       },
                 *       "form_id": "Zm9ybQ"
                 *     }
                 */
                "application/json": components["schemas"]["FormUpdate"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["InteractionReceipt"];
                };
            };
        };
    };
    respondToInteraction: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "action": "update_message",
                 *       "content": "Approved",
                 *       "token": "dG9rZW4"
                 *     }
                 */
                "application/json": components["schemas"]["InteractionResponse"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["InteractionReceipt"];
                };
            };
        };
    };
    acceptThreadInvite: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "code": "ti_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
                 *     }
                 */
                "application/json": components["schemas"]["ThreadInviteCode"];
            };
        };
        responses: {
            /** @description You have joined, or you are waiting for approval. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["AcceptedThreadInvite"];
                };
            };
        };
    };
    previewThreadInvite: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "code": "ti_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
                 *     }
                 */
                "application/json": components["schemas"]["ThreadInviteCode"];
            };
        };
        responses: {
            /** @description The thread that the invite leads to. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ThreadInvitePreview"];
                };
            };
        };
    };
    createUpload: {
        parameters: {
            query?: never;
            header: {
                /** @description 1.0.0 */
                "Tus-Resumable"?: string;
                /** @description The size of the file in bytes. */
                "Upload-Length": number;
                /** @description Comma-separated pairs of a name and a base64-encoded value: `filename`, `filetype`, and the parameters of `POST /v1/assets`. */
                "Upload-Metadata"?: string;
            };
            path?: never;
            cookie?: never;
        };
        requestBody?: {
            content: {
                "application/offset+octet-stream": string;
            };
        };
        responses: {
            /** @description The upload was created, and any bytes in the request body were stored. */
            201: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    getUpload: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The file id. */
                asset_id: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The upload exists. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    endUpload: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The file id. */
                asset_id: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    continueUpload: {
        parameters: {
            query?: never;
            header: {
                /** @description 1.0.0 */
                "Tus-Resumable"?: string;
                /** @description `sha1` or `sha256`, a space, and the base64-encoded hash of this request's body. */
                "Upload-Checksum"?: string;
                /** @description The number of bytes already uploaded. */
                "Upload-Offset": number;
            };
            path: {
                /** @description The file id. */
                asset_id: string;
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                "application/offset+octet-stream": string;
            };
        };
        responses: {
            /** @description The bytes were stored. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    getMessage: {
        parameters: {
            query?: {
                /** @description Return the envelopes of your backup device instead of the calling device's. A cursor does not include this parameter. API keys and apps cannot use it. */
                device_id?: "~backup-device";
            };
            header?: {
                /** @description One or more `ETag` values that the client has cached. If one matches, the response is 304. */
                "If-None-Match"?: string;
            };
            path: {
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The message. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Message"];
                };
            };
        };
    };
    deleteMessage: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    editMessage: {
        parameters: {
            query?: {
                /** @description Accept the envelopes even if they do not match the participants' current devices. Envelopes for unknown devices are dropped, and devices without an envelope receive no ciphertext. */
                allow_mismatch?: boolean;
            };
            header?: {
                /** @description The `ETag` of the resource as you read it. If a field that this operation can change has changed since, the request fails with 412 and has no effect. */
                "If-Match"?: string;
            };
            path: {
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "ciphertext": "aGVsbG8="
                 *     }
                 */
                "application/json": components["schemas"]["MessageChange"];
            };
        };
        responses: {
            /** @description The updated message. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Message"];
                };
            };
        };
    };
    listEdits: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The versions. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["EditHistory"];
                };
            };
        };
    };
    removeLinkPreview: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
                /** @description The id of the link preview. */
                preview_id: number;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    closePoll: {
        parameters: {
            query?: never;
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
            };
            path: {
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The closed poll. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Poll"];
                };
            };
        };
    };
    voteInPoll: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "options": [
                 *         0
                 *       ]
                 *     }
                 */
                "application/json": components["schemas"]["NewVote"];
            };
        };
        responses: {
            /** @description The poll, including your vote. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Poll"];
                };
            };
        };
    };
    listPollVotes: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
            };
            header?: never;
            path: {
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of votes. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["PollVotePage"];
                };
            };
        };
    };
    addReaction: {
        parameters: {
            query?: never;
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
            };
            path: {
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "emoji": "👍"
                 *     }
                 */
                "application/json": components["schemas"]["NewReaction"];
            };
        };
        responses: {
            /** @description The message, including the new reaction. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Message"];
                };
            };
        };
    };
    removeReaction: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The emoji, percent-encoded. */
                emoji: components["schemas"]["Emoji"];
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    listRecipients: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description All recipients. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Recipients"];
                };
            };
        };
    };
    getReplyThread: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The reply thread. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ReplyThread"];
                };
            };
        };
    };
    updateReplyThread: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "following": true,
                 *       "read_up_to_msg_id": "01KT0ABCDEFGHJKMNPQRSTVWXY"
                 *     }
                 */
                "application/json": components["schemas"]["ReplyThreadChange"];
            };
        };
        responses: {
            /** @description The reply thread, without `root`. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ReplyThread"];
                };
            };
        };
    };
    moderateMessage: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    listReports: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
                /** @description Return only open or only resolved reports. A page can then be empty without being the last. */
                status?: "open" | "resolved";
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of reports, oldest first. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["KeptReports"];
                };
            };
        };
    };
    suspendUser: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    unsuspendUser: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    moderateIncomingWebhook: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The id of the incoming webhook. */
                incoming_webhook_id: components["schemas"]["DeviceId"];
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    registerForNotifications: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "app_version": "1.2.3",
                 *       "device_token": "fCm-tOkEn",
                 *       "platform": "android"
                 *     }
                 */
                "application/json": components["schemas"]["NotificationDevice"];
            };
        };
        responses: {
            /** @description The device is registered. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["RegisteredForNotifications"];
                };
            };
        };
    };
    endNotifications: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The device id. */
                device_id: components["schemas"]["DeviceId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    getMailPreferences: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The preferences. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["MailPreferences"];
                };
            };
        };
    };
    updateMailPreferences: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "digest": true,
                 *       "language": "pt-BR"
                 *     }
                 */
                "application/json": components["schemas"]["MailPreferencesChange"];
            };
        };
        responses: {
            /** @description The updated preferences. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["MailPreferences"];
                };
            };
        };
    };
    getNotificationPreferences: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The preferences. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["NotificationPreferences"];
                };
            };
        };
    };
    setNotificationPreferences: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "all": true,
                 *       "direct": true,
                 *       "groups": false,
                 *       "quiet_hours": {
                 *         "from": "22:00",
                 *         "time_zone": "Europe/Berlin",
                 *         "to": "07:00"
                 *       }
                 *     }
                 */
                "application/json": components["schemas"]["NewNotificationPreferences"];
            };
        };
        responses: {
            /** @description The updated preferences. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["NotificationPreferences"];
                };
            };
        };
    };
    updateNotificationPreferences: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "keywords": [
                 *         "on call"
                 *       ],
                 *       "levels": {
                 *         "channel": "all"
                 *       },
                 *       "paused_until": "2030-01-01T00:00:00Z"
                 *     }
                 */
                "application/json": components["schemas"]["NotificationPreferencesChange"];
            };
        };
        responses: {
            /** @description The updated preferences. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["NotificationPreferences"];
                };
            };
        };
    };
    sendTestNotification: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The outcome, which may be a failure. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["NotificationTest"];
                };
            };
        };
    };
    showUnsubscribePage: {
        parameters: {
            query: {
                /** @description The token from the digest's link. */
                token: string;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The page, as HTML. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    unsubscribeFromDigests: {
        parameters: {
            query: {
                /** @description The token from the digest's link. */
                token: string;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Digests are off. The body is an HTML page. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    getNotificationWebKey: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The key. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["NotificationWebKey"];
                };
            };
        };
    };
    openapi: {
        parameters: {
            query?: never;
            header?: {
                /** @description One or more `ETag` values that the client has cached. If one matches, the response is 304. */
                "If-None-Match"?: string;
            };
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description This document, in OpenAPI 3.1 format. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Document"];
                };
            };
        };
    };
    claimKeys: {
        parameters: {
            query?: never;
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
            };
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "users": [
                 *         {
                 *           "user_id": "bob"
                 *         },
                 *         {
                 *           "device_ids": [
                 *             "phone"
                 *           ],
                 *           "user_id": "cid"
                 *         }
                 *       ]
                 *     }
                 */
                "application/json": components["schemas"]["KeyClaims"];
            };
        };
        responses: {
            /** @description One result for each user, in the order of the request. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ClaimedKeys"];
                };
            };
        };
    };
    connect: {
        parameters: {
            query?: {
                /** @description With `watched`, the `typing`, `presence`, `user` and `device` frames are guaranteed only for the threads in your last `watch` frame. Connecting then skips the threads that have not changed. All other frames are unaffected. The default is `all`. */
                activity?: "all" | "watched";
                /** @description The device id. Must match the token. */
                device_id?: components["schemas"]["DeviceId"];
                /** @description The frame encoding. */
                encoding?: "text";
                /** @description The `history` of your last `hello` or `reload` frame, optionally followed by a dot and the greatest message id that you have seen. If the server has another history, a `reload` frame follows `hello`. */
                history?: string;
                /** @description The id of a message that the device has stored. In each thread, the replay starts at this message's position or at the device's last acknowledgement, whichever is earlier. A device that lost data can use it to rewind; it never skips events. If omitted, the replay starts at the last acknowledgement. */
                last_seen_id?: components["schemas"]["MessageId"];
                /** @description Requests `revisions` in the `caught_up` frame. Pass the `resume_id` of the last such frame, or `new` if you have none. */
                resume_id?: string;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: never;
    };
    listFollowedReplyThreads: {
        parameters: {
            query?: {
                /** @description The `last_reply_id` of the last item of the previous page. */
                before?: components["schemas"]["MessageId"];
                /** @description The maximum number of reply threads in a page. */
                page_size?: number;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of reply threads. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ReplyThreadPage"];
                };
            };
        };
    };
    report: {
        parameters: {
            query?: never;
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
            };
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "message_id": "01KT0ABCDEFGHJKMNPQRSTVWXY",
                 *       "note": "Sells watches.",
                 *       "reason": "spam"
                 *     }
                 */
                "application/json": components["schemas"]["NewReport"];
            };
        };
        responses: {
            /** @description The report was stored. */
            202: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Report"];
                };
            };
        };
    };
    searchMessages: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description Return only messages that this user or incoming webhook wrote. */
                from?: components["schemas"]["UserId"];
                /** @description Return only messages with an attachment, or with an HTTP or HTTPS link. */
                has?: "attachment" | "link";
                /** @description Whether to omit public channels that you have not joined. The default is false. */
                joined_only?: boolean;
                /** @description The maximum number of results in a page. A page may have fewer without being the last. */
                limit?: number;
                /** @description Words that must all occur, up to 512 bytes and 64 words. Use `"double quotes"` for a phrase and a trailing `*` for a prefix. It can be empty or omitted if `thread_id`, `from`, `since`, `until` or `has` is set. */
                q?: string;
                /** @description Return only messages after this message id or RFC 3339 timestamp. */
                since?: string;
                /** @description Search only this thread. */
                thread_id?: components["schemas"]["ThreadId"];
                /** @description Return only messages before this message id or RFC 3339 timestamp. */
                until?: string;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of results. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["MessageSearchPage"];
                };
            };
        };
    };
    listInstalledApps: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The apps, oldest first. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["InstalledApps"];
                };
            };
        };
    };
    getTask: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The task id. */
                task_id: components["schemas"]["TaskId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The task. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Task"];
                };
            };
        };
    };
    cancelTask: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The task id. */
                task_id: components["schemas"]["TaskId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The cancelled task. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Task"];
                };
            };
        };
    };
    downloadTaskOutput: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The task id. */
                task_id: components["schemas"]["TaskId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The output. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    listThreads: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description Up to 100 thread ids, separated by commas. Returns these threads in the order requested, including hidden threads and message requests, and omits those that you cannot view. The other parameters then have no effect. */
                ids?: string;
                /** @description Lists only threads whose metadata has this key with the value `metadata_value`. */
                metadata_key?: string;
                /** @description Required with `metadata_key`. Matches an equal string, and a number or boolean that is written this way. */
                metadata_value?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
                /** @description `requested` lists message requests: threads that users you do not know added you to and that you have not accepted. They appear only in this list. */
                state?: "accepted" | "requested";
                /** @description Lists only threads of this type. */
                type?: "1_TO_1" | "GROUP" | "CHANNEL";
            };
            header?: {
                /** @description One or more `ETag` values that the client has cached. If one matches, the response is 304. */
                "If-None-Match"?: string;
            };
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of threads. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ThreadPage"];
                };
            };
        };
    };
    createThread: {
        parameters: {
            query?: never;
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
            };
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "participants": [
                 *         "bob",
                 *         "carol"
                 *       ],
                 *       "title": "Lunch",
                 *       "type": "GROUP"
                 *     }
                 */
                "application/json": components["schemas"]["NewThread"];
            };
        };
        responses: {
            /** @description The one-to-one thread already exists. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Thread"];
                };
            };
            /** @description The thread was created. */
            201: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Thread"];
                };
            };
        };
    };
    getThread: {
        parameters: {
            query?: never;
            header?: {
                /** @description One or more `ETag` values that the client has cached. If one matches, the response is 304. */
                "If-None-Match"?: string;
            };
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The thread. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Thread"];
                };
            };
        };
    };
    deleteThread: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    updateThread: {
        parameters: {
            query?: never;
            header?: {
                /** @description The `ETag` of the resource as you read it. If a field that this operation can change has changed since, the request fails with 412 and has no effect. */
                "If-Match"?: string;
            };
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "description": null,
                 *       "title": "Dinner"
                 *     }
                 */
                "application/json": components["schemas"]["ThreadChange"];
            };
        };
        responses: {
            /** @description The updated thread. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Thread"];
                };
            };
        };
    };
    reportAppEvent: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "type": "home_opened"
                 *     }
                 */
                "application/json": components["schemas"]["NewAppEvent"];
            };
        };
        responses: {
            /** @description The result. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["AppEventResult"];
                };
            };
        };
    };
    getAppHome: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The view. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["AppHome"];
                };
            };
        };
    };
    listBans: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
            };
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of bans, in order of user id. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["BanPage"];
                };
            };
        };
    };
    banUser: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
                /** @description The user id. `me` is not accepted. */
                user_id: components["schemas"]["UserId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    unbanUser: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
                /** @description The user id. `me` is not accepted. */
                user_id: components["schemas"]["UserId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    listThreadCommands: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The commands. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ThreadCommands"];
                };
            };
        };
    };
    runCommand: {
        parameters: {
            query?: never;
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
            };
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "content": "/deploy web"
                 *     }
                 */
                "application/json": components["schemas"]["NewInvocation"];
            };
        };
        responses: {
            /** @description The bot acknowledged the command. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    listMessagesDeletedForMe: {
        parameters: {
            query?: {
                /** @description Skip this many deletions. Use the `count` of the previous response. */
                after?: number;
            };
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of message ids. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["DeletedForMePage"];
                };
            };
        };
    };
    deleteMessagesForMe: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "message_ids": [
                 *         "01KT0ABCDEFGHJKMNPQRSTVWXY"
                 *       ]
                 *     }
                 */
                "application/json": components["schemas"]["DeletionsForMe"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    listThreadDevices: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The device list. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ThreadDevices"];
                };
            };
        };
    };
    exportThread: {
        parameters: {
            query?: never;
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
            };
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "format": "html"
                 *     }
                 */
                "application/json": components["schemas"]["NewThreadExport"];
            };
        };
        responses: {
            /** @description The export task. Poll it until it is ready. */
            202: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Task"];
                };
            };
        };
    };
    listIncomingWebhooks: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The incoming webhooks, oldest first, without their secrets. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["IncomingWebhooks"];
                };
            };
        };
    };
    createIncomingWebhook: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "name": "Alerts"
                 *     }
                 */
                "application/json": components["schemas"]["NewIncomingWebhook"];
            };
        };
        responses: {
            /** @description The incoming webhook. Its secret is not shown again. */
            201: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["CreatedIncomingWebhook"];
                };
            };
        };
    };
    revokeIncomingWebhook: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The id of the incoming webhook. */
                incoming_webhook_id: components["schemas"]["DeviceId"];
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    listThreadInvites: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The invites, oldest first, without their codes. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ThreadInviteList"];
                };
            };
        };
    };
    createThreadInvite: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "expires_in_seconds": 604800
                 *     }
                 */
                "application/json": components["schemas"]["NewThreadInvite"];
            };
        };
        responses: {
            /** @description The invite. Its code is not shown again. */
            201: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["CreatedThreadInvite"];
                };
            };
        };
    };
    revokeThreadInvite: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
                /** @description The invite id. */
                thread_invite_id: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    listJoinRequests: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The pending requests, oldest first. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["JoinRequestList"];
                };
            };
        };
    };
    deleteJoinRequest: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
                /** @description The user id. `me` is not accepted. */
                user_id: components["schemas"]["UserId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    approveJoinRequest: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
                /** @description The user id. `me` is not accepted. */
                user_id: components["schemas"]["UserId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    getThreadLimits: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The limits that apply, and those that the thread sets. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ThreadLimits"];
                };
            };
        };
    };
    updateThreadLimits: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "edit_seconds": 3600,
                 *       "max_pins": 10
                 *     }
                 */
                "application/json": components["schemas"]["ThreadLimitsChange"];
            };
        };
        responses: {
            /** @description The updated limits. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ThreadLimits"];
                };
            };
        };
    };
    updateThreadSettings: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "archived": true,
                 *       "muted_until": "2030-01-01T00:00:00Z"
                 *     }
                 */
                "application/json": components["schemas"]["SettingsChange"];
            };
        };
        responses: {
            /** @description The updated settings. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["OwnThreadSettings"];
                };
            };
        };
    };
    getMembershipLog: {
        parameters: {
            query?: {
                /** @description The position of the first entry to return. By default, 0. */
                start?: number;
            };
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Up to 100 consecutive entries. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["MembershipLog"];
                };
            };
        };
    };
    appendToMembershipLog: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "entry": "c2lnbmVk",
                 *       "position": 1
                 *     }
                 */
                "application/json": components["schemas"]["NewMembershipEntry"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    listMessages: {
        parameters: {
            query?: {
                /** @description Return messages before this message, newest first. */
                before?: components["schemas"]["MessageId"];
                /** @description Return messages sent or changed after this sequence number, oldest change first. To continue later, save the thread's `last_seq` before you request the first page. */
                changed_since?: number;
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description Return the envelopes of your backup device instead of the calling device's. A cursor does not include this parameter. API keys and apps cannot use it. */
                device_id?: "~backup-device";
                /** @description If true, return only messages that have attachments. */
                media?: boolean;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
                /** @description `exclude` leaves out messages that have a `root_id`, unless they have `broadcast`. The default is `include`. */
                replies?: "include" | "exclude";
                /** @description Return only the replies under this message. */
                root_id?: components["schemas"]["MessageId"];
                /** @description Return messages after this message id or RFC 3339 timestamp, oldest first. */
                since?: string;
                /** @description Return messages before this message id or RFC 3339 timestamp. */
                until?: string;
            };
            header?: {
                /** @description One or more `ETag` values that the client has cached. If one matches, the response is 304. */
                "If-None-Match"?: string;
            };
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of messages. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["MessagePage"];
                };
            };
        };
    };
    sendMessage: {
        parameters: {
            query?: {
                /** @description Accept the envelopes even if they do not match the participants' current devices. Envelopes for unknown devices are dropped, and devices without an envelope receive no ciphertext. */
                allow_mismatch?: boolean;
            };
            header: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key": string;
                /** @description Your history token, optionally followed by a dot and the greatest message id that you have seen, or `new`. If the server has another history, the request has no effect and returns 409 `history_changed`. The response has the current token in the same header. */
                "Messenger-History"?: string;
            };
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "ciphertext": "aGVsbG8=",
                 *       "client_seq": 1,
                 *       "ttl_seconds": 3600
                 *     }
                 */
                "application/json": components["schemas"]["NewMessage"];
            };
        };
        responses: {
            /** @description The message is stored on disk on a majority of replicas. */
            202: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Message"];
                };
            };
        };
    };
    createCommandToken: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The token. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["CommandToken"];
                };
            };
        };
    };
    clickCard: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "block_id": "review",
                 *       "element_id": "approve"
                 *     }
                 */
                "application/json": components["schemas"]["NewClick"];
            };
        };
        responses: {
            /** @description The bot acknowledged the click. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["InteractionResult"];
                };
            };
        };
    };
    getStream: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The text so far. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["StreamText"];
                };
            };
        };
    };
    appendToStream: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "offset": 0,
                 *       "text": "Hello"
                 *     }
                 */
                "application/json": components["schemas"]["NewChunk"];
            };
        };
        responses: {
            /** @description The state of the stream. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["AppendResult"];
                };
            };
        };
    };
    finishStream: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "content": "Hello, world."
                 *     }
                 */
                "application/json": components["schemas"]["StreamEnding"];
            };
        };
        responses: {
            /** @description The message. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Message"];
                };
            };
        };
    };
    stopStream: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The message. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Message"];
                };
            };
        };
    };
    sendMessages: {
        parameters: {
            query?: {
                /** @description Accept the envelopes even if they do not match the participants' current devices. Envelopes for unknown devices are dropped, and devices without an envelope receive no ciphertext. */
                allow_mismatch?: boolean;
            };
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "atomic": false,
                 *       "items": [
                 *         {
                 *           "ciphertext": "aGVsbG8=",
                 *           "client_seq": 1,
                 *           "idempotency_key": "order-1"
                 *         }
                 *       ]
                 *     }
                 */
                "application/json": components["schemas"]["MessageBatch"];
            };
        };
        responses: {
            /** @description The result of each item. Check each `status`. */
            207: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["MessageResults"];
                };
            };
        };
    };
    listParticipants: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
                /** @description Return only participants with this role. */
                role?: "admin" | "member";
                /** @description Return only these users, if they are participants. Up to 100 ids, separated by commas. */
                user_ids?: string;
            };
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of participants. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ParticipantPage"];
                };
            };
        };
    };
    addParticipants: {
        parameters: {
            query?: never;
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
            };
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "user_ids": [
                 *         "dave"
                 *       ]
                 *     }
                 */
                "application/json": components["schemas"]["NewParticipants"];
            };
        };
        responses: {
            /** @description The thread, including the new participants. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Thread"];
                };
            };
        };
    };
    removeParticipant: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
                /** @description The user id of the participant. To leave, use your own user id; `me` is not accepted. */
                user_id: components["schemas"]["UserId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    updateParticipant: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
                /** @description The user id of the participant. To leave, use your own user id; `me` is not accepted. */
                user_id: components["schemas"]["UserId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "role": "admin"
                 *     }
                 */
                "application/json": components["schemas"]["ParticipantChange"];
            };
        };
        responses: {
            /** @description The updated thread. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Thread"];
                };
            };
        };
    };
    listPins: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description All pins that are visible to you. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Pins"];
                };
            };
        };
    };
    addPin: {
        parameters: {
            query?: never;
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
            };
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "message_id": "01KT0ABCDEFGHJKMNPQRSTVWXY"
                 *     }
                 */
                "application/json": components["schemas"]["NewPin"];
            };
        };
        responses: {
            /** @description All pins that are visible to you, including the new one. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Pins"];
                };
            };
        };
    };
    removePin: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    sendPrivateMessage: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "content": "Only you can see this.",
                 *       "user_id": "bob"
                 *     }
                 */
                "application/json": components["schemas"]["NewPrivateMessage"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["InteractionReceipt"];
                };
            };
        };
    };
    markRead: {
        parameters: {
            query?: never;
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
            };
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "up_to_msg_id": "01KT0ABCDEFGHJKMNPQRSTVWXY"
                 *     }
                 */
                "application/json": components["schemas"]["ReadMark"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    listReplyThreads: {
        parameters: {
            query?: {
                /** @description The `root_id` of the last item of the previous page. */
                before?: components["schemas"]["MessageId"];
                /** @description The maximum number of reply threads in a page. */
                page_size?: number;
            };
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of reply threads. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ReplyThreadPage"];
                };
            };
        };
    };
    restoreThread: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    getThreadRetention: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The maximum ages that apply to the thread. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ThreadRetention"];
                };
            };
        };
    };
    setThreadRetention: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "max_age_seconds": 31536000
                 *     }
                 */
                "application/json": components["schemas"]["NewRetention"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    previewThreadRetention: {
        parameters: {
            query: {
                /** @description The maximum age to preview. */
                max_age_seconds: number;
            };
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The effect of the maximum age. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["RetentionPreview"];
                };
            };
        };
    };
    updateThreadRules: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "post": "admins"
                 *     }
                 */
                "application/json": components["schemas"]["ThreadRulesChange"];
            };
        };
        responses: {
            /** @description The updated thread. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Thread"];
                };
            };
        };
    };
    scheduleMessage: {
        parameters: {
            query?: never;
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
            };
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "content": "Good morning",
                 *       "send_at": "2030-01-01T09:00:00Z"
                 *     }
                 */
                "application/json": components["schemas"]["NewScheduledMessage"];
            };
        };
        responses: {
            /** @description The scheduled message. */
            201: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ScheduledMessage"];
                };
            };
        };
    };
    runShortcut: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The thread id. */
                thread_id: components["schemas"]["ThreadId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "bot_id": "tickets",
                 *       "callback_id": "new_ticket"
                 *     }
                 */
                "application/json": components["schemas"]["ShortcutRun"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    getUnread: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The unread counts. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Unread"];
                };
            };
        };
    };
    listUnreadMessages: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of threads. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["UnreadMessagesPage"];
                };
            };
        };
    };
    listUserGroups: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
                /** @description Only groups whose handle or name contains this text, ignoring case. */
                q?: string;
                /** @description Only the groups of this user. */
                user_id?: components["schemas"]["UserId"];
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of groups. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["UserGroupPage"];
                };
            };
        };
    };
    getUserGroup: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The id of the user group. */
                group_id: components["schemas"]["GroupId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The group. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["UserGroup"];
                };
            };
        };
    };
    listUserGroupMembers: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
            };
            header?: never;
            path: {
                /** @description The id of the user group. */
                group_id: components["schemas"]["GroupId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of members. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["UserGroupMemberPage"];
                };
            };
        };
    };
    listUsers: {
        parameters: {
            query: {
                /** @description Up to 100 user ids, separated by commas. */
                ids: string;
                /** @description If false, `last_active_at` is null, and the request costs much less. The default is true. */
                presence?: boolean;
            };
            header?: {
                /** @description One or more `ETag` values that the client has cached. If one matches, the response is 304. */
                "If-None-Match"?: string;
            };
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The users. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Users"];
                };
            };
        };
    };
    getUser: {
        parameters: {
            query?: never;
            header?: {
                /** @description One or more `ETag` values that the client has cached. If one matches, the response is 304. */
                "If-None-Match"?: string;
            };
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The user. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["User"];
                };
            };
        };
    };
    listDevices: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description All devices that have connected or published keys. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Devices"];
                };
            };
        };
    };
    listDirectMessages: {
        parameters: {
            query?: {
                /** @description Return messages after this message, oldest first. */
                after_id?: components["schemas"]["MessageId"];
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description Which of the two possible 1:1s to read. The default is the encrypted one, or the server-readable one if only that exists. */
                encryption?: "e2e" | "server";
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                limit?: number;
            };
            header?: {
                /** @description One or more `ETag` values that the client has cached. If one matches, the response is 304. */
                "If-None-Match"?: string;
            };
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of messages. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["DirectMessagePage"];
                };
            };
        };
    };
    takeKeys: {
        parameters: {
            query?: {
                /** @description Claim keys for this device only. */
                device_id?: components["schemas"]["DeviceId"];
            };
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
            };
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description One bundle per device. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Bundles"];
                };
            };
        };
    };
    getPresence: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The user id, or `me` for the authenticated user. */
                user_id: components["schemas"]["UserRef"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The user's presence. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Presence"];
                };
            };
        };
    };
    getUserNamedBatch: {
        parameters: {
            query?: never;
            header?: {
                /** @description One or more `ETag` values that the client has cached. If one matches, the response is 304. */
                "If-None-Match"?: string;
            };
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The user. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["User"];
                };
            };
        };
    };
    createUsers: {
        parameters: {
            query?: never;
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
            };
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "items": [
                 *         {
                 *           "idempotency_key": "employee-17",
                 *           "username": "ann"
                 *         }
                 *       ]
                 *     }
                 */
                "application/json": components["schemas"]["UserBatch"];
            };
        };
        responses: {
            /** @description The task of an asynchronous batch. */
            202: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Task"];
                };
            };
            /** @description The result of each item. Check each `status`. */
            207: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["UserResults"];
                };
            };
        };
    };
    listUserDirectory: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of users. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["UserDirectoryPage"];
                };
            };
        };
    };
    getMe: {
        parameters: {
            query?: never;
            header?: {
                /** @description One or more `ETag` values that the client has cached. If one matches, the response is 304. */
                "If-None-Match"?: string;
            };
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Your profile. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["User"];
                };
            };
        };
    };
    deleteMe: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "password": "correct horse battery"
                 *     }
                 */
                "application/json": components["schemas"]["Deletion"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    updateMe: {
        parameters: {
            query?: never;
            header?: {
                /** @description The `ETag` of the resource as you read it. If a field that this operation can change has changed since, the request fails with 412 and has no effect. */
                "If-Match"?: string;
            };
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "display_name": "Ann Smith",
                 *       "status_message": "On holiday until Monday"
                 *     }
                 */
                "application/json": components["schemas"]["NewProfile"];
            };
        };
        responses: {
            /** @description The updated profile. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["User"];
                };
            };
        };
    };
    getOwnAccess: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Your links, and the changes by admins and operators. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["AccountAccess"];
                };
            };
        };
    };
    undoOwnRelink: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "change_id": 1
                 *     }
                 */
                "application/json": components["schemas"]["ChangeSelection"];
            };
        };
        responses: {
            /** @description The effects. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["UndoReport"];
                };
            };
        };
    };
    listApps: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description All apps that you have authorized. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Apps"];
                };
            };
        };
    };
    removeApp: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The client id of the app. */
                client_id: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    listBlocks: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description All blocked users, sorted by user id. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Blocks"];
                };
            };
        };
    };
    block: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The id of the other user. */
                user_id: components["schemas"]["UserId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    unblock: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The id of the other user. */
                user_id: components["schemas"]["UserId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    getCommands: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The commands that you have registered. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["BotCommands"];
                };
            };
        };
    };
    setCommands: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "commands": [
                 *         {
                 *           "description": "Deploy a service",
                 *           "name": "deploy",
                 *           "usage": "<service>"
                 *         }
                 *       ]
                 *     }
                 */
                "application/json": components["schemas"]["NewBotCommands"];
            };
        };
        responses: {
            /** @description The commands that you have registered. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["BotCommands"];
                };
            };
        };
    };
    getContacts: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The current setting. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Contacts"];
                };
            };
        };
    };
    setContacts: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "from": "known"
                 *     }
                 */
                "application/json": components["schemas"]["Contacts"];
            };
        };
        responses: {
            /** @description The updated setting. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Contacts"];
                };
            };
        };
    };
    listData: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
                /** @description Return only entries whose names start with this prefix. */
                prefix?: string;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of entries. Pages with large values have fewer entries. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["DataPage"];
                };
            };
        };
    };
    changeData: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "entries": [
                 *         {
                 *           "name": "settings",
                 *           "value": "aGVsbG8="
                 *         }
                 *       ]
                 *     }
                 */
                "application/json": components["schemas"]["DataChanges"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    deleteDevice: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The device id. */
                device_id: components["schemas"]["DeviceId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    countKeys: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The device id. */
                device_id: components["schemas"]["DeviceId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The number of one-time prekeys available. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["KeyCounts"];
                };
            };
        };
    };
    publishKeys: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The device id. */
                device_id: components["schemas"]["DeviceId"];
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "identity_key": "AAECAwQFBgc=",
                 *       "one_time_prekeys": [
                 *         {
                 *           "key_id": 1,
                 *           "public_key": "AAECAwQFBgc="
                 *         },
                 *         {
                 *           "key_id": 2,
                 *           "public_key": "AAECAwQFBgc="
                 *         }
                 *       ],
                 *       "registration_id": 1,
                 *       "signed_prekey": {
                 *         "key_id": 1,
                 *         "public_key": "AAECAwQFBgc=",
                 *         "signature": "AAECAwQFBgc="
                 *       }
                 *     }
                 */
                "application/json": components["schemas"]["NewKeys"];
            };
        };
        responses: {
            /** @description The number of one-time prekeys available. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["KeyCounts"];
                };
            };
        };
    };
    listIdentities: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description All linked providers. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Identities"];
                };
            };
        };
    };
    linkIdentity: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The provider id, as listed by `GET /v1/auth/providers`. */
                provider: string;
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "code": "4/0AY0e-g7",
                 *       "session": "mso_AAAAAQ",
                 *       "state": "af0ifjsldkj"
                 *     }
                 */
                "application/json": components["schemas"]["ProviderProof"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    unlinkIdentity: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The provider id, as listed by `GET /v1/auth/providers`. */
                provider: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    listApiKeys: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description All your API keys. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ApiKeys"];
                };
            };
        };
    };
    revokeApiKey: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The device id. */
                device_id: components["schemas"]["DeviceId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    getPrivacy: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The current settings. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Privacy"];
                };
            };
        };
    };
    setPrivacy: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "presence": "nobody",
                 *       "search": "everyone"
                 *     }
                 */
                "application/json": components["schemas"]["PrivacyChange"];
            };
        };
        responses: {
            /** @description The updated settings. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Privacy"];
                };
            };
        };
    };
    listReminders: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of reminders, in order of creation. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ReminderPage"];
                };
            };
        };
    };
    createReminder: {
        parameters: {
            query?: never;
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
            };
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "at": "2030-01-01T09:00:00Z",
                 *       "message_id": "01KT0ABCDEFGHJKMNPQRSTVWXY"
                 *     }
                 */
                "application/json": components["schemas"]["NewReminder"];
            };
        };
        responses: {
            /** @description The reminder. */
            201: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Reminder"];
                };
            };
        };
    };
    deleteReminder: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The reminder id. */
                reminder_id: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    snoozeReminder: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The reminder id. */
                reminder_id: string;
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "at": "2030-01-01T10:00:00Z"
                 *     }
                 */
                "application/json": components["schemas"]["ReminderChange"];
            };
        };
        responses: {
            /** @description The reminder. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Reminder"];
                };
            };
        };
    };
    listSavedMessages: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of messages, most recently saved first. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["SavedMessagePage"];
                };
            };
        };
    };
    saveMessage: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    unsaveMessage: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The message id. */
                message_id: components["schemas"]["MessageId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    listScheduledMessages: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of scheduled messages, in order of creation. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ScheduledMessagePage"];
                };
            };
        };
    };
    cancelScheduledMessage: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The id of the scheduled message. */
                scheduled_id: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    updateScheduledMessage: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The id of the scheduled message. */
                scheduled_id: string;
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "content": "Good morning, everyone"
                 *     }
                 */
                "application/json": components["schemas"]["ScheduledMessageChange"];
            };
        };
        responses: {
            /** @description The scheduled message. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ScheduledMessage"];
                };
            };
        };
    };
    listSessions: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The devices on which you are signed in, and those of your apps and API keys. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Sessions"];
                };
            };
        };
    };
    endSession: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The device id. */
                device_id: components["schemas"]["DeviceId"];
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    getSidebar: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Your sections. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Sidebar"];
                };
            };
        };
    };
    setSidebar: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "sections": [
                 *         {
                 *           "id": "projects",
                 *           "name": "Projects",
                 *           "thread_ids": []
                 *         }
                 *       ],
                 *       "version": 0
                 *     }
                 */
                "application/json": components["schemas"]["NewSidebar"];
            };
        };
        responses: {
            /** @description Your sections, with their new version. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Sidebar"];
                };
            };
        };
    };
    getTwoFactor: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description Your two-factor settings. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["TwoFactorStatus"];
                };
            };
        };
    };
    confirmIdentity: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "password": "correct horse battery"
                 *     }
                 */
                "application/json": components["schemas"]["IdentityProof"];
            };
        };
        responses: {
            /** @description The confirmation. It is valid only on this device. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Confirmation"];
                };
            };
        };
    };
    addFactor: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "challenge": "mtf_CAESIQ",
                 *       "code": "287082"
                 *     }
                 */
                "application/json": components["schemas"]["NewFactor"];
            };
        };
        responses: {
            /** @description The factor was added. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["FactorAdded"];
                };
            };
        };
    };
    removeFactor: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The id of the second factor. */
                factor_id: string;
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "confirmation": "mtf_CAESIQ"
                 *     }
                 */
                "application/json": components["schemas"]["Confirmed"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    replaceRecoveryCodes: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "confirmation": "mtf_CAESIQ"
                 *     }
                 */
                "application/json": components["schemas"]["Confirmed"];
            };
        };
        responses: {
            /** @description The new codes. The earlier ones are no longer valid. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["RecoveryCodes"];
                };
            };
        };
    };
    startFactorSetup: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "confirmation": "mtf_CAESIQ"
                 *     }
                 */
                "application/json": components["schemas"]["Confirmed"];
            };
        };
        responses: {
            /** @description The challenge. It expires with the confirmation. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["TwoFactorChallenge"];
                };
            };
        };
    };
    searchUsers: {
        parameters: {
            query: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
                /** @description One or more word prefixes, up to 256 bytes in total. */
                q: string;
            };
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of users. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["UserPage"];
                };
            };
        };
    };
    listWebhooks: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The webhooks and the state of their queues. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["WebhookList"];
                };
            };
        };
    };
    createWebhook: {
        parameters: {
            query?: never;
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
            };
            path?: never;
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "events": [
                 *         "message.created"
                 *       ],
                 *       "payload": "fat",
                 *       "url": "https://crm.example.com/hooks"
                 *     }
                 */
                "application/json": components["schemas"]["NewWebhook"];
            };
        };
        responses: {
            /** @description The webhook, with its secret. */
            201: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Webhook"];
                };
            };
        };
    };
    getWebhook: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The webhook id. */
                webhook_id: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The webhook and the state of its queues. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Webhook"];
                };
            };
        };
    };
    deleteWebhook: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The webhook id. */
                webhook_id: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    updateWebhook: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The webhook id. */
                webhook_id: string;
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "enabled": true,
                 *       "events": [
                 *         "message.*",
                 *         "member.*"
                 *       ]
                 *     }
                 */
                "application/json": components["schemas"]["WebhookChanges"];
            };
        };
        responses: {
            /** @description The updated webhook. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Webhook"];
                };
            };
        };
    };
    listWebhookDeadLetters: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
            };
            header?: never;
            path: {
                /** @description The webhook id. */
                webhook_id: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of dead letters, newest first. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["WebhookDeliveryPage"];
                };
            };
        };
    };
    replayWebhookDeadLetters: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The webhook id. */
                webhook_id: string;
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "delivery_ids": [
                 *         "01KT0ABCDEFGHJKMNPQRSTVWXY"
                 *       ]
                 *     }
                 */
                "application/json": components["schemas"]["DeadLetterSelection"];
            };
        };
        responses: {
            /** @description The outcome for each dead letter. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ReplayResults"];
                };
            };
        };
    };
    listWebhookDeliveries: {
        parameters: {
            query?: {
                /** @description The `next_cursor` value from the previous page. */
                cursor?: string;
                /** @description The maximum number of items in a page. A page may have fewer items, or none, without being the last. The last page has a null `next_cursor`. */
                page_size?: number;
                /** @description Return only deliveries in this state. Missed events are returned only with `missed`. */
                state?: "pending" | "retrying" | "delivered" | "dead" | "missed";
            };
            header?: never;
            path: {
                /** @description The webhook id. */
                webhook_id: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description A page of deliveries, newest first. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["WebhookDeliveryPage"];
                };
            };
        };
    };
    getWebhookDelivery: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The delivery id. */
                delivery_id: string;
                /** @description The webhook id. */
                webhook_id: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The delivery. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["WebhookDelivery"];
                };
            };
        };
    };
    resendWebhookDelivery: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The delivery id. */
                delivery_id: string;
                /** @description The webhook id. */
                webhook_id: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The event was queued. */
            202: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["QueuedDelivery"];
                };
            };
        };
    };
    replayWebhookEvents: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The webhook id. */
                webhook_id: string;
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "since": "2026-12-26T14:00:00Z"
                 *     }
                 */
                "application/json": components["schemas"]["WebhookReplay"];
            };
        };
        responses: {
            /** @description The replay has started. */
            202: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Webhook"];
                };
            };
        };
    };
    pollWebhookRequests: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The webhook id. */
                webhook_id: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The oldest requests. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["ListenerRequests"];
                };
            };
        };
    };
    reportWebhookResults: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The webhook id. */
                webhook_id: string;
            };
            cookie?: never;
        };
        requestBody: {
            content: {
                /**
                 * @example {
                 *       "results": [
                 *         {
                 *           "delivery_id": "01KT0ABCDEFGHJKMNPQRSTVWXY",
                 *           "duration_ms": 12,
                 *           "status": 200
                 *         }
                 *       ]
                 *     }
                 */
                "application/json": components["schemas"]["ListenerResults"];
            };
        };
        responses: {
            /** @description The request succeeded. */
            204: {
                headers: {
                    [name: string]: unknown;
                };
                content?: never;
            };
        };
    };
    rotateWebhookSecret: {
        parameters: {
            query?: never;
            header?: {
                /** @description Identifies the request for at least 24 hours. A retry with the same key and body returns the original response. */
                "Idempotency-Key"?: string;
            };
            path: {
                /** @description The webhook id. */
                webhook_id: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The webhook, with its new secret. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Webhook"];
                };
            };
        };
    };
    testWebhook: {
        parameters: {
            query?: never;
            header?: never;
            path: {
                /** @description The webhook id. */
                webhook_id: string;
            };
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The event was queued. */
            202: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["QueuedDelivery"];
                };
            };
        };
    };
    getWorkspace: {
        parameters: {
            query?: never;
            header?: never;
            path?: never;
            cookie?: never;
        };
        requestBody?: never;
        responses: {
            /** @description The workspace. */
            200: {
                headers: {
                    [name: string]: unknown;
                };
                content: {
                    "application/json": components["schemas"]["Workspace"];
                };
            };
        };
    };
}
