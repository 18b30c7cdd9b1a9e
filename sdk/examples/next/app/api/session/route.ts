import { endSession } from "../../../lib/session";

/** Ends the login. A server action would also refresh the page, before the chat has deleted its data. */
export async function DELETE(): Promise<Response> {
  await endSession();
  return new Response(null, { status: 204 });
}
