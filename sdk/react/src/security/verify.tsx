// Displays the safety number that two users compare.

import type { SafetyNumber } from "messenger-sdk/chat";
import { useEffect, useState, type ReactElement } from "react";
import { isClosed, useUi } from "../shared/context.js";
import { Dialog } from "../shared/dialog.js";
import { Icon } from "../shared/icons.js";
import { moreIcons } from "../shared/more-icons.js";
import { wordsOf } from "../strings/words.js";

interface Props {
  user: string;
  /** Adds another way to compare the number, around its digits. */
  children?: (number: string, digits: ReactElement) => ReactElement;
}

export function Verify({ user, children = (_, digits) => digits }: Props): ReactElement {
  const { chat, t, nameOf, explain, attempt, closeDialog } = useUi();
  const words = wordsOf(t);
  const [safety, setSafety] = useState<SafetyNumber | null>(null);
  const [wrong, setWrong] = useState("");
  useEffect(() => {
    chat.call("safety", { user }).then(setSafety, (error: unknown) => isClosed(error) || setWrong(explain(error)));
  }, [user]);
  const name = nameOf(user);
  const number = safety?.number ?? null;
  const mark = async (number: string | null): Promise<void> => {
    if ((await attempt("verified", { user, number })) !== undefined) closeDialog();
  };
  return (
    <Dialog
      title={words.verify}
      footer={
        number === null ? undefined : (
          <>
            {(safety?.verified === true || safety?.changed === true) && (
              <button type="button" className="button" onClick={() => void mark(null)}>
                {words.clearVerified}
              </button>
            )}
            <button type="button" className="button main" onClick={() => void mark(number)}>
              <Icon name="check" size={18} />
              {words.markVerified}
            </button>
          </>
        )
      }
    >
      {wrong !== "" && (
        <p className="wrong" role="alert">
          {wrong}
        </p>
      )}
      {safety === null && wrong === "" && <p className="quiet">{t.loading}</p>}
      {safety !== null && number === null && <p>{words.noDevice(name)}</p>}
      {number !== null && (
        <div className="safety">
          {safety?.verified === true && (
            <p className="seal">
              <Icon name={moreIcons.shield} size={18} />
              {words.verified}
            </p>
          )}
          {safety?.changed === true && <p className="wrong">{words.safetyChanged}</p>}
          <p className="quiet small">
            {words.safetyHint(name)} {words.safetyStays(name)}
          </p>
          {safety !== null && safety.unsigned > 0 && <p className="small">{words.safetyUnsigned(name, safety.unsigned)}</p>}
          {children(
            number,
            <p className="digits" dir="ltr" aria-label={words.safetyNumber}>
              {number.split(" ").map((group, index) => (
                <span key={index}>{group}</span>
              ))}
            </p>,
          )}
        </div>
      )}
    </Dialog>
  );
}
