// Accounts of this browser that the cluster wakes, for the service worker, which sees nothing else that says who is signed in.

import { openTables, transact } from "../engine/storage/database";

export interface WokenAccount {
  /** The name of its local store. */
  account: string;
  user: string;
  device: string;
  /** In which notifications are written. */
  language: string;
  /** The nodes that the page uses. Absent if the account was stored by an earlier release. */
  servers?: readonly string[];
}

// Not one of an account's own stores, which begin with "messenger." and go with it.
const DATABASE = "messenger-woken";
const ACCOUNTS = "accounts";

async function withAccounts<T>(mode: IDBTransactionMode, act: (accounts: IDBObjectStore) => IDBRequest<T>): Promise<T> {
  const database = await openTables(DATABASE, { [ACCOUNTS]: "account" });
  try {
    return await transact(database, [ACCOUNTS], mode, (tables) => act(tables[ACCOUNTS]));
  } finally {
    database.close();
  }
}

export function wokenAccounts(): Promise<WokenAccount[]> {
  return withAccounts("readonly", (accounts) => accounts.getAll() as IDBRequest<WokenAccount[]>);
}

export async function putWoken(account: WokenAccount): Promise<void> {
  await withAccounts("readwrite", (accounts) => accounts.put(account));
}

export async function dropWoken(account: string): Promise<void> {
  await withAccounts("readwrite", (accounts) => accounts.delete(account));
}
