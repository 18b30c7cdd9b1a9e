// Creates channels, and manages all of them, including the private ones.

import type { ManagedChannel } from "messenger-sdk/team";
import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import { ta } from "../../i18n/admin";
import { tt } from "../../i18n/team";
import { rest } from "../../state/api";
import { go } from "../../state/route";
import { call } from "../../state/store";
import { Face } from "#react/shared/avatar";
import { ask, openDialog, openMenu, type MenuItem } from "../shared/dialog";
import { typed, useForm, Wrong } from "../shared/form";
import { IconButton } from "#react/shared/icons";
import { moreIcons } from "#react/shared/more-icons";
import { archiveChannel, askToArchive } from "../team/archive";
import { askToDelete } from "../team/deletion";
import { ListEnd, usePaged, useSettled } from "../team/loading";
import { deletedThreads } from "../team/requests";
import { keepName } from "../team/workspace-name";
import { ChannelRetention } from "./channel-retention";
import { act, admin, SearchField } from "./parts";
import { listIcons } from "#react/shared/list-icons";

type Settings = Partial<Pick<ManagedChannel, "visibility" | "default" | "archived">>;

function NewChannel({ onCreated }: { onCreated(): void }): JSX.Element {
  const element = useRef<HTMLFormElement>(null);
  const form = useForm(async (data) => {
    const body = { type: "CHANNEL", title: typed(data, "title").trim(), visibility: data.has("private") ? "private" : "public", default: data.has("default") };
    const { id } = await rest<{ id: string }>("POST", "/v1/threads", { body });
    element.current?.reset();
    onCreated();
    await call("syncThread", { thread: id });
  }, { ...ta().errors, channel_name_taken: tt().errors["channel_name_taken"] ?? "" });
  return (
    <form ref={element} class="stack admin-card" onSubmit={form.submit}>
      <label class="field"><span>{ta().channelName}</span><input class="input" name="title" dir="auto" required maxLength={80} autocomplete="off" {...form.mark("title")} /></label>
      <div>
        <label class="box"><input type="checkbox" name="default" />{ta().isDefault}</label>
        <label class="box"><input type="checkbox" name="private" />{ta().isPrivate}</label>
      </div>
      <Wrong form={form} />
      <button class="button main" disabled={form.busy}>{ta().createChannel}</button>
    </form>
  );
}

function menuOf(channel: ManagedChannel, reload: () => void): (MenuItem | null)[] {
  const { id, title } = channel;
  const update = (body: Settings): Promise<undefined> => rest("PATCH", "/v1/channels/{id}", { path: { id }, body });
  const change = (body: Settings) => (): void => act(update(body), reload);
  const removeDefault = (): void => act(keepName().then(() => update({ default: false })), reload);
  const archive = (): void => askToArchive(channel.default, () => act(archiveChannel(id, channel.default), reload));
  const open = async (): Promise<void> => {
    await call("syncThread", { thread: id });
    go({ page: "thread", thread: id });
  };
  const join = (): void => ask(ta().joinAsk(title), ta().joinHint, ta().join, () => act(admin.joinChannel(id).then(open)));
  const items: (MenuItem | null | false)[] = [
    channel.joined && { icon: "hash", label: ta().openChannel, run: () => act(open()) },
    !channel.archived && { icon: moreIcons.shield, label: ta().joinAsAdmin, run: join },
    null,
    !channel.archived && { icon: "people", label: channel.default ? ta().removeDefault : ta().addDefault, run: channel.default ? removeDefault : change({ default: true }) },
    channel.visibility === "public"
      ? { icon: "lock", label: ta().makePrivate, run: change({ visibility: "private" }) }
      : { icon: "eye", label: ta().makePublic, run: () => ask(ta().publicAsk(title), ta().publicHint, ta().makePublic, change({ visibility: "public" })) },
    { icon: "clock", label: tt().retention, run: () => openDialog(<ChannelRetention channel={channel} />) },
    { icon: listIcons.archive, label: channel.archived ? ta().unarchive : ta().archive, run: channel.archived ? change({ archived: false }) : archive },
    { icon: moreIcons.trash, label: tt().deletion.action, danger: true, run: () => askToDelete(title, () => act(deletedThreads.add(id), reload)) },
  ];
  return items.filter((item) => item !== false);
}

export function Channels(): JSX.Element {
  const [text, setText] = useState("");
  const q = useSettled(text.trim());
  const list = usePaged((cursor) => admin.channels(q, cursor), q);
  return (
    <>
      <NewChannel onCreated={list.reload} />
      <h3 class="part">{ta().allChannels}</h3>
      <SearchField label={ta().findChannel} value={text} onInput={setText} />
      <ul class="people" aria-label={ta().allChannels}>
        {list.items.map((channel) => (
          <li key={channel.id} class="person">
            <Face id={channel.id} letters="" size="m" isChannel />
            <span class="lines">
              <bdi class="clip name">{channel.title}</bdi>
              <span class="quiet small">{ta().members(channel.member_count)}</span>
            </span>
            <span class="badges">
              {channel.default && <span class="badge">{ta().default}</span>}
              {channel.visibility === "private" && <span class="badge">{ta().private}</span>}
              {channel.archived && <span class="badge">{ta().archived}</span>}
            </span>
            <IconButton icon="more" label={`${ta().manage}: ${channel.title}`} onClick={(event) => openMenu(event, menuOf(channel, list.reload))} />
          </li>
        ))}
      </ul>
      <ListEnd list={list} empty={ta().noChannels} />
    </>
  );
}
