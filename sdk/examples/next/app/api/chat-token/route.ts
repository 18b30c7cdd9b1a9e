import { chatToken } from "../../../lib/messenger";
import { currentUser } from "../../../lib/session";

/** Issues a token. The browser chooses the device id, but the user always comes from the session. */
export async function POST(request: Request): Promise<Response> {
  const user = await currentUser();
  if (!user) return new Response("Not signed in", { status: 401 });
  const device = new URL(request.url).searchParams.get("device") ?? "";
  if (!/^[\w.~-]{1,64}$/.test(device)) return new Response("The device id is missing or invalid", { status: 400 });
  return new Response(await chatToken(user, device), { headers: { "Cache-Control": "no-store" } });
}
