// Handles the calls of the account settings. Loaded on demand.

import type { Engine } from "#sdk/chat/engine";
import type { Handlers, HandlersOf } from "#sdk/chat/tabs/calls";
import { MessengerError } from "messenger-sdk";
import { setWoken } from "../push/subscription";
import type { AccountCalls } from "./calls";
import { destroySecret } from "./escrow";

/** `deleting` ends the session if the request to delete the account succeeds. */
export function accountHandlers(engine: Engine, base: Pick<Handlers, "removeDevice">, deleting: (request: Promise<unknown>) => Promise<void>): Omit<HandlersOf<AccountCalls>, "signOut"> & typeof base {
  const { api } = engine;
  return {
    async removeDevice(args) {
      await base.removeDevice(args);
      // The device may be lost or stolen, so its messages must not be unlocked by a later sign-in there.
      // A failure is reported, because the user was promised that, and both steps can be repeated.
      await destroySecret(api, args.device);
      return null;
    },

    async changePassword({ current, next }) {
      await api.post("/v1/auth/password", { body: { current_password: current, new_password: next } });
      return null;
    },
    async changeEmail({ email, password }) {
      await api.post("/v1/auth/email", { body: { email, ...(password === "" ? {} : { password }) } });
      return null;
    },
    async verifyEmail({ code }) {
      await api.post("/v1/auth/email/verify", { body: { code } });
      return null;
    },
    async deleteAccount({ password, eraseMessages }) {
      const body = { messages: eraseMessages ? "erase" : "keep", ...(password === "" ? {} : { password }) } as const;
      const request = api.delete("/v1/users/me", { body }).catch((error: unknown) => {
        // The response to an earlier attempt was lost.
        if (!(error instanceof MessengerError) || error.code !== "account_deleted") throw error;
      });
      await deleting(request);
      return null;
    },
    wake: ({ on, language }) => setWoken(engine, on, language),
  };
}
