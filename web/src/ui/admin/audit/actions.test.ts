import { expect, test, vi } from "vitest";
import schema from "../../../../../sdk/typescript/src/generated/schema.ts?raw";
import { actionOf } from "./actions";

vi.mock("../../../i18n", () => ({ translated: (catalogue: { en: object }) => () => catalogue.en }));

const SERVER = import.meta.glob<string>(
  [
    "../../../../../node/{admin,mcp,slack}/src/**/*.rs",
    "../../../../../node/gateway/src/routes/organization/scim/mod.rs",
    "!**/test*.rs",
    "!**/tests/**",
  ],
  { query: "?raw", import: "default", eager: true },
);

function describe(request: string, detail: string | null = null): string {
  const [method = null, route = null] = request.split(" ");
  return actionOf({ method, route, detail });
}

/** The requests of the REST API that the server records: all writes, and the reads of admins and moderators. */
function restRequests(): string[] {
  return [...schema.matchAll(/^ {4}"(\/[^"]*)": \{$([^]*?)^ {4}\};/gm)].flatMap(([, route = "", body = ""]) =>
    [...body.matchAll(/^ {8}(\w+): operations/gm)]
      .map(([, method = ""]) => `${method.toUpperCase()} ${route}`)
      .filter((request) => !request.startsWith("GET") || /^GET \/v1\/(admin|moderation|users\/\{user_id\}\/prekeys)/.test(request)),
  );
}

/** The routes that are not in the API's description. Any method will do, because it only selects the verb. */
function otherRequests(): string[] {
  const paths = Object.values(SERVER).flatMap((source) => [
    ...source.matchAll(
      /(?:path: |const \w+: &str = |Effect::\w+\(|Verb::Post, |\w\()"(\/(?:admin\/|scim\/v2\/[\w.]|mcp#|slack\/(?:api|respond))[^"?]*)"/g,
    ),
  ]);
  return [...new Set(paths.map(([, path = ""]) => `${path.startsWith("/admin/audit") ? "GET" : "POST"} ${path}`))];
}

test("every route that the server records has a description", () => {
  const [rest, others] = [restRequests(), otherRequests()];
  expect(rest.length).toBeGreaterThan(200);
  expect(others.length).toBeGreaterThan(100);
  expect([...rest, ...others].filter((request) => !/^(?!Other request|Unrecognized)[A-Z][^/{]+$/.test(describe(request)))).toEqual([]);
});

test.each([
  ["PUT /v1/admin/retention/threads/{thread_id}", "Change retention"],
  ["DELETE /v1/admin/users/{user_id}/deactivation", "Activate account"],
  ["DELETE /v1/threads/{thread_id}/bans/{user_id}", "Remove ban"],
  ["POST /admin/nodes/{node_id}/drain", "Drain node"],
  ["POST /admin/standby/promote", "Activate standby"],
  ["POST /admin/standby/demote/cancel", "Cancel switchover"],
  ["POST /admin/user-groups/{group_id}", "Change user group"],
  ["OTHER /admin/slack-apps/{app_id}", "Change app"],
  ["PATCH /scim/v2/Users/{user_id}", "Change account"],
  ["POST /v1/graphql#addReaction", "Add reaction"],
  ["POST /v1/graphql#setTyping", "GraphQL request"],
  ["POST /mcp#reply_to_message", "Send message"],
  ["read", "Change read marker"],
  ["frame", "Unrecognized request"],
  ["POST", "Unrecognized request"],
  ["POST /v1/threads/{thread_id}/voice-rooms", "Other request: threads voice rooms"],
])("%s reads as %s", (request, description) => {
  expect(describe(request)).toBe(description);
});

test("a Slack method is described by its effect, if that is known", () => {
  const descriptions = ["chat.delete", "views.open"].map((method) => describe("POST /slack/api/{method}", `method=${method}`));
  expect(descriptions).toEqual(["Delete message", "Slack API request"]);
});
