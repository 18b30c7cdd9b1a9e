// Signs in with an official TypeScript client, calls the tools in SETTINGS, and prints the results.
import assert from "node:assert/strict";

const { url, username, password, mode, calls } = JSON.parse(process.env.SETTINGS);
const isVersion1 = mode === "version-1";
const { Client, StreamableHTTPClientTransport, UnauthorizedError } = isVersion1
  ? {
      ...(await import("@modelcontextprotocol/sdk/client/index.js")),
      ...(await import("@modelcontextprotocol/sdk/client/streamableHttp.js")),
      ...(await import("@modelcontextprotocol/sdk/client/auth.js")),
    }
  : await import("@modelcontextprotocol/client");

const redirectUrl = "http://127.0.0.1:4711/back";
const saved = {};
const authProvider = {
  redirectUrl,
  clientMetadata: { client_name: "Test assistant", redirect_uris: [redirectUrl] },
  clientInformation: () => saved.client,
  saveClientInformation: (client) => void (saved.client = client),
  tokens: () => saved.tokens,
  saveTokens: (tokens) => void (saved.tokens = tokens),
  codeVerifier: () => saved.verifier,
  saveCodeVerifier: (verifier) => void (saved.verifier = verifier),
  discoveryState: () => saved.discovery,
  saveDiscoveryState: (discovery) => void (saved.discovery = discovery),
  // Does what the user does in a browser.
  async redirectToAuthorization(page) {
    assert.match(await (await fetch(page)).text(), /Test assistant/);
    const body = new URLSearchParams({ username, password, decision: "allow" });
    const granted = await fetch(page, { method: "POST", headers: { origin: page.origin }, body, redirect: "manual" });
    saved.callback = new URL(granted.headers.get("location")).searchParams;
  },
};

const newTransport = () => new StreamableHTTPClientTransport(new URL(url), { authProvider });
const newClient = () => new Client({ name: "test", version: "1" }, isVersion1 ? {} : { versionNegotiation: { mode } });
const first = newTransport();
await assert.rejects(newClient().connect(first), UnauthorizedError);
await first.finishAuth(isVersion1 ? saved.callback.get("code") : saved.callback);

// The client must replace an access token that is no longer valid, without a second consent.
const { callback } = saved;
saved.tokens = { ...saved.tokens, access_token: "expired" };
const [client, transport] = [newClient(), newTransport()];
await client.connect(transport);
assert.equal(saved.callback, callback);

const tools = (await client.listTools()).tools.map((tool) => tool.name);
const results = [];
for (const [name, values] of calls) {
  const result = await client.callTool({ name, arguments: values });
  results.push(result.structuredContent ?? result.content);
}
const protocol = isVersion1 ? transport.protocolVersion : client.getNegotiatedProtocolVersion();
await client.close();
console.log(JSON.stringify({ protocol, tools, results }));
