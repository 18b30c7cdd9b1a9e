// Creates, finds, previews and joins channels.
//
// Owns: the channel directory and the preview.
// Must not know: how a joined channel's messages are loaded.
// Invariant: a preview is not stored on the device, and its files are not downloaded.

import { freshKey, type Message } from "messenger-sdk";
import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { moment, t } from "../../i18n";
import { tlabel } from "../../i18n/labels";
import { tt } from "../../i18n/team";
import { go } from "../../state/route";
import { authorOf, isGuest, threads } from "../../state/store";
import { MessageText } from "#react/message/rich-text";
import { Avatar, Face } from "#react/shared/avatar";
import { closeDialogs, Dialog, openDialog } from "../shared/dialog";
import { typed, useForm, Wrong } from "../shared/form";
import { Icon } from "#react/shared/icons";
import { ListEnd, Progress, usePaged, useSettled, useValue } from "./loading";
import { channels, isServerAdmin, type ChannelEntry, type Visibility } from "./requests";
import { listIcons } from "#react/shared/list-icons";

const VISIBILITIES: readonly Visibility[] = ["public", "private"];

export function openChannel(thread: string): void {
  closeDialogs();
  go({ page: "thread", thread });
}

export function NewChannel(): JSX.Element {
  const [visibility, setVisibility] = useState<Visibility>("public");
  const isAdmin = useValue(isServerAdmin).value;
  const [key] = useState(freshKey);
  const form = useForm(async (data) => {
    const description = typed(data, "description").trim();
    openChannel(await channels.create({ title: typed(data, "title").trim(), ...(description !== "" && { description }), visibility, ...(data.has("default") && { default: true }) }, key));
  }, tt().errors);
  return (
    <Dialog title={tt().newChannel} footer={<button form="new-channel" class="button main" disabled={form.busy}>{tt().createChannel}</button>}>
      <form id="new-channel" class="stack" onSubmit={form.submit}>
        <label class="field"><span>{tt().channelName}</span><input class="input" name="title" dir="auto" required pattern=".*\S.*" maxLength={100} autocomplete="off" autofocus {...form.mark("title")} /></label>
        <label class="field"><span>{tt().optionalDescription}</span><textarea class="input" name="description" dir="auto" rows={2} maxLength={500} {...form.mark("description")} /></label>
        <fieldset class="choices kinds">
          <legend>{tt().visibility}</legend>
          {VISIBILITIES.map((option) => (
            <label key={option}>
              <input type="radio" name="visibility" checked={option === visibility} onChange={() => setVisibility(option)} />
              <span class="grow">{tt().visibilities[option]}<span class="quiet small block">{tt().visibilityHints[option]}</span></span>
            </label>
          ))}
        </fieldset>
        {isAdmin && <label class="box"><input type="checkbox" name="default" />{tt().makeDefault}</label>}
        <p class="offer inside small"><Icon name="eye" /><span class="grow">{tt().channelsReadable}</span></p>
        <Wrong form={form} />
      </form>
    </Dialog>
  );
}

export function PreviewedMessage({ message, isCurrent }: { message: Message; isCurrent?: boolean }): JSX.Element {
  const webhook = message.edited_at ? undefined : message.incoming_webhook;
  const name = authorOf({ sender: message.sender_id, system: message.content_type === "system", webhook });
  const files = message.attachments?.length ?? 0;
  return (
    <li aria-current={isCurrent}>
      <Avatar id={webhook?.id ?? message.sender_id} name={name} size="s" />
      <div class="lines">
        <span class="row"><bdi class="clip name small">{name}</bdi><time class="quiet small">{moment(Date.parse(message.created_at))}</time></span>
        <div class="content" dir="auto"><MessageText text={message.content ?? ""} isReadable /></div>
        {files > 0 && <span class="seal small"><Icon name="clip" size={15} />{tt().filesAfterJoining(files)}</span>}
      </div>
    </li>
  );
}

export function Preview({ channel, onJoined }: { channel: ChannelEntry; onJoined?: (() => void) | undefined }): JSX.Element {
  const messages = useValue(() => channels.preview(channel.id));
  const form = useForm(() => Promise.resolve(), tt().errors);
  const join = async (): Promise<void> => {
    openChannel(await channels.join(channel.id));
    onJoined?.();
  };
  const footer = (
    <>
      <span class="grow quiet small">{channel.archived ? tt().archivedHint : t().members(channel.member_count)}</span>
      {!channel.archived && <button type="button" class="button main" disabled={form.busy} onClick={() => form.run(join)}>{tt().joinChannel}</button>}
    </>
  );
  return (
    <Dialog title={channel.title} footer={footer}>
      <div class="stack">
        <Wrong form={form} />
        {channel.description !== null && <p class="description" dir="auto">{channel.description}</p>}
        <p class="seal small"><Icon name="eye" size={15} />{t().readableHere}</p>
        <Progress of={messages} />
        {messages.value?.length === 0 && <p class="none quiet">{t().noMessages}</p>}
        {messages.value !== undefined && messages.value.length > 0 && (
          <div class="channel-preview" role="region" aria-label={tt().latestMessages} tabIndex={0}>
            <ol>{messages.value.map((message) => <PreviewedMessage key={message.id} message={message} />)}</ol>
          </div>
        )}
      </div>
    </Dialog>
  );
}

/** Opens the channel if the user is a member, and its preview otherwise. */
export function ChannelRow({ channel, isInList = false, onOpened }: { channel: ChannelEntry; isInList?: boolean; onOpened?(): void }): JSX.Element {
  const isJoined = threads.value.get(channel.id)?.left === false;
  const open = (): void => {
    if (!isJoined) return openDialog(<Preview channel={channel} onJoined={onOpened} />);
    openChannel(channel.id);
    onOpened?.();
  };
  return (
    <li>
      <button type="button" class={isInList ? "thread" : "person"} onClick={open}>
        <Face id={channel.id} letters="" size={isInList ? "" : "m"} picture={channel.picture} isChannel />
        <span class="lines">
          <bdi class="clip name">{channel.title}</bdi>
          <span class="clip quiet small">{t().members(channel.member_count)}{channel.description !== null && <> · <bdi>{channel.description}</bdi></>}</span>
        </span>
        {(channel.archived || isJoined) && <span class="badge">{channel.archived ? tt().archived : tt().joined}</span>}
      </button>
    </li>
  );
}

/** The public channels that match a search and that the user has not joined. Empty for a guest, or if the server has no channels. */
export function useFoundChannels(text: string): { found: readonly ChannelEntry[]; isLoading: boolean } {
  const settled = useSettled(text);
  const { value = [], isLoading } = useValue(async () => (settled === "" || isGuest.peek() ? [] : channels.browse(settled, false, null).then(({ items }) => items, () => [])), settled);
  return { found: value.filter(({ joined }) => !joined).slice(0, 5), isLoading: isLoading || settled !== text };
}

export function BrowseChannels(): JSX.Element {
  const [query, setQuery] = useState("");
  const [withArchived, setWithArchived] = useState(false);
  const text = useSettled(query.trim());
  const list = usePaged((cursor) => channels.browse(text, withArchived, cursor), `${withArchived} ${text}`);
  const canCreate = useValue(() => channels.canCreate()).value;
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => input.current?.focus(), []);
  const footer = (
    <>
      <label class="box grow small"><input type="checkbox" checked={withArchived} onChange={(event) => setWithArchived(event.currentTarget.checked)} />{tt().showArchived}</label>
      {canCreate && <button type="button" class="button main" onClick={() => openDialog(<NewChannel />)}>{tt().newChannel}</button>}
    </>
  );
  return (
    <Dialog title={t().browseChannels} footer={footer}>
      <div class="picker directory">
        <label class="search">
          <Icon name={listIcons.search} size={18} />
          <input ref={input} type="search" maxLength={100} placeholder={tt().findChannels} aria-label={tt().findChannels} value={query} onInput={(event) => setQuery(event.currentTarget.value)} />
        </label>
        <ul class="people" aria-label={tlabel().channels}>{list.items.map((channel) => <ChannelRow key={channel.id} channel={channel} />)}</ul>
        <ListEnd list={list} empty={text === "" ? tt().noChannels : tlabel().nothingFound(text)} />
      </div>
    </Dialog>
  );
}
