"use client";

import { useActionState } from "react";
import { signIn } from "../actions";

export default function Login() {
  const [error, action, isPending] = useActionState(signIn, "");
  return (
    <main className="centered">
      <form className="form card" action={action}>
        <h1>Acme Chat</h1>
        <p dir="auto">Sign in as ann, ben or chloe. The password is “demo”.</p>
        <label>
          Username <input name="user" autoComplete="username" autoCapitalize="none" required />
        </label>
        <label>
          Password <input name="password" type="password" autoComplete="current-password" required />
        </label>
        {error && <p role="alert">{error}</p>}
        <button className="button primary" disabled={isPending}>
          Sign in
        </button>
      </form>
    </main>
  );
}
