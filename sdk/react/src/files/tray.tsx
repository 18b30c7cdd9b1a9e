// Files that go with the message that is being written.

import { printable, summary } from "messenger-sdk/text";
import type { ReactElement } from "react";
import { focusWriting, type Pane, type Submitted } from "../conversation/pane.js";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { IconButton } from "../shared/icons.js";
import { replaceable, type ThreadProps } from "../shared/parts.js";
import { wordsOf } from "../strings/words.js";
import { drop, hasChoice, isAsIs, setKeepLocation, setOriginal } from "./chosen.js";
import { fileSize } from "./format.js";

export const ChosenFile = /* @__PURE__ */ replaceable("ChosenFile", function ChosenFile({ item, onRemove }): ReactElement {
  const { t, locale } = useUi();
  const words = wordsOf(t);
  const { ready } = item;
  const name = printable(item.name);
  const isWhole = isAsIs(item);
  // Whoever did not ask for it reads it in place of the picture.
  const picture = isWhole && !item.isOriginal ? null : item.picture;
  return (
    <li className={picture === null ? "named" : ""} title={name}>
      {picture !== null && <img src={picture} alt={name} />}
      {picture === null && (
        <span className="lines">
          <bdi className="clip name small">{name}</bdi>
          <span className="clip quiet small" title={isWhole ? words.asIs : undefined}>
            {ready === null ? words.preparing : isWhole ? words.asIs : fileSize(item.size, locale)}
          </span>
        </span>
      )}
      {ready === null && <span className="spinner" />}
      <IconButton icon="close" label={words.removeFile(name)} onClick={onRemove} />
    </li>
  );
});

function SubmittedFiles({ pane, files }: { pane: Pane; files: NonNullable<Submitted["files"]> }): ReactElement {
  const words = wordsOf(useUi().t);
  const remove = (id: number): void => {
    drop(pane, id);
    focusWriting(pane);
  };
  return (
    <>
      {useStore(files)
        .filter(({ ready }) => ready === null)
        .map(({ id, name }) => (
          <span key={id} className="row">
            <bdi className="clip">{printable(name)}</bdi>
            <IconButton icon="close" label={words.removeFile(printable(name))} onClick={() => remove(id)} />
          </span>
        ))}
    </>
  );
}

/** Lists the messages that the user has submitted while files are being prepared. */
export function SubmittedMessages({ pane }: { pane: Pane }): ReactElement {
  const words = wordsOf(useUi().t);
  return (
    <div className="submitted quiet small" role="status">
      <p className="row">
        <span className="spinner" /> {words.sendsWhenPrepared}
      </p>
      {useStore(pane.submitted).map(({ key, text, files }) => (
        <p key={key} className="row">
          {text !== "" && <bdi className="clip name">{summary(text)}</bdi>}
          {files && <SubmittedFiles pane={pane} files={files} />}
        </p>
      ))}
    </div>
  );
}

/** The server removes the position in a readable thread, so only an encrypted one offers to keep it. */
export function Tray({ pane, thread }: ThreadProps & { pane: Pane }): ReactElement {
  const ui = useUi();
  const words = wordsOf(ui.t);
  const items = useStore(pane.chosen);
  const choices = items.filter(hasChoice);
  const originals = thread.readable ? [] : choices.filter(({ isOriginal }) => isOriginal);
  return (
    <div className="tray">
      <ul aria-label={words.toSend} aria-live="polite">
        {items.map((item) => (
          <ChosenFile
            key={item.id}
            onRemove={() => {
              drop(pane, item.id);
              focusWriting(pane);
            }}
            item={item}
          />
        ))}
      </ul>
      {choices.length > 0 && (
        <label className="box small" title={words.originalsHint}>
          <input
            type="checkbox"
            checked={choices.every(({ isOriginal }) => isOriginal)}
            onChange={(event) => setOriginal(ui, pane, event.currentTarget.checked)}
          />
          <span>
            {words.originals} <span className="quiet">{words.originalsHint}</span>
          </span>
        </label>
      )}
      {originals.length > 0 && (
        <label className="box small">
          <input
            type="checkbox"
            checked={originals.every(({ keepLocation }) => keepLocation)}
            onChange={(event) => setKeepLocation(pane, event.currentTarget.checked)}
          />
          <span>{words.keepLocation}</span>
        </label>
      )}
    </div>
  );
}
