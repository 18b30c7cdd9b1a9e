import { redirect } from "next/navigation";
import { servers } from "../lib/messenger";
import { currentUser } from "../lib/session";
import { USERS } from "../lib/users";
import { Chat } from "./chat";

export default async function Page() {
  const user = (await currentUser()) ?? redirect("/login");
  return <Chat key={user.id} servers={servers} user={user} contacts={USERS.filter(({ id }) => id !== user.id)} />;
}
