// Uploads, lists and deletes custom emoji.

import { ui } from "../../state/store";
import { CustomEmoji as EmojiApi } from "messenger-sdk/team";
import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import { failureOf } from "messenger-sdk/chat";
import { ta } from "../../i18n/admin";
import { api } from "../../state/api";
import { loadCustomEmoji } from "#react/emoji/custom";
import { CustomEmoji } from "#react/emoji/custom-emoji";
import { ask } from "../shared/dialog";
import { useForm, Wrong } from "../shared/form";
import { IconButton } from "#react/shared/icons";
import { moreIcons } from "#react/shared/more-icons";
import { Progress, useValue } from "../team/loading";
import { act } from "./parts";

const BYTES_MAX = 128 * 1024;
const SIDE_MAX = 512;
/** The size that a larger picture is scaled to. A PNG of this size is below the byte limit, whatever it shows. */
const SCALED_SIDE = 128;

const emoji = new EmojiApi(api);

/** Returns the bytes to upload, or null if the file is not a usable picture. Scaling would stop a GIF's animation. */
async function fit(file: File): Promise<Uint8Array | null> {
  const picture = await createImageBitmap(file).catch(() => null);
  if (picture === null) return null;
  try {
    const side = Math.max(picture.width, picture.height);
    if (file.size <= BYTES_MAX && side <= SIDE_MAX) return new Uint8Array(await file.arrayBuffer());
    if (file.type === "image/gif") return null;
    const scaled = (length: number): number => Math.max(1, Math.round(length * Math.min(1, SCALED_SIDE / side)));
    const canvas = new OffscreenCanvas(scaled(picture.width), scaled(picture.height));
    const context = canvas.getContext("2d");
    if (context === null) return null;
    context.imageSmoothingQuality = "high";
    context.drawImage(picture, 0, 0, canvas.width, canvas.height);
    return new Uint8Array(await (await canvas.convertToBlob()).arrayBuffer());
  } finally {
    picture.close();
  }
}

/** Suggests an emoji's name from a file name. */
const nameFor = (file: string): string => file.replace(/\.\w+$/, "").toLowerCase().replace(/[^a-z0-9_-]+/g, "_").slice(0, 32);

function NewEmoji({ taken, onAdded }: { taken: readonly string[]; onAdded(): void }): JSX.Element {
  const element = useRef<HTMLFormElement>(null);
  const [name, setName] = useState("");
  const [isUnusable, setUnusable] = useState(false);
  const upload = async (image: Uint8Array): Promise<void> => {
    try {
      await emoji.put(name, image);
    } catch (error) {
      if (failureOf(error).field === "image") return setUnusable(true);
      throw error;
    }
    element.current?.reset();
    setName("");
    onAdded();
  };
  const form = useForm(async (data) => {
    const image = await fit(data.get("image") as File);
    setUnusable(image === null);
    if (image === null) return;
    if (taken.includes(name)) ask(ta().replaceAsk(`:${name}:`), ta().replaceHint, ta().replace, () => form.run(() => upload(image)));
    else await upload(image);
  }, ta().errors);
  return (
    <form ref={element} class="stack admin-card" onSubmit={form.submit}>
      <p class="quiet small">{ta().emojiHint}</p>
      <label class="field">
        <span>{ta().emojiImage}</span>
        <input class="input" type="file" name="image" required accept="image/png,image/gif,image/webp,image/jpeg" aria-invalid={isUnusable} onChange={(event) => setName(name || nameFor(event.currentTarget.files?.[0]?.name ?? ""))} />
      </label>
      <label class="field">
        <span>{ta().emojiName}</span>
        <input class="input" required pattern="[a-z0-9_\-]{2,32}" maxLength={32} autocomplete="off" autocapitalize="none" spellcheck={false} value={name} onInput={(event) => setName(event.currentTarget.value)} />
        <span class="hint">{ta().emojiNameHint}</span>
      </label>
      {isUnusable && <p class="wrong" role="alert">{ta().errors.bad_image}</p>}
      <Wrong form={form} />
      <button class="button main" disabled={form.busy}>{ta().addEmoji}</button>
    </form>
  );
}

export function Emoji(): JSX.Element {
  const list = useValue(() => {
    // Updates the pictures here and in the chats.
    loadCustomEmoji(ui.value.chat, 0);
    return emoji.list();
  });
  const names = list.value?.map(({ name }) => name) ?? [];
  return (
    <>
      <NewEmoji taken={names} onAdded={list.reload} />
      <h3 class="part">{ta().customEmoji}</h3>
      <Progress of={list} />
      <ul class="people admin-emoji" aria-label={ta().customEmoji}>
        {names.map((name) => (
          <li key={name} class="person">
            <span class="picture" aria-hidden="true"><CustomEmoji text={`:${name}:`} /></span>
            <span class="grow clip">:{name}:</span>
            <IconButton icon={moreIcons.trash} label={`${ta().delete}: ${name}`} onClick={() => ask(ta().deleteEmojiAsk(`:${name}:`), ta().deleteEmojiHint, ta().delete, () => act(emoji.delete(name), list.reload))} />
          </li>
        ))}
      </ul>
      {list.value?.length === 0 && <p class="none quiet">{ta().noEmoji}</p>}
    </>
  );
}
