// The new device's side of linking: it requests the history, and displays the code for the other device.

import { failureOf } from "messenger-sdk/chat";
import { useEffect, useState, type ReactElement } from "react";
import { useUi } from "../shared/context.js";
import { replaceable } from "../shared/parts.js";
import { Checkbox, LINK_WITHIN_MS, pause, Problem, Progress, wordsIn } from "./shared.js";

interface Request {
  step: "starting" | "waiting" | "code" | "confirm" | "restoring";
  code: string;
  /** Why the request ended. */
  problem: string;
  restart(): void;
  reply(accepted: boolean): void;
}

/** Keeps a link request open while `isWanted`, so that the user's other devices display it without a step on this one. */
export function useLinkRequest(isWanted: boolean, onRestored: (messages: number) => void): Request {
  const ui = useUi();
  const { chat } = ui;
  const words = wordsIn(ui);
  const [{ step, code }, setState] = useState<Pick<Request, "step" | "code">>({ step: "starting", code: "" });
  const [confirmed, setConfirmed] = useState<string>();
  const [problem, setProblem] = useState("");
  const fail = (error: unknown): void => setProblem(failureOf(error).code === "offline" ? ui.explain(error) : words.linkEnded);
  const isOpen = isWanted && problem === "";
  useEffect(() => {
    if (!isOpen) return undefined;
    let isCurrent = true;
    const follow = async (): Promise<void> => {
      const until = Date.now() + LINK_WITHIN_MS;
      await chat.call("askForMessages", { receipt: true });
      while (isCurrent) {
        const request = await chat.call("asked", {});
        if (!isCurrent) return;
        if (request.state === "restored") return onRestored(request.messages);
        if (request.state !== "code") setState({ step: "waiting", code: "" });
        else setState({ step: request.confirmed ? "restoring" : request.answered ? "confirm" : "code", code: request.code });
        if (request.state !== "code" && Date.now() > until) return setProblem(words.noneAnswered);
        await pause();
      }
    };
    follow().catch((error: unknown) => isCurrent && fail(error));
    return () => {
      isCurrent = false;
      setState({ step: "starting", code: "" });
      chat.call("cancelLink", {}).catch(() => undefined);
    };
  }, [isOpen]);
  const reply = (accepted: boolean): void => {
    // Ending the request discards the response.
    if (!accepted) return setProblem(words.linkDeclined);
    setConfirmed(code);
    chat.call("confirmLink", { code, accepted }).catch(fail);
  };
  return { step: code === confirmed ? "restoring" : step, code, problem, reply, restart: () => setProblem("") };
}

function Digits({ code }: { code: string }): ReactElement {
  return (
    <p className="key-text" dir="ltr" role="status" aria-label={wordsIn(useUi()).linkCode}>
      {code}
    </p>
  );
}

const LinkCode = /* @__PURE__ */ replaceable("LinkCode", Digits);

/** Without a valid receipt, only the user can tell a response of their other device from one of a dishonest server. */
function ConfirmLink({ code, reply }: Request): ReactElement {
  const words = wordsIn(useUi());
  const [isChecked, setChecked] = useState(false);
  return (
    <>
      <div role="alert">
        <h3>{words.checkOther}</h3>
      </div>
      <Digits code={code} />
      <p>{words.checkOtherHint}</p>
      <Checkbox label={words.otherAccepted} checked={isChecked} onChange={setChecked} />
      <div className="row">
        <button type="button" className="button" onClick={() => reply(false)}>
          {words.otherDidNotAccept}
        </button>
        <button type="button" className="button main" disabled={!isChecked} onClick={() => reply(true)}>
          {words.linkDevice}
        </button>
      </div>
    </>
  );
}

export function RequestSteps(request: Request): ReactElement {
  const ui = useUi();
  const words = wordsIn(ui);
  const { step, code, problem } = request;
  if (problem !== "") {
    return (
      <>
        <Problem text={problem} />
        <button type="button" className="button main" onClick={request.restart}>
          {ui.t.retry}
        </button>
      </>
    );
  }
  if (step === "restoring") return <Progress text={words.restoring} />;
  if (step === "confirm") return <ConfirmLink key={code} {...request} />;
  return (
    <>
      <p>{step === "code" ? words.enterThere : words.openOther}</p>
      {step === "code" ? <LinkCode code={code} /> : <Progress text={step === "waiting" ? words.waitingForOther : ui.t.loading} />}
    </>
  );
}
