// Sets up and manages the backup: its passkeys, its recovery key, and turning it off.

import {
  addBackupPasskey,
  CallError,
  listBackupPasskeys,
  removeBackupPasskey,
  supportsBackupPasskeys,
  type BackupInfo,
  type BackupPasskey,
} from "messenger-sdk/chat";
import { useEffect, useState, type ReactElement } from "react";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { copy } from "../shared/copy.js";
import { ask, Dialog } from "../shared/dialog.js";
import { Icon, IconButton } from "../shared/icons.js";
import { moreIcons } from "../shared/more-icons.js";
import { saveFile } from "../shared/save-file.js";
import { RestoreDialog } from "./restore.js";
import { Checkbox, Choice, explainBackup, POLL_MS, Problem, Progress, useAction, wordsIn } from "./shared.js";

interface State extends BackupInfo {
  passkeys: BackupPasskey[];
  supportsPasskeys: boolean;
}

const isUploading = ({ key, isWhole, problem }: BackupInfo): boolean => key !== null && !isWhole && problem === null;

/** Loads the state whenever `isIdle` becomes true or a dialog closes, and polls it during the first upload. */
function useBackup(isIdle: boolean): { state: State | undefined; failure: string } {
  const ui = useUi();
  const [state, setState] = useState<State>();
  const [failure, setFailure] = useState("");
  const depth = useStore(ui.dialogs).length;
  useEffect(() => {
    let isCurrent = isIdle;
    const load = async (): Promise<void> => {
      const [info, passkeys, supportsPasskeys] = await Promise.all([
        ui.chat.call("backup", {}),
        listBackupPasskeys(ui.chat.api),
        supportsBackupPasskeys(),
      ]);
      if (!isCurrent) return;
      setState({ ...info, passkeys, supportsPasskeys });
      setFailure("");
      if (isUploading(info)) setTimeout(start, POLL_MS);
    };
    const start = (): void => void (isCurrent && load().catch((error: unknown) => setFailure(explainBackup(ui, error))));
    start();
    return () => void (isCurrent = false);
  }, [isIdle, depth, ui.isOnline]);
  return { state, failure };
}

/** With `isSetup`, the dialog offers only the choice between a passkey and a recovery key, and closes afterwards. */
export function BackupDialog({ isSetup = false }: { isSetup?: boolean }): ReactElement {
  const ui = useUi();
  const { chat, t, openDialog, closeDialog, closeDialogs, notify } = ui;
  const words = wordsIn(ui);
  const { isBusy, problem, run } = useAction();
  const { state, failure } = useBackup(!isBusy);
  const finish = (): void => {
    closeDialogs();
    notify(words.backupBegun);
  };
  const askToSaveKey = async (reason?: string): Promise<void> => {
    const key = await chat.call("beginBackup", { remind: true });
    openDialog(<RecoveryKey value={key} reason={reason} onSaved={isSetup ? finish : closeDialog} />);
  };
  const addPasskey = (): void =>
    run(async () => {
      const me = chat.me.peek();
      const { isSynced } = await addBackupPasskey(chat, words.passkeyName(me?.username ?? me?.name ?? ""));
      if (!isSynced) await askToSaveKey(words.passkeyNotSynced);
      else if (isSetup) finish();
    });
  const saveKey = (): void => run(askToSaveKey);
  const remove = (passkey: BackupPasskey): void =>
    ask(ui, words.removePasskey, words.removePasskeyHint, t.delete, () => run(() => removeBackupPasskey(chat.api, passkey)));
  const end = (): void =>
    ask(ui, words.endBackupAsk, words.endBackupHint, t.delete, () =>
      run(() => chat.call("endBackup", {}).then(() => notify(words.backupEnded))),
    );

  const content = (state: State): ReactElement => {
    const { key, exists, isKeyUnsaved, passkeys, supportsPasskeys } = state;
    const isLocked = exists && key === null;
    const isChoosing = !isLocked && (isSetup || isKeyUnsaved || !exists);
    return (
      <>
        {key !== null && !isSetup && <UploadState info={state} />}
        <p className="quiet">{isLocked ? words.otherBackup : words.backupHint}</p>
        {isChoosing && supportsPasskeys && (
          <Choice icon={moreIcons.key} label={words.usePasskey} hint={words.newPasskeyHint} disabled={isBusy} onClick={addPasskey} />
        )}
        {isChoosing && <Choice icon="lock" label={words.saveKey} hint={words.saveKeyHint} disabled={isBusy} onClick={saveKey} />}
        {!isSetup &&
          key !== null &&
          passkeys.map((passkey) => (
            <div key={passkey.entry} className="row">
              <Icon name={moreIcons.key} />
              <span className="lines">
                {words.passkeyFor(passkey.host)}
                <span className="quiet small">{ui.moment(passkey.createdAt)}</span>
              </span>
              <IconButton icon={moreIcons.trash} label={words.removePasskey} disabled={isBusy} onClick={() => remove(passkey)} />
            </div>
          ))}
        {key !== null && !isChoosing && (
          <>
            {supportsPasskeys && (
              <Choice icon={moreIcons.plus} label={words.addPasskey} hint={words.newPasskeyHint} disabled={isBusy} onClick={addPasskey} />
            )}
            <Choice icon="lock" label={words.showKey} onClick={() => openDialog(<RecoveryKey value={key} />)} />
          </>
        )}
        {(isLocked || (key === null && !isSetup)) && (
          <Choice icon={moreIcons.install} label={words.getMessages} onClick={() => openDialog(<RestoreDialog />)} />
        )}
        {exists && !isSetup && (
          <button type="button" className="button danger" disabled={isBusy} onClick={end}>
            {isLocked ? words.deleteBackup : words.endBackup}
          </button>
        )}
      </>
    );
  };
  return (
    <Dialog title={isSetup ? words.protect : words.backup}>
      <div className="stack">
        <Problem text={problem || failure} />
        {state ? content(state) : failure === "" && <Progress text={t.loading} />}
      </div>
    </Dialog>
  );
}

function UploadState({ info }: { info: BackupInfo }): ReactElement {
  const ui = useUi();
  const words = wordsIn(ui);
  if (info.problem !== null) return <Problem text={explainBackup(ui, new CallError(info.problem, info.problem))} />;
  if (info.isKeyUnsaved) return <Problem text={words.keyUnsaved} />;
  return (
    <p className="row name" role="status">
      <Icon name={info.isWhole ? "check" : "clock"} />
      {info.isWhole ? words.isBackedUp : words.backingUp}
    </p>
  );
}

/** With `onSaved`, the user is asked to confirm that they have saved the key. Downloading it counts as saving it. */
function RecoveryKey({ value, reason, onSaved }: { value: string; reason?: string | undefined; onSaved?: () => void }): ReactElement {
  const ui = useUi();
  const words = wordsIn(ui);
  const [isSaved, setSaved] = useState(!onSaved);
  const { isBusy, problem, run } = useAction();
  const download = (): void => {
    saveFile(new Blob([words.keyFile(value)], { type: "text/plain" }), "messenger-recovery-key.txt");
    setSaved(true);
    run(() => ui.chat.call("keySaved", {}));
  };
  const done = (): void => (onSaved ? run(() => ui.chat.call("keySaved", {}).then(onSaved)) : ui.closeDialog());
  return (
    <Dialog
      title={onSaved ? words.backupBegun : words.recoveryKey}
      footer={
        <button type="button" className="button main" disabled={!isSaved || isBusy} onClick={done}>
          {words.done}
        </button>
      }
    >
      <div className="stack">
        {reason !== undefined && <p>{reason}</p>}
        <p>{words.keyHint}</p>
        <p className="digits key-text" dir="ltr" role="group" aria-label={words.recoveryKey}>
          {value.split("-").map((group, index) => (
            <span key={index}>{group}</span>
          ))}
        </p>
        <div className="row">
          <button type="button" className="button grow" onClick={() => void copy(ui, value)}>
            <Icon name="copy" size={18} />
            {words.copyKey}
          </button>
          <button type="button" className="button grow" onClick={download}>
            <Icon name={moreIcons.install} size={18} />
            {ui.t.download}
          </button>
        </div>
        {onSaved && <Checkbox label={words.keptKey} checked={isSaved} onChange={setSaved} />}
        <Problem text={problem} />
      </div>
    </Dialog>
  );
}
