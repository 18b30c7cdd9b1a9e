/** Passes interactions to their handlers, and acknowledges them. */
import type { Parts } from "../conversation.js";
import { Interaction, type InteractionData } from "./interaction.js";

/** Never rejects. Without a handler it does nothing, so the server reports to the user that the bot did not respond. */
export async function emitInteraction(
  { api, events, kinds }: Pick<Parts, "api" | "events" | "kinds">,
  data: InteractionData,
): Promise<void> {
  const report = async (error: unknown): Promise<false> => {
    // Without a handler, the error would end the program.
    if (events.has("error")) await events.emit("error", error);
    return false;
  };
  // The server could forge a click in an encrypted thread, and read the bot's response.
  if (!events.has("interaction") || !(await kinds.admitsPlain(data.thread_id).catch(report))) return;
  const interaction = new Interaction(api, data);
  if (data.type !== "submit") await interaction.acknowledge().catch(report);
  if (await events.emit("interaction", interaction)) await interaction.acknowledge().catch(report);
}
