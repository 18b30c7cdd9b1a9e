// Takes a photo with the computer's camera.

import { photo } from "messenger-sdk/chat";
import { useEffect, useRef, useState, type ReactElement } from "react";
import { useUi } from "../shared/context.js";
import { Dialog } from "../shared/dialog.js";
import { wordsOf } from "../strings/words.js";

export function Camera({ onPhoto }: { onPhoto(photo: File): void }): ReactElement {
  const { t, fail, closeDialog } = useUi();
  const words = wordsOf(t);
  const video = useRef<HTMLVideoElement>(null);
  const [state, setState] = useState<"starting" | "ready" | "refused">("starting");
  useEffect(() => {
    let isOver = false;
    let stream: MediaStream | null = null;
    const end = (): void => stream?.getTracks().forEach((track) => track.stop());
    const start = async (): Promise<void> => {
      stream = await navigator.mediaDevices.getUserMedia({ video: { width: { ideal: 1920 }, height: { ideal: 1080 } } });
      const element = video.current;
      if (isOver || element === null) return end();
      element.srcObject = stream;
      await element.play();
      setState("ready");
    };
    start().catch(() => isOver || setState("refused"));
    return () => {
      isOver = true;
      end();
    };
  }, []);
  const take = async (): Promise<void> => {
    const { blob } = await photo(video.current as HTMLVideoElement, false);
    closeDialog();
    onPhoto(new File([blob], `${t.photos(1)}.jpg`, { type: blob.type }));
  };
  return (
    <Dialog
      title={words.camera}
      footer={
        <button type="button" className="button main" disabled={state !== "ready"} onClick={() => void take().catch(fail)}>
          {words.takePhoto}
        </button>
      }
    >
      {state === "refused" ? (
        <p className="wrong" role="alert">
          {words.noCamera}
        </p>
      ) : (
        <video ref={video} className="camera" muted playsInline aria-label={words.camera} />
      )}
    </Dialog>
  );
}
