// The second step of a sign-in, and sign-in with a passkey alone. Loaded when one of them is needed.
//
// Invariant: a challenge is answered once, as the device whose messages this browser has retained for the user, if there is one.

import { Api, freshKey, Session, type SessionOptions, type SignedIn } from "messenger-sdk";
import { answerWithPasskey, challengeOf, isBackupPasskey, TwoFactor, userOfPasskey, type FactorAnswer, type TwoFactorChallenge } from "messenger-sdk/team";
import type { JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { SERVERS } from "../../account";
import { CallError, failureOf } from "messenger-sdk/chat";
import { retainedDevices } from "../../account/retained";
import { t2 } from "../../i18n/two-factor";
import { preference } from "../../state/preferences";
import { device } from "../../state/credentials";
import { closeDialog, Dialog, openDialog } from "../shared/dialog";
import { asPasskeyError, Enroll, Prove, RecoveryCodes } from "./forms";

const twoFactor = new TwoFactor(new Api({ servers: SERVERS }));

async function deviceOf(user: string | undefined): Promise<string> {
  return (await retainedDevices()).find((retained) => retained.user === user)?.device ?? `d${freshKey().slice(0, 16)}`;
}

/** However the dialog is closed, `onClose` receives the sign-in, or the reason why there is none. */
function SecondStep({ challenge, onClose }: { challenge: TwoFactorChallenge; onClose(result: SignedIn | CallError): void }): JSX.Element {
  const result = useRef<SignedIn | CallError>(new CallError("sign_in_cancelled", ""));
  const isOpen = useRef(true);
  const [codes, setCodes] = useState<readonly string[] | null>(null);
  useLayoutEffect(() => () => {
    isOpen.current = false;
    onClose(result.current);
  }, []);
  const onAnswer = async (answer: FactorAnswer, name = ""): Promise<void> => {
    try {
      const signedIn = await twoFactor.completeSignIn(challenge, answer, { name, device_id: await deviceOf(challenge.user_id) });
      result.current = signedIn;
      if (signedIn.recovery_codes.length > 0) return setCodes(signedIn.recovery_codes);
    } catch (error) {
      if (failureOf(error).code !== "invalid_challenge") throw error;
      result.current = failureOf(error);
    }
    if (isOpen.current) closeDialog();
  };
  const Step = challenge.enroll ? Enroll : Prove;
  return (
    <Dialog title={codes === null ? t2().title : t2().recoveryCodes}>
      {codes === null ? <Step challenge={challenge} onAnswer={onAnswer} /> : <RecoveryCodes codes={codes} onDone={closeDialog} />}
    </Dialog>
  );
}

/** Continues a sign-in that failed with `two_factor_required`. */
export async function secondStep(error: unknown, options: SessionOptions): Promise<Session> {
  const challenge = challengeOf(error);
  if (challenge === undefined) throw error;
  const result = await new Promise<SignedIn | CallError>((resolve) => openDialog(<SecondStep challenge={challenge} onClose={resolve} />));
  if (result instanceof CallError) throw result;
  if (result.device_token !== undefined) preference.deviceToken.value = result.device_token;
  return Session.adopt(options, result);
}

export async function beginWithPasskey(options: SessionOptions): Promise<Session> {
  const challenge = await twoFactor.startPasskeySignIn();
  const answer = await answerWithPasskey(challenge);
  if (isBackupPasskey(answer.passkey)) throw new CallError("backup_passkey", "");
  const device_id = await deviceOf(userOfPasskey(answer.passkey));
  return Session.adopt(options, await twoFactor.signInWithPasskey(challenge, answer, { device_id, ...device() }).catch(asPasskeyError));
}
