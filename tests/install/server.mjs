// A fresh Debian server, an ACME server and browsers, all in the test's network namespace.

import assert from "node:assert/strict";
import { mkdir, mkdtemp, writeFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { findChromium } from "../../web/tests/harness.mjs";
import { start } from "../../web/tests/support/cleanup.mjs";
import { WAIT_MS } from "../../web/tests/support/limits.mjs";
import { eventually, run, WORK } from "./support.mjs";

const { chromium } = createRequire(new URL("../../web/", import.meta.url))("playwright-core");

/** The open pages. */
const pages = new Set();

/** Boots a new root with systemd, passes it to `scenario`, and shuts it down. Prints the journal and the pages after a failure. */
export async function withServer(scenario) {
  const root = await mkdtemp(`${WORK}/server-`);
  await run("tar", "--extract", "--numeric-owner", "--file", process.env.SERVER_ARCHIVE, "--directory", root);
  await run("cp", "/etc/hosts", `${root}/etc/hosts`);
  let nspawn;

  /** Runs a command line as root, in /root. */
  async function shell(command) {
    const { pid } = nspawn.child;
    const init = await run("pgrep", "--parent", String(pid), "--exact", "systemd");
    const environment = ["env", "-i", "--chdir", "/root", "HOME=/root", "PATH=/usr/sbin:/usr/bin"];
    return run("nsenter", "--target", init, "--all", ...environment, "bash", "-eo", "pipefail", "-c", command);
  }

  async function boot() {
    const options = ["--quiet", "--register", "no", "--keep-unit", "--link-journal", "no", "--resolv-conf", "off"];
    nspawn = start("systemd-nspawn", [...options, "--boot", "--directory", root], { stdio: ["ignore", "ignore", "inherit"] });
    await eventually(() => shell("systemctl is-active multi-user.target"));
  }

  async function reboot() {
    await nspawn.stop("SIGTERM");
    await boot();
  }

  /** Copies the "current" or "previous" package to /root/messenger.deb, and installs the libraries of a development binary. */
  async function upload(release) {
    await run("cp", `${WORK}/${release}/messenger.deb`, `${root}/root/`);
    // Overwriting a library in place would crash the processes that use it.
    await run("cp", "--recursive", "--remove-destination", `${WORK}/${release}/lib`, `${root}/usr/local/`);
    await shell("ldconfig");
  }

  try {
    await boot();
    assert.equal(await shell("type -p cc gcc g++ clang make cargo rustc node || true"), "");
    await scenario({ root, shell, reboot, upload });
  } catch (error) {
    console.error(await shell("journalctl --unit messenger --lines 40").catch(String));
    for (const page of pages) console.error(page.url(), await page.locator("body").ariaSnapshot().catch(String));
    throw error;
  } finally {
    await nspawn.stop("SIGTERM");
  }
}

/** Starts Pebble, which validates challenges on port 443. `ca` verifies its directory, and `root` the certificates that it issues. */
export async function startPebble(context) {
  const [ca, key, root, config] = ["ca.pem", "key.pem", "root.pem", "config.json"].map((name) => `${WORK}/pebble-${name}`);
  const extensions = ["-addext", "subjectAltName=DNS:localhost", "-addext", "basicConstraints=critical,CA:FALSE"];
  await run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=Pebble", ...extensions, "-keyout", key, "-out", ca);
  const listeners = { listenAddress: "127.0.0.1:14000", managementListenAddress: "127.0.0.1:15000" };
  await writeFile(config, JSON.stringify({ pebble: { ...listeners, certificate: ca, privateKey: key, httpPort: 80, tlsPort: 443 } }));
  const env = { ...process.env, PEBBLE_VA_NOSLEEP: "1", PEBBLE_WFE_NONCEREJECT: "0" };
  const pebble = start("pebble", ["-config", config], { env, stdio: ["ignore", "ignore", "inherit"] });
  context.after(() => pebble.stop());
  await eventually(() => run("curl", "-fsS", "--cacert", ca, "--output", root, "https://localhost:15000/roots/0"));
  return { directory: "https://localhost:14000/dir", ca, root };
}

/** Starts a separate Chromium whose certificate store contains the root certificate in the file `root`. Returns its page. */
export async function openPage(context, root) {
  const home = await mkdtemp(`${WORK}/home-`);
  await mkdir(`${home}/.pki/nssdb`, { recursive: true });
  const certutil = (...args) => run("certutil", "-d", `sql:${home}/.pki/nssdb`, ...args);
  await certutil("-N", "--empty-password");
  await certutil("-A", "-n", "test", "-t", "C,,", "-i", root);
  const executablePath = await findChromium();
  const browser = await chromium.launch({ executablePath, env: { PATH: process.env.PATH, HOME: home } });
  context.after(() => browser.close());
  const page = await browser.newPage({ locale: "en-GB", reducedMotion: "reduce", serviceWorkers: "block" });
  page.setDefaultTimeout(WAIT_MS);
  pages.add(page.on("close", () => pages.delete(page)));
  return page;
}
