// Each installed package exchanges encrypted messages with the web client in Chromium. ./install installs the packages.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { join } from "node:path";
import { describe, test } from "node:test";
import { message, PASSWORD, programOf, send, signUp, stage, WAIT_MS, writeTo } from "../../web/tests/harness.mjs";

/** Each program registers a user, prints "USERNAME is online", and replies "You said: TEXT". */
const PYTHON = ["venv/bin/python", "-I", "peer.py"];
const PROGRAMS = {
  wheel: PYTHON,
  git: PYTHON,
  jar: ["java", "-XX:TieredStopAtLevel=1", "-cp", "*:lib/*:.", "examples.echo.EchoBotKt"],
};

/** Starts the program of a package in its installation directory, and waits until it is online. */
async function startPeer(context, name, server, username) {
  const [command, ...args] = PROGRAMS[name];
  const cwd = join(process.env.INSTALL_DIRECTORY, name);
  const child = spawn(command, [...args, server, username], { cwd, env: { ...process.env, MESSENGER_PASSWORD: PASSWORD }, stdio: ["ignore", "pipe", "inherit"] });
  const closed = new Promise((resolve) => child.once("close", resolve));
  context.after(() => {
    child.kill("SIGKILL");
    return closed;
  });
  let output = "";
  await new Promise((resolve, reject) => {
    setTimeout(() => reject(new Error(`the program did not come online:\n${output}`)), WAIT_MS).unref();
    child.once("error", reject);
    closed.then((code) => reject(new Error(`the program exited with ${code}:\n${output}`)));
    child.stdout.setEncoding("utf8").on("data", (chunk) => {
      output += chunk;
      if (output.includes(`${username} is online`)) resolve();
    });
  });
}

describe("an installed package receives an encrypted message from a browser, and replies", () => {
  const all = stage();
  let ann;

  for (const name of process.env.INSTALLED_PACKAGES.split(" ")) {
    test(name, { timeout: 300_000 }, async (context) => {
      const username = `${name}peer`;
      await startPeer(context, name, `http://127.0.0.1:${all.cluster.ports[0]}`, username);
      ann ??= await signUp(all, "Ann Smith");
      const text = `Grüße an ${name} 🔒`;
      await writeTo(ann.page, { username, name: username });
      await ann.page.getByRole("heading", { name: username }).waitFor();
      await send(ann.page, text);
      await message(ann.page, `You said: ${text}`).waitFor();

      const request = await programOf(all, { username });
      const { threads } = await request("GET", "/v1/threads");
      assert.deepEqual(threads.map((thread) => thread.encryption), ["e2e"]);
      const { messages } = await request("GET", `/v1/threads/${threads[0].id}/messages`);
      assert.equal(new Set(messages.map((stored) => stored.sender_id)).size, 2);
      for (const stored of messages) {
        assert.ok(!JSON.stringify(stored).includes(text), "the server has the text");
        assert.ok(!Buffer.from(stored.ciphertext ?? "", "base64").includes(text), "the ciphertext contains the text");
      }
    });
  }
});
