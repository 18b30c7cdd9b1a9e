// Runs the conformance scenarios in SETTINGS, and prints the output of each.
import { execFile } from "node:child_process";
import { once } from "node:events";
import { createServer, request } from "node:http";
import { promisify } from "node:util";

const { port, token, scenarios } = JSON.parse(process.env.SETTINGS);

// The suite cannot authenticate, so a proxy adds the token and changes nothing else.
const proxy = createServer((incoming, outgoing) => {
  const headers = { ...incoming.headers, authorization: `Bearer ${token}` };
  const target = { host: "127.0.0.1", port, method: incoming.method, path: incoming.url, headers };
  const forwarded = request(target, (response) => response.pipe(outgoing.writeHead(response.statusCode, response.headers)));
  incoming.pipe(forwarded.on("error", () => outgoing.destroy()));
}).listen(0, "127.0.0.1");
await once(proxy, "listening");

const suite = "node_modules/@modelcontextprotocol/conformance/dist/index.js";
const url = `http://127.0.0.1:${proxy.address().port}/mcp`;
const outputs = {};
for (const scenario of scenarios) {
  const options = [suite, "server", "--url", url, "--scenario", scenario];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, options, { timeout: 120_000 }).catch((error) => error);
  outputs[scenario] = stdout + stderr;
}
proxy.close();
proxy.closeAllConnections();
console.log(JSON.stringify(outputs));
