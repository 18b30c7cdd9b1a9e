// Handles the calls that the conversation list needs. They are separate, so that a page can load the other handlers later.

import type { RawAnswer } from "../../api.js";
import type { Engine } from "../engine.js";
import { failureOf } from "../failure.js";
import { Turns } from "../files/turns.js";
import { CallError, type Handlers } from "./calls.js";

export type ListCall = "snapshot" | "request" | "wantPeople" | "active" | "connect" | "picture";

export function listHandlers(engine: Engine): Pick<Handlers, ListCall> {
  const { api, core, people } = engine;
  const connecting = new Turns(1);
  return {
    snapshot: () => engine.snapshot(),
    async request(call) {
      // The path is appended to a server's origin, and the token must not be sent anywhere else.
      if (!call.path.startsWith("/v1/")) throw new CallError("invalid_request", "the path must start with /v1/");
      const mayNeedSignature = call.method !== "GET" && /^\/v1\/(threads|invites)/.test(call.path);
      // A device receives no frame for its own changes of a thread's settings, read marker and deletions.
      const [, thread] = (call.method !== "GET" && /^\/v1\/threads\/(.+)\/(me|read|deleted-for-me)$/.exec(call.path)) || [];
      const client = mayNeedSignature
        ? (await import("../../signed-groups.js")).signingApi({ api, user: engine.user, encryption: engine.encryption })
        : api;
      // A feature that awaits `cluster finalize` does not become available within the deadline.
      const send = (): Promise<RawAnswer> => client.answer({ ...call, isFinal: (error) => failureOf(error).code === "not_activated" });
      const { headers, ...response } = await (thread ? engine.lists.unannounced(thread, send) : send());
      return { ...response, headers: [...headers] };
    },
    wantPeople: ({ users }) => (people.want(users), null),
    active: ({ on }) => (core.live?.presence(on ? "online" : "away"), null),
    connect: ({ on }) =>
      connecting.take(async () => {
        if (!on) {
          await core.disconnect();
          // The connection reports its end only after the current frame, which may be waiting for a request.
          if (engine.connection === "online") engine.setConnection("offline");
          engine.flush();
          await engine.save();
        } else if (core.live) core.wake();
        else if (!engine.isClosed) core.connect();
        return null;
      }),
    picture: async ({ id }) => (await engine.pictures()).picture(id),
  };
}
