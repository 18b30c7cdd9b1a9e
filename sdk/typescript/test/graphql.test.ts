/** The GraphQL endpoint, as third-party clients use it. The test that kills a node starts a separate cluster. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { ApolloClient, ApolloLink, gql, HttpLink, InMemoryCache, ServerError, type TypedDocumentNode } from "@apollo/client";
import { RetryLink } from "@apollo/client/link/retry";
import { GraphQLWsLink } from "@apollo/client/link/subscriptions";
import { buildClientSchema, getIntrospectionQuery, OperationTypeNode, validateSchema, type IntrospectionQuery } from "graphql";
import { serverAudits } from "graphql-http";
import { createClient } from "graphql-ws";
import { Messenger } from "messenger-sdk";
import { WebSocket } from "ws";
import { tokenOf, unique } from "./support/devices.js";
import { until, type Addresses } from "./support/place.js";
import { freePorts } from "./support/ports.js";
import { test } from "./support/test.js";

const { folder, servers } = JSON.parse(process.env["SDK_TEST"] ?? "") as Addresses;
const url = `${servers[0] ?? ""}/v1/graphql`;

/** Each call is a new user's, so that no rate limit applies. */
function authenticatedFetch(input: string | URL, init: RequestInit = {}): Promise<Response> {
  const headers = new Headers(init.headers);
  headers.set("Authorization", `Bearer ${tokenOf(unique("auditor"), "pc")}`);
  return fetch(input, { ...init, headers });
}

void test("all audits of graphql-http pass", async () => {
  const audits = serverAudits({ url, fetchFn: authenticatedFetch });
  assert.ok(audits.length >= 60);
  const failures: string[] = [];
  for (const audit of audits) {
    const result = await audit.fn();
    if (result.status !== "ok") failures.push(`${result.id} ${result.name}: ${result.reason}`);
  }
  assert.deepEqual(failures, []);
});

void test("the standard introspection query returns a valid schema", async () => {
  const request = { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify({ query: getIntrospectionQuery() }) };
  const { data, errors } = (await (await authenticatedFetch(url, request)).json()) as { data: IntrospectionQuery; errors?: unknown };
  assert.equal(errors, undefined);
  assert.deepEqual(validateSchema(buildClientSchema(data)), []);
});

interface Node {
  readonly url: string;
  readonly pid: number;
}

async function startCluster(context: TestContext): Promise<Node[]> {
  const args = ["dev", "--nodes", "3", "--shards", "4", "--base-port", String(await freePorts(3)), "--data", join(folder, "graphql")];
  const cluster = spawn(process.env["MESSENGER_BIN"] ?? "", args, { stdio: ["ignore", "pipe", "ignore"] });
  const exited = once(cluster, "exit");
  context.after(async () => {
    cluster.kill();
    await exited;
  });
  let printed = "";
  cluster.stdout.setEncoding("utf8").on("data", (text: string) => (printed += text));
  const nodes = (): Node[] => [...printed.matchAll(/node \S+ +(http:\S+) .* process (\d+) /g)].map(([, url = "", pid]) => ({ url, pid: Number(pid) }));
  await until("the cluster is ready", () => printed.includes("nodes are ready") && nodes().length === 3, 120_000);
  return nodes();
}

interface Text {
  readonly id: string;
  readonly content: string;
}

const HISTORY: TypedDocumentNode<{ conversation: { messages: { nodes: Text[] } } }, { id: string }> = gql`
  query History($id: ID!) {
    conversation(id: $id) { id messages(first: 100) { nodes { id content } } }
  }
`;
const SEND: TypedDocumentNode<{ sendMessage: { message: Text } }, { input: object }> = gql`
  mutation Send($input: SendMessageInput!) {
    sendMessage(input: $input) { message { id content } errors { field message } }
  }
`;
const ADDED: TypedDocumentNode<{ messageAdded: Text }, { id: string; after: string }> = gql`
  subscription Added($id: ID!, $after: ID) {
    messageAdded(conversationId: $id, after: $after) { id content sender { id } }
  }
`;

/** An Apollo Client that uses the first node, and the next one after a node has failed. `used` lists the nodes that accepted a socket. */
function apolloOf(context: TestContext, nodes: readonly Node[], token: string): { client: ApolloClient; used: string[] } {
  const authorization = `Bearer ${token}`;
  const endpoint = (failures: number): string => `${nodes[failures % nodes.length]?.url ?? ""}/v1/graphql`;
  const used: string[] = [];
  let sockets = 0;
  let httpFailures = 0;
  // The library's own retries would repeat the original `after`, so the test subscribes again itself.
  const socket = createClient({
    url: () => endpoint(sockets++).replace("http", "ws"),
    webSocketImpl: WebSocket,
    connectionParams: { authorization },
    retryAttempts: 0,
    on: { connected: () => void used.push(endpoint(sockets - 1)) },
  });
  const retry = new RetryLink({
    delay: { initial: 100, max: 1_000 },
    attempts: (count, _, error) => {
      httpFailures += 1;
      return count < 60 && !(ServerError.is(error) && error.statusCode < 500);
    },
  });
  const http = retry.concat(new HttpLink({ uri: () => endpoint(httpFailures), headers: { authorization } }));
  const link = ApolloLink.split(({ operationType }) => operationType === OperationTypeNode.SUBSCRIPTION, new GraphQLWsLink(socket), http);
  const client = new ApolloClient({ link, cache: new InMemoryCache() });
  context.after(() => {
    client.stop();
    socket.terminate();
  });
  return { client, used };
}

void test("Apollo Client continues on another node after its node is killed, and loses no message", { timeout: 240_000 }, async (context) => {
  const nodes = await startCluster(context);
  const [doomed, ...survivors] = nodes as [Node, Node, Node];
  const register = (username: string): Promise<Messenger> =>
    Messenger.register({ servers: survivors.map((node) => node.url) }, { username, password: "correct horse battery" });
  const [ann, ben] = [await register("ann"), await register("ben")];
  context.after(() => Promise.all([ann.close(), ben.close()]));
  const thread = await ben.open(ann.userId, { encryption: "server" });
  const { client, used } = apolloOf(context, nodes, (await ann.session?.token()) ?? "");
  const history = async (): Promise<string[]> => {
    const { data } = await client.query({ query: HISTORY, variables: { id: thread.id }, fetchPolicy: "network-only" });
    return data?.conversation.messages.nodes.map(({ content }) => content).reverse() ?? [];
  };
  const { data } = await client.mutate({ mutation: SEND, variables: { input: { conversationId: thread.id, content: "start", idempotencyKey: unique("key") } } });
  assert.deepEqual(await history(), ["start"]);

  const received: string[] = [];
  let after = data?.sendMessage.message.id ?? assert.fail();
  let isSubscribed = false;
  let subscription: { unsubscribe(): void } | undefined;
  context.after(() => subscription?.unsubscribe());
  const receives = (count: number): Promise<void> =>
    until(`${String(count)} messages arrive`, () => {
      if (!isSubscribed) {
        isSubscribed = true;
        subscription = client.subscribe({ query: ADDED, variables: { id: thread.id, after } }).subscribe({
          next: (result) => {
            if (!result.data) return;
            received.push(result.data.messageAdded.content);
            after = result.data.messageAdded.id;
          },
          complete: () => (isSubscribed = false),
        });
      }
      return received.length >= count;
    });
  const sent: string[] = [];
  const send = (count: number): Promise<unknown> =>
    Promise.all(Array.from({ length: count }, () => thread.send(sent[sent.push(`message ${String(sent.length)}`) - 1] ?? "")));

  await Promise.all([send(5), receives(5)]);
  assert.deepEqual(used, [`${doomed.url}/v1/graphql`]);
  // The node dies while messages are in flight, and more are committed before the client subscribes again.
  const inFlight = send(10);
  await receives(6);
  process.kill(doomed.pid, "SIGKILL");
  await inFlight;
  await send(5);
  await receives(20);
  await Promise.all([send(5), receives(25)]);

  assert.deepEqual(received, sent);
  assert.notEqual(used.at(-1), used[0]);
  assert.deepEqual(await history(), ["start", ...sent]);
});
