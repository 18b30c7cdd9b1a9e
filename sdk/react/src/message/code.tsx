// A block of code. The highlighter is loaded on demand.

import { useMemo, type ReactElement } from "react";
import { highlightChunk } from "../chunks.js";
import { useUi } from "../shared/context.js";
import { copy } from "../shared/copy.js";
import { IconButton } from "../shared/icons.js";
import { useLazy } from "../shared/lazy.js";

export function CodeBlock({ text, language }: { text: string; language: string }): ReactElement {
  const ui = useUi();
  const loaded = useLazy(highlightChunk, language !== "");
  const pieces = useMemo(() => loaded?.highlighted(text, language) ?? [{ text, kind: "" }], [loaded, text, language]);
  return (
    <span className="code" dir="ltr">
      {language !== "" && <span className="language">{language}</span>}
      <pre tabIndex={0}>
        <code>
          {pieces.map(({ text, kind }, index) =>
            kind === "" ? (
              text
            ) : (
              <span key={index} className={`syntax-${kind}`}>
                {text}
              </span>
            ),
          )}
        </code>
      </pre>
      <IconButton icon="copy" label={ui.t.copyCode} onClick={() => void copy(ui, text)} />
    </span>
  );
}
