/**
 * Owns: one driver process, and the lines on its standard streams.
 * Must not know: scenarios.
 * Invariant: an exit or a line that the protocol does not allow fails the run.
 */
import { spawn, type ChildProcessWithoutNullStreams } from "node:child_process";
import { rm } from "node:fs/promises";
import { createInterface } from "node:readline";
import type { Journal } from "./journal.js";
import type { Command, DriverEvent, Replies } from "./protocol.js";

interface Reply {
  readonly ok?: unknown;
  readonly error?: { readonly code: string; readonly message: string };
}

/** Offsets the wall clock of a process with libfaketime. */
export interface Clock {
  readonly library: string;
  readonly offsetS: number;
}

function environmentOf({ library, offsetS }: Clock): NodeJS.ProcessEnv {
  return {
    LD_PRELOAD: library,
    FAKETIME: `${offsetS < 0 ? "" : "+"}${String(offsetS)}`,
    FAKETIME_DONT_FAKE_MONOTONIC: "1",
    // The workaround that this disables makes timed waits return early, so the JVM spins.
    FAKETIME_FORCE_MONOTONIC_FIX: "0",
    NO_FAKE_STAT: "1",
  };
}

export class Driver {
  readonly events: DriverEvent[] = [];
  readonly #process: ChildProcessWithoutNullStreams;
  readonly #journal: Journal;
  readonly #exit: Promise<number | string | null>;
  #onReply: ((reply: Reply) => void) | undefined;
  #isStopping = false;

  constructor(script: string, journal: Journal, clock: Clock | undefined) {
    this.#journal = journal;
    this.#process = spawn(script, ["run"], { env: { ...process.env, ...(clock && environmentOf(clock)) } });
    const { stdin, stdout, stderr, pid } = this.#process;
    this.#process.on("error", (error) => {
      journal.fail(`cannot start the driver: ${error.message}`);
    });
    // A broken pipe is reported as the exit that caused it.
    stdin.on("error", () => undefined);
    createInterface({ input: stdout }).on("line", (line) => {
      this.#receive(line);
    });
    createInterface({ input: stderr }).on("line", (line) => {
      journal.log(`stderr: ${line}`);
    });
    this.#exit = new Promise<number | string | null>((resolve) => {
      this.#process.on("close", (code, signal) => {
        if (!this.#isStopping) journal.fail(`the driver exited with ${String(code ?? signal)}`);
        resolve(code ?? signal);
      });
    }).finally(async () => {
      // libfaketime leaves these behind when its first process calls exec or is killed.
      if (clock) await Promise.all(["faketime_shm_", "sem.faketime_sem_"].map((name) => rm(`/dev/shm/${name}${String(pid)}`, { force: true })));
    });
  }

  async call<C extends Command>(command: C): Promise<Replies[C["op"]]> {
    const reply = new Promise<Reply>((resolve) => (this.#onReply = resolve));
    this.#process.stdin.write(`${JSON.stringify(command)}\n`);
    const { ok, error } = await this.#journal.within(`the reply to ${command.op}`, reply);
    if (error) throw new Error(`${command.op} failed with ${error.code}: ${error.message}`);
    return ok as Replies[C["op"]];
  }

  /** Ends the input, after which the driver must close its client and exit. */
  async close(): Promise<void> {
    this.#isStopping = true;
    this.#process.stdin.end();
    const status = await this.#journal.within("the driver to exit", this.#exit);
    if (status !== 0) throw new Error(`the driver exited with ${String(status)} at the end of its input`);
  }

  /** Sends SIGKILL, and returns whether that is what ended the process. */
  async kill(): Promise<boolean> {
    this.#isStopping = true;
    this.#process.kill("SIGKILL");
    // A child of a script that did not use `exec` would keep the pipes open.
    for (const stream of [this.#process.stdin, this.#process.stdout, this.#process.stderr]) stream.destroy();
    return (await this.#exit) === "SIGKILL";
  }

  #receive(line: string): void {
    this.#journal.log(`driver: ${line}`);
    let value: unknown;
    try {
      value = JSON.parse(line);
    } catch {
      // Reported below.
    }
    const has = (name: string): boolean => typeof value === "object" && value !== null && name in value;
    if (has("event")) {
      this.events.push(value as DriverEvent);
    } else if (this.#onReply && (has("ok") || has("error"))) {
      this.#onReply(value as Reply);
      this.#onReply = undefined;
    } else {
      this.#journal.fail(`the driver wrote an unexpected line: ${line}`);
    }
  }
}
