/** A chat engine with a scripted server and a scripted encrypted store. */
import { onTestFinished } from "vitest";
import type { Api } from "../../src/api.js";
import { Pauses } from "../../src/backoff.js";
import { encryptionClasses } from "../../src/chat/encryption-classes.js";
import { Engine } from "../../src/chat/engine.js";
import type { Change } from "../../src/chat/model.js";
import { Database } from "../../src/chat/storage/database.js";
import type { FullEncryption } from "../../src/encryption/types.js";
import { SendFields } from "../../src/messages/fields.js";
import { HistoryPosition } from "../../src/realtime/position.js";
import { SendingApi } from "../../src/realtime/sending.js";
import { databasesIn } from "../../src/storage/json-tables.js";
import { memoryStorage } from "../../src/storage/memory.js";
import { storageIn, type Databases } from "../../src/storage/tables.js";

interface Script {
  api?: object;
  /** Responds to sends and edits in readable threads. */
  answer?: unknown;
  encryption?: object;
  databases?: Databases;
  position?: HistoryPosition;
  push?: (changes: Change[]) => void;
}

export const inMemory = (): Databases => databasesIn(memoryStorage());

/** Returns the device `phone` of the user `me`. It is closed after the test. */
export function engineOf({ api = {}, answer, encryption, databases = inMemory(), position, push = () => undefined }: Script): Engine {
  const database = new Database(databases, "test");
  const access = {
    userId: "me",
    deviceId: "phone",
    tokens: { token: () => Promise.resolve("") },
    api: Object.assign(api, { retries: new Pauses() }) as Api,
    sending: Object.assign(new SendingApi({ servers: "http://127.0.0.1" }), { answer }),
    position: position ?? new HistoryPosition(storageIn(database.tables)),
    sends: new SendFields(),
    encryption: encryption as FullEncryption | undefined,
  };
  const engine = new Engine(access, encryptionClasses, database, push);
  onTestFinished(() => engine.close());
  return engine;
}

export function goOnline({ core }: Engine): void {
  core.setState({ state: "online", server: "", userId: "me", deviceId: "phone" });
}
