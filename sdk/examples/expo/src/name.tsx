import { usePerson } from "messenger-react/hooks";

/** A user's display name. Render it inside a `Text`. */
export function Name({ user }: { user: string }) {
  return usePerson(user)?.name ?? user;
}
