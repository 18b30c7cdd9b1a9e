// The calls that the web client adds to those of the SDK. They need the engine, or must not be repeated; other requests use `state/api.ts`.

export interface AccountCalls {
  changePassword(args: { current: string; next: string }): null;
  /** Mails a code to the new address. The password is required if the account has one. */
  changeEmail(args: { email: string; password: string }): null;
  verifyEmail(args: { code: string }): null;
  deleteAccount(args: { password: string; eraseMessages: boolean }): null;
  /** Turns push notifications in `language` on or off, and returns whether they are on. */
  wake(args: { on: boolean; language: string }): boolean;
  signOut(args: Record<string, never>): null;
}
