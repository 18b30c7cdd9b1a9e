import { sqliteStorage } from "messenger-sdk/react-native";

const method = (name) => globalThis.bridge.host.bind(null, "sql", name);

export const storage = sqliteStorage({ execAsync: method("execAsync"), runAsync: method("runAsync"), getAllAsync: method("getAllAsync") });
