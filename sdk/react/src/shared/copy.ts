import type { Ui } from "./context.js";

/** Copies text to the clipboard, and reports the result. */
export async function copy(ui: Ui, text: string): Promise<void> {
  const { t, say } = ui;
  try {
    await navigator.clipboard.writeText(text);
    say(t.copied);
  } catch (error) {
    say(t.failure(error instanceof Error ? error.message : String(error)));
  }
}
