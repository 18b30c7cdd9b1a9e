// On a device that has messages: handing them over to one that asks, by the code that it shows.

import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { t } from "../../i18n";
import { td } from "../../i18n/dialogs";
import type { AskingDevice } from "messenger-sdk/chat";
import { asking, call } from "../../state/store";
import { closeDialogs, Dialog, openDialog } from "../shared/dialog";
import { useForm, Wrong } from "../shared/form";
import { LINK_PREFIX } from "./get-messages";
import { Icon } from "#react/shared/icons";
import { deviceLabel } from "./asking-banner";
import { canScan, Scanner } from "../shared/qr";

const PAUSE_MS = 1_000;
/** The other device waits no longer. */
const WITHIN_MS = 10 * 60_000;
const DIGITS = 8;

/** Devices that ask, which are looked for as long as this is shown. */
export function AskingDevices(): JSX.Element {
  useEffect(() => {
    const look = (): void => void call("asking", {}).catch(() => undefined);
    look();
    const timer = setInterval(look, 3 * PAUSE_MS);
    return () => clearInterval(timer);
  }, []);
  return (
    <div role="status">
      {asking.value.map((device) => (
        <div key={device.device} class="offer inside">
          <Icon name="device" />
          <span class="grow">{td().asksForMessages(deviceLabel(device))}</span>
          <button type="button" class="button main" onClick={() => openDialog(<HandOver device={device} />)}>{td().handOver}</button>
        </div>
      ))}
    </div>
  );
}

export function HandOver({ device }: { device: AskingDevice }): JSX.Element {
  const [step, setStep] = useState<"waiting" | "code" | "done">("waiting");
  const [ended, setEnded] = useState("");
  const [isScanning, setScanning] = useState(false);
  const [code, setCode] = useState("");
  const isOver = useRef(false);
  const input = useRef<HTMLInputElement>(null);
  /** Until the other device shows a code. */
  const follow = async (): Promise<void> => {
    const until = Date.now() + WITHIN_MS;
    let isOffered = false;
    while (!isOver.current && Date.now() < until) {
      if (isOffered && (await call("isShown", {}))) return setStep("code");
      if (!isOffered && (await call("asking", {})).some((other) => other.device === device.device)) {
        await call("offerMessages", { device: device.device });
        isOffered = true;
      }
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
    setEnded(td().noneAnswered);
  };
  const begin = (): void => {
    setEnded("");
    setCode("");
    setStep("waiting");
    follow().catch(() => setEnded(td().linkEnded));
  };
  useEffect(() => {
    begin();
    return () => void (isOver.current = true);
  }, []);
  useEffect(() => void (step === "code" && input.current?.focus()), [step]);
  const [isWrong, setIsWrong] = useState(false);
  const form = useForm(async () => {
    setIsWrong(false);
    let isRight;
    try {
      isRight = await call("giveMessages", { code });
    } catch (error) {
      // The code was good for one try.
      begin();
      throw error;
    }
    if (isRight) return setStep("done");
    setIsWrong(true);
    begin();
  });
  const name = deviceLabel(device);
  return (
    <Dialog title={td().handOverMessages}>
      {step === "done" ? (
        <div class="safety" role="status">
          <span class="mark"><Icon name="check" size={30} /></span>
          <h3>{td().codeAccepted}</h3>
          <p>{td().confirmThere(name)}</p>
          <p class="quiet small">{td().handedOverHint}</p>
          <button type="button" class="button main" onClick={closeDialogs}>{t().done}</button>
        </div>
      ) : (
        <form class="stack" onSubmit={form.submit}>
          <p>{td().handOverHint(name)}</p>
          {isWrong && <p class="wrong" role="alert">{td().notThatCode}</p>}
          <Wrong form={form} />
          {ended !== "" ? (
            <>
              <p class="wrong" role="alert">{ended}</p>
              <button type="button" class="button main" onClick={begin}>{t().retry}</button>
            </>
          ) : step === "waiting" ? (
            <p class="quiet" role="status">{td().waitingForCode}</p>
          ) : (
            <>
              {isScanning && (
                <div class="safety">
                  <Scanner
                    prefix={LINK_PREFIX}
                    onResult={(text) => {
                      setCode(text.slice(LINK_PREFIX.length));
                      setScanning(false);
                    }}
                  />
                </div>
              )}
              <label class="field">
                <span>{t().code}</span>
                <input ref={input} class="input link-code" inputMode="numeric" autocomplete="off" required maxLength={DIGITS + 2} pattern="\s*(\d\s*){8}" placeholder="0000 0000" value={code} onInput={(event) => setCode(event.currentTarget.value)} disabled={form.busy} />
              </label>
              {canScan() && <button type="button" class="button" disabled={form.busy} onClick={() => setScanning(!isScanning)}><Icon name="eye" size={18} />{isScanning ? t().cancel : td().scanLink}</button>}
              <button class="button main" disabled={form.busy}>{form.busy ? td().handingOver : td().handOver}</button>
            </>
          )}
        </form>
      )}
    </Dialog>
  );
}
