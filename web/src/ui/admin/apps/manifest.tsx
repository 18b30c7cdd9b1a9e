// The form in which an admin pastes or uploads the manifest of a Slack app.

import { failureOf } from "messenger-sdk/chat";
import type { ComponentChildren, JSX } from "preact";
import { useId, useState } from "preact/hooks";
import { ta } from "../../../i18n/admin";
import { tp } from "../../../i18n/apps";
import { pickFiles } from "#react/shared/pick-files";
import { useForm, Wrong, type Form } from "../../shared/form";

/** A larger file is not a manifest, and is not read. */
const FILE_BYTES_MAX = 1_000_000;

interface Props {
  initial?: string;
  action: string;
  onSubmit(manifest: string, data: FormData): Promise<void>;
  /** More fields. */
  children?: (form: Form) => ComponentChildren;
}

export function ManifestForm({ initial = "", action, onSubmit, children }: Props): JSX.Element {
  const id = useId();
  const [manifest, setManifest] = useState(initial);
  const [problem, setProblem] = useState("");
  const form = useForm(async (data) => {
    setProblem("");
    try {
      await onSubmit(manifest, data);
    } catch (error) {
      // Only the server's text names the part of the manifest that is wrong.
      const { code, field, message } = failureOf(error);
      if (field === "manifest" || code === "conflict") setProblem(tp().rejected(message.replace(/^manifest: /, "")));
      else throw error;
    }
  }, ta().errors);
  const read = ([file]: File[]): void => {
    const isTooLarge = file !== undefined && file.size > FILE_BYTES_MAX;
    setProblem(isTooLarge ? tp().fileTooLarge : "");
    if (file && !isTooLarge) form.run(async () => setManifest(await file.text()));
  };
  return (
    <form class="stack" onSubmit={form.submit}>
      <label class="field">
        <span>{tp().manifest}</span>
        <textarea
          class="input admin-manifest"
          dir="ltr"
          rows={10}
          required
          autocapitalize="none"
          spellcheck={false}
          value={manifest}
          aria-invalid={problem !== ""}
          aria-describedby={problem === "" ? undefined : id}
          onInput={(event) => setManifest(event.currentTarget.value)}
        />
      </label>
      {problem !== "" && (
        <p id={id} class="wrong" role="alert">
          {problem}
        </p>
      )}
      {children?.(form)}
      <Wrong form={form} />
      <div class="admin-actions">
        <button class="button main" disabled={form.busy}>
          {action}
        </button>
        <button type="button" class="button" onClick={() => pickFiles({ accept: ".json,.yaml,.yml" }, read)}>
          {tp().chooseFile}
        </button>
      </div>
    </form>
  );
}
