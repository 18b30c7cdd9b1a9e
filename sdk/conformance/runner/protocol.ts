/** The lines that the runner and a driver exchange. The README describes them. */

export interface Location {
  readonly servers: readonly string[];
  readonly store: string;
}

export type Command =
  | ({ readonly op: "register"; readonly username: string; readonly password: string } & Location)
  | ({ readonly op: "resume" } & Location)
  | ({ readonly op: "with_token_provider"; readonly token_file: string } & Location)
  | { readonly op: "connect" }
  | { readonly op: "open_direct"; readonly user: string; readonly readable: boolean }
  | { readonly op: "queue"; readonly thread: string; readonly text: string }
  | { readonly op: "waiting" }
  | { readonly op: "retry"; readonly client_seq: number }
  | { readonly op: "history"; readonly thread: string; readonly limit: number };

interface Opened {
  readonly user_id: string;
  readonly now_ms: number;
}

/** The `ok` member of the reply to each command. */
export interface Replies {
  register: Opened;
  resume: Opened;
  with_token_provider: Opened;
  connect: object;
  open_direct: { readonly thread: string };
  queue: { readonly client_seq: number };
  waiting: { readonly texts: readonly string[] };
  retry: object;
  history: { readonly texts: readonly string[] };
}

export type DriverEvent =
  | { readonly event: "message"; readonly thread: string; readonly id: string; readonly text: string; readonly own: boolean }
  | { readonly event: "sent"; readonly client_seq: number }
  | { readonly event: "failed"; readonly client_seq: number; readonly code: string }
  | { readonly event: "error"; readonly message: string };
