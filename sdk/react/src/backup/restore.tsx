// Restores the history on a new device: with a passkey, from another device, or with the recovery key.

import { listBackupPasskeys, restoreWithPasskey, supportsBackupPasskeys, type BackupPasskey } from "messenger-sdk/chat";
import { useEffect, useState, type ReactElement } from "react";
import { useUi } from "../shared/context.js";
import { Dialog } from "../shared/dialog.js";
import { moreIcons } from "../shared/more-icons.js";
import { RequestSteps, useLinkRequest } from "./request.js";
import { Checkbox, Choice, Problem, Progress, Success, useAction, wordsIn } from "./shared.js";

/** Each view is named after the string of its title. */
type View = "getMessages" | "fromDevice" | "byKey" | "neither";

interface RestoreProps {
  onRestored(messages: number): void;
}

export function RestoreDialog(): ReactElement {
  const ui = useUi();
  const words = wordsIn(ui);
  const [view, setView] = useState<View>("getMessages");
  const [count, setCount] = useState<number | null>(null);
  const request = useLinkRequest(count === null, setCount);
  // The code appears as soon as another device responds, unless the user has chosen another way.
  useEffect(() => void (request.code !== "" && view === "getMessages" && setView("fromDevice")), [request.code]);
  if (count !== null) {
    return (
      <Dialog key="done" title={words.getMessages}>
        <Success action={words.toChats}>
          <p>{count === 0 ? words.gotNone : words.gotMessages(count)}</p>
        </Success>
      </Dialog>
    );
  }
  const footer =
    view === "getMessages" ? undefined : (
      <button type="button" className="button" onClick={() => setView("getMessages")}>
        {words.otherOptions}
      </button>
    );
  // The key opens each view as a new dialog, which moves the focus into it.
  return (
    <Dialog key={view} title={words[view]} footer={footer}>
      {view === "getMessages" && <Choices onChoose={setView} onRestored={setCount} />}
      {view === "fromDevice" && (
        <div className="safety">
          <RequestSteps {...request} />
        </div>
      )}
      {view === "byKey" && <ByKey onRestored={setCount} />}
      {view === "neither" && <StartOver />}
    </Dialog>
  );
}

function Choices({ onChoose, onRestored }: RestoreProps & { onChoose(view: View): void }): ReactElement {
  const ui = useUi();
  const { chat } = ui;
  const words = wordsIn(ui);
  const [passkeys, setPasskeys] = useState<{ usable: BackupPasskey[]; exist: boolean }>();
  const loading = useAction();
  const { isBusy, problem, run } = useAction();
  useEffect(() => {
    loading.run(async () => {
      const [all, isSupported] = await Promise.all([listBackupPasskeys(chat.api), supportsBackupPasskeys()]);
      const usable = all.filter(({ host }) => isSupported && host === location.hostname);
      setPasskeys({ usable, exist: all.length > 0 });
    });
  }, [ui.isOnline]);
  // The choices appear together, so that none moves under the pointer.
  if (passkeys === undefined && loading.problem === "") return <Progress text={ui.t.loading} />;
  const { usable = [], exist } = passkeys ?? {};
  const unlock = (): void => run(() => restoreWithPasskey(chat, usable).then(onRestored));
  return (
    <div className="stack">
      <p className="quiet">{words.getMessagesHint}</p>
      <Problem text={problem || loading.problem} />
      {exist && usable.length === 0 && <p className="small">{words.passkeyElsewhere}</p>}
      {usable.length > 0 && (
        <Choice
          icon={moreIcons.key}
          label={words.usePasskey}
          hint={isBusy ? words.restoring : words.passkeyHint}
          disabled={isBusy}
          onClick={unlock}
        />
      )}
      <Choice
        icon={moreIcons.device}
        label={words.fromDevice}
        hint={words.openOther}
        disabled={isBusy}
        onClick={() => onChoose("fromDevice")}
      />
      <Choice icon="lock" label={words.byKey} hint={words.byKeyHint} disabled={isBusy} onClick={() => onChoose("byKey")} />
      <Choice icon="alert" label={words.neither} hint={words.neitherHint} disabled={isBusy} onClick={() => onChoose("neither")} />
      <button type="button" className="button" onClick={ui.closeDialogs}>
        {words.notNow}
      </button>
    </div>
  );
}

function ByKey({ onRestored }: RestoreProps): ReactElement {
  const ui = useUi();
  const words = wordsIn(ui);
  const [text, setText] = useState("");
  const { isBusy, problem, run } = useAction();
  // The user may paste the whole file that they downloaded.
  const key = /\w{4}(?:-\w{4}){6}/.exec(text)?.[0] ?? text.trim();
  return (
    <form
      className="stack"
      onSubmit={(event) => {
        event.preventDefault();
        event.stopPropagation();
        run(() => ui.chat.call("restore", { key }).then(onRestored));
      }}
    >
      <label className="field">
        <span>{words.recoveryKey}</span>
        <textarea
          className="input"
          dir="ltr"
          rows={2}
          required
          maxLength={500}
          autoComplete="off"
          autoCapitalize="characters"
          ref={withoutSpellCheck}
          readOnly={isBusy}
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </label>
      <Problem text={problem} />
      <button className="button main" disabled={isBusy}>
        {isBusy ? words.restoring : words.getThem}
      </button>
    </form>
  );
}

/** A spell checker may send the text to its provider. React and Preact spell the property differently. */
function withoutSpellCheck(field: HTMLElement | null): void {
  if (field) field.spellcheck = false;
}

function StartOver(): ReactElement {
  const ui = useUi();
  const words = wordsIn(ui);
  const [isUnderstood, setUnderstood] = useState(false);
  const { isBusy, problem, run } = useAction();
  return (
    <div className="stack">
      {words.neitherHints.map((hint) => (
        <p key={hint}>{hint}</p>
      ))}
      <Checkbox label={words.lossUnderstood} checked={isUnderstood} onChange={setUnderstood} />
      <Problem text={problem} />
      <button
        type="button"
        className="button danger"
        disabled={!isUnderstood || isBusy}
        onClick={() => run(() => ui.chat.call("startOver", {}).then(ui.closeDialogs))}
      >
        {words.startOver}
      </button>
    </div>
  );
}
