// Accounts of this browser that the cluster wakes, for the service worker, which sees nothing else that says who is signed in.

import { rowsIn } from "#sdk/storage/tables";
import { withTables } from "../account/tables";

export interface WokenAccount {
  /** The name of its local store. */
  account: string;
  user: string;
  device: string;
  tenant?: string | undefined;
  /** In which notifications are written. */
  language: string;
  /** The nodes that the page uses. Absent if the account was stored by an earlier release. */
  servers?: readonly string[];
}

// Not one of an account's own stores, which begin with "messenger." and go with it.
const DATABASE = "messenger-woken";
const SCHEMA = { accounts: "account" };

export function wokenAccounts(): Promise<WokenAccount[]> {
  return withTables(DATABASE, SCHEMA, (tables) => rowsIn(tables, "accounts"));
}

export function putWoken(woken: WokenAccount): Promise<void> {
  return withTables(DATABASE, SCHEMA, (tables) => tables.write([["accounts", woken.account, woken]]));
}

export function dropWoken(account: string): Promise<void> {
  return withTables(DATABASE, SCHEMA, (tables) => tables.write([["accounts", account]]));
}
