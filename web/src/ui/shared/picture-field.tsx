// Chooses the picture of a person or group. It is cut to a square here, and shown before it is saved.

import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import { dataUrl, failureOf, isClear, square, withImage } from "messenger-sdk/chat";
import { fileSentence } from "#react/files/format";
import { td } from "../../i18n/dialogs";
import { explain, ui } from "../../state/store";
import { printable } from "messenger-sdk/text";
import { Face } from "#react/shared/avatar";
import { Icon } from "#react/shared/icons";
import { pickFiles } from "#react/shared/pick-files";

/** Pixels of a side at most. */
const SIDE = 640;

/** What is to become of a picture: another one, null for none, and undefined where it stays. */
export type Choice = { blob: Blob; url: string } | null | undefined;

/** Why a picture was not saved. */
export function explainPicture(error: unknown): string {
  return fileSentence(ui.value, failureOf(error).code) ?? explain(error);
}

async function cut(file: File): Promise<Choice> {
  const blob = await withImage(file, (image) => square(image, isClear(file.type), SIDE));
  return { blob, url: await dataUrl(blob) };
}

interface Props {
  id: string;
  letters: string;
  /** The one that is there. */
  picture: string | null;
  choice: Choice;
  onChoose(choice: Choice): void;
  /** Whether a choice is on its way. What is saved meanwhile would be without it. */
  onBusy(isBusy: boolean): void;
}

export function PictureField({ id, letters, picture, choice, onChoose, onBusy }: Props): JSX.Element {
  const [wrong, setWrong] = useState("");
  const button = useRef<HTMLButtonElement>(null);
  /** The last choice counts, whichever is ready first. */
  const last = useRef(0);
  const take = ([file]: File[]): void => {
    if (file === undefined) return;
    const turn = ++last.current;
    const end = (show: () => void): void => {
      if (turn !== last.current) return;
      onBusy(false);
      show();
    };
    setWrong("");
    onBusy(true);
    cut(file).then((made) => end(() => onChoose(made)), () => end(() => setWrong(td().noPicture(printable(file.name)))));
  };
  const shown = choice === undefined ? picture : (choice?.url ?? null);
  return (
    <div class="portrait">
      <Face id={id} letters={letters} size="l" picture={shown} />
      <div class="row">
        <button ref={button} type="button" class="button" onClick={() => pickFiles({ accept: "image/*" }, take)}>
          <Icon name="photo" size={18} />
          {td().choosePicture}
        </button>
        {shown !== null && (
          <button
            type="button"
            class="button danger"
            onClick={() => {
              last.current++;
              setWrong("");
              onBusy(false);
              onChoose(null);
              button.current?.focus();
            }}
          >
            {td().removePicture}
          </button>
        )}
      </div>
      {wrong !== "" && <p class="wrong" role="alert">{wrong}</p>}
    </div>
  );
}
