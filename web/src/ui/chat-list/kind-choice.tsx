// The choice between an encrypted and a server-readable conversation.

import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { t } from "../../i18n";
import { td } from "../../i18n/dialogs";
import type { Kind } from "messenger-sdk/chat";
import { call } from "../../state/store";
import { Icon } from "#react/shared/icons";

const KINDS: readonly Kind[] = ["e2e", "server"];

/** Returns the kinds that the server allows. Until it responds, and if it cannot be reached, that is only the encrypted one. */
export function useKinds(): readonly Kind[] {
  const [kinds, setKinds] = useState<readonly Kind[]>(["e2e"]);
  useEffect(() => void call("kinds", {}).then((allowed) => setKinds(KINDS.filter((kind) => allowed.includes(kind))), () => undefined), []);
  return kinds;
}

/** The readable kind is never preselected, even if it is the only one: the server must not be able to choose it for the user. */
export function KindChoice({ kinds, value, onChange }: { kinds: readonly Kind[]; value: Kind; onChange(kind: Kind): void }): JSX.Element {
  const [name] = useState(() => `kind-${Math.random()}`);
  return (
    <fieldset class="choices kinds">
      <legend>{td().kind}</legend>
      {!kinds.includes("e2e") && <p class="small">{kinds.length === 0 ? td().noKind : td().onlyReadable}</p>}
      {kinds.map((kind) => (
        <label key={kind}>
          <input type="radio" name={name} checked={kind === value} onChange={() => onChange(kind)} />
          <span class="grow">
            <span class="row"><Icon name={kind === "e2e" ? "lock" : "eye"} size={16} />{t().kinds[kind]}</span>
            <span class="quiet small block">{td().kindHints[kind]}</span>
          </span>
        </label>
      ))}
    </fieldset>
  );
}
