import type { Ui } from "./context.js";

/** Copies text to the clipboard, and reports the result. */
export async function copy(ui: Ui, text: string): Promise<void> {
  const { t, notify } = ui;
  try {
    await navigator.clipboard.writeText(text);
    notify(t.copied);
  } catch (error) {
    notify(t.failure(error instanceof Error ? error.message : String(error)));
  }
}
