"use server";

import { redirect } from "next/navigation";
import { saveProfile } from "../lib/messenger";
import { startSession } from "../lib/session";
import { DEMO_PASSWORD, findUser, USERS } from "../lib/users";

/** Redirects to the chat, or returns an error message. */
export async function signIn(_previous: string, form: FormData): Promise<string> {
  const user = findUser(form.get("user"));
  if (!user || form.get("password") !== DEMO_PASSWORD) return "The username or password is incorrect.";
  try {
    // A real application does this when a user is created or renamed.
    await Promise.all(USERS.map(saveProfile));
  } catch (error) {
    console.error("Cannot save the profiles:", error);
    return "The chat is unavailable. Check that the cluster is running and that CHAT_SECRET is its key.";
  }
  await startSession(user);
  redirect("/");
}
