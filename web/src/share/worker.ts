// The service worker's Web Share Target: stores what another app shares, and opens the client. It makes no request to the server.

import { Turns } from "#sdk/chat/files/turns";
import { BYTES_MAX, storeShare, type Outcome } from "./store";

/** The allowance for a form's text and headers. */
const OVERHEAD_BYTES = 1_000_000;

interface FetchEvent extends Event {
  request: Request;
  respondWith(response: Promise<Response>): void;
}

const turns = new Turns(1);

async function receive(request: Request): Promise<Outcome> {
  // Browsers can keep a blob on disk, but parse a form in memory.
  const body = await request.blob();
  if (body.size > BYTES_MAX + OVERHEAD_BYTES) return "too_large";
  return storeShare(await new Response(body, { headers: request.headers }).formData());
}

addEventListener("fetch", (given) => {
  const event = given as FetchEvent;
  const { request } = event;
  if (request.method !== "POST" || request.url !== new URL("share", location.href).href) return;
  const received = turns.take(() => receive(request)).catch((): Outcome => "failed");
  event.respondWith(received.then((outcome) => Response.redirect(`./#share=${outcome}`, 303)));
});
