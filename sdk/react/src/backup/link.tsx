// The old device's side of linking: the user approves a new device by entering its code.

import { useEffect, useRef, useState, type ReactElement } from "react";
import { useStore } from "../hooks/store.js";
import { ApproveDevice } from "../security/device-trust.js";
import { useUi } from "../shared/context.js";
import { Dialog } from "../shared/dialog.js";
import { replaceable } from "../shared/parts.js";
import { wordsOf } from "../strings/words.js";
import { BackupDialog } from "./backup.js";
import { LINK_WITHIN_MS, pause, Problem, Progress, Success, useAction, wordsIn } from "./shared.js";

/** The lengths of a code without and with a receipt. */
const CODE_LENGTHS = [8, 14];

/** Also accepts full-width, Arabic and Persian digits. */
function digitsOf(text: string): string {
  return text
    .normalize("NFKC")
    .replace(/[\u0660-\u0669\u06f0-\u06f9]/g, (digit) => String(digit.charCodeAt(0) % 16))
    .replace(/\D/g, "");
}

const LinkCodeField = /* @__PURE__ */ replaceable("LinkCodeField", function LinkCodeField({ value, onChange }) {
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => input.current?.focus(), []);
  return (
    <label className="field">
      <span>{wordsIn(useUi()).code}</span>
      <input
        ref={input}
        className="input key-text"
        dir="ltr"
        inputMode="numeric"
        autoComplete="off"
        maxLength={30}
        value={value}
        onChange={(event) => onChange(event.currentTarget.value)}
      />
    </label>
  );
});

/** Linking turns the backup on without displaying its key. */
function UnsavedKey(): ReactElement | null {
  const ui = useUi();
  const words = wordsIn(ui);
  const [isUnsaved, setUnsaved] = useState(false);
  // If the request fails, the conversations and the sign-out dialog still remind the user.
  useEffect(
    () =>
      void ui.chat.call("backup", {}).then(
        ({ isKeyUnsaved }) => setUnsaved(isKeyUnsaved),
        () => undefined,
      ),
    [],
  );
  if (!isUnsaved) return null;
  return (
    <>
      <p className="wrong">{words.keyUnsaved}</p>
      <button type="button" className="button" onClick={() => ui.openDialog(<BackupDialog isSetup />)}>
        {words.protect}
      </button>
    </>
  );
}

export function LinkDialog({ device, name }: { device: string; name: string }): ReactElement {
  const ui = useUi();
  const { chat, t } = ui;
  const words = wordsIn(ui);
  const [step, setStep] = useState<"waiting" | "code" | "done" | "noneAnswered" | "linkEnded" | "trust">("waiting");
  const [code, setCode] = useState("");
  const [isWrong, setWrong] = useState(false);
  const { isBusy, problem, run } = useAction();
  const isAsking = useStore(chat.asking).some((other) => other.device === device);
  const isUnverified = useStore(chat.unverified).some((other) => other.device === device);
  useEffect(() => {
    if (step !== "waiting") return undefined;
    let isCurrent = true;
    const follow = async (): Promise<"code" | "noneAnswered"> => {
      let isOffered = false;
      for (const until = Date.now() + LINK_WITHIN_MS; isCurrent && Date.now() < until; await pause()) {
        if (isOffered && (await chat.call("isShown", {}))) return "code";
        if (!isOffered && (await chat.call("asking", {})).some((other) => other.device === device) && isCurrent) {
          await chat.call("offerMessages", { device, receipt: true });
          isOffered = true;
        }
      }
      return "noneAnswered";
    };
    follow().then(
      (next) => isCurrent && setStep(next),
      () => isCurrent && setStep("linkEnded"),
    );
    return () => void (isCurrent = false);
  }, [step]);
  // A displayed code is valid only for this dialog. An empty attempt ends it, so that the other device starts a new request.
  const hasUnusedCode = useRef(false);
  useEffect(() => void (hasUnusedCode.current = step === "code" && !isBusy));
  useEffect(() => () => void (hasUnusedCode.current && chat.call("giveMessages", { code: "" }).catch(() => undefined)), []);
  const give = async (): Promise<void> => {
    let isAccepted = false;
    setWrong(false);
    try {
      isAccepted = await chat.call("giveMessages", { code: digitsOf(code) });
      setWrong(!isAccepted);
    } finally {
      // A code is valid for one attempt.
      setCode("");
      setStep(isAccepted ? "done" : "waiting");
    }
  };

  if (step === "trust") return <ApproveDevice device={device} name={name} />;
  if (step === "done") {
    return (
      <Dialog key="done" title={words.linkTitle}>
        <Success action={words.done}>
          <h3>{words.codeAccepted}</h3>
          <p>{words.continuesThere(name)}</p>
          <UnsavedKey />
        </Success>
      </Dialog>
    );
  }
  const isSilent = step === "waiting" && !isAsking && !isWrong;
  return (
    <Dialog title={words.linkTitle}>
      <form
        className="stack"
        onSubmit={(event) => {
          event.preventDefault();
          event.stopPropagation();
          run(give);
        }}
      >
        <p>{words.handOverHint(name)}</p>
        <Problem text={isWrong ? words.notThatCode : problem} />
        {step === "waiting" && <Progress text={isSilent ? words.requestThere : words.waitingForCode} />}
        {step === "code" && (
          <>
            <LinkCodeField value={code} onChange={setCode} />
            <button className="button main" disabled={isBusy || !CODE_LENGTHS.includes(digitsOf(code).length)}>
              {isBusy ? words.handingOver : wordsOf(t).handOver}
            </button>
          </>
        )}
        {(step === "noneAnswered" || step === "linkEnded") && (
          <>
            <Problem text={words[step]} />
            <button type="button" className="button main" onClick={() => setStep("waiting")}>
              {t.retry}
            </button>
          </>
        )}
        {step !== "code" && isUnverified && (
          <button type="button" className="link small" onClick={() => setStep("trust")}>
            {words.trustOnly}
          </button>
        )}
      </form>
    </Dialog>
  );
}
