// Files that go with the message that is being written.

import type { JSX } from "preact";
import { size, words } from "../../i18n/files";
import { printable } from "messenger-sdk/text";
import { IconButton } from "../shared/icons";
import { chosenFor, drop, hasChoice, isAsIs, setOriginal, type Chosen } from "./chosen";
import { focusWriting } from "./writing";

function Item({ thread, item }: { thread: string; item: Chosen }): JSX.Element {
  const { ready } = item;
  const name = printable(item.name);
  const isWhole = isAsIs(item);
  // Whoever did not ask for it reads it in place of the picture.
  const picture = isWhole && !item.isOriginal ? null : item.picture;
  return (
    <li class={picture === null ? "named" : ""} title={name}>
      {picture !== null && <img src={picture} alt={name} />}
      {picture === null && (
        <span class="lines">
          <bdi class="clip name small">{name}</bdi>
          <span class="clip quiet small" title={isWhole ? words().asIs : undefined}>{ready === null ? words().preparing : isWhole ? words().asIs : size(item.size)}</span>
        </span>
      )}
      {ready === null && <span class="spinner" />}
      <IconButton icon="close" label={words().removeFile(name)} onClick={() => {
        drop(thread, item.id);
        focusWriting();
      }} />
    </li>
  );
}

export function Tray({ thread }: { thread: string }): JSX.Element {
  const items = chosenFor(thread).value;
  const choices = items.filter(hasChoice);
  return (
    <div class="tray">
      <ul aria-label={words().toSend} aria-live="polite">
        {items.map((item) => <Item key={item.id} thread={thread} item={item} />)}
      </ul>
      {choices.length > 0 && (
        <label class="box small" title={words().originalsHint}>
          <input type="checkbox" checked={choices.every(({ isOriginal }) => isOriginal)} onChange={(event) => setOriginal(thread, event.currentTarget.checked)} />
          <span>{words().originals} <span class="quiet">{words().originalsHint}</span></span>
        </label>
      )}
    </div>
  );
}
