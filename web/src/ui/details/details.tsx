// Details of a conversation: who is in it, and what this user makes of it.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { duration, t } from "../../i18n";
import { tlabel } from "../../i18n/labels";
import { td } from "../../i18n/dialogs";
import { tt } from "../../i18n/team";
import { failureOf, may, statusOf, type Thread } from "messenger-sdk/chat";
import { go } from "../../state/route";
import { attempt, call, chat, explain, isBlocked, isGuest, isMuted, me, partner, people, say, threads, titleOf, ui } from "../../state/store";
import { openGallery } from "../conversation/open-gallery";
import { wordsOf } from "#react/strings/words";
import { initials, ThreadAvatar } from "#react/shared/avatar";
import { ask, closeDialog, closeDialogs, Dialog, openDialog, openMenu } from "../shared/dialog";
import { Choices } from "../shared/entries";
import { Icon, type IconName } from "#react/shared/icons";
import { moreIcons } from "#react/shared/more-icons";
import { explainPicture, PictureField, type Choice } from "../shared/picture-field";
import { muteItems } from "#react/list/actions";
import { sectionChoices } from "#react/list/sections";
import { openReport } from "#react/message/report";
import actions from "#react/strings/generated/actions";
import sections from "#react/strings/generated/sections";
import { stringsOf } from "#react/strings/index";
import { NameMarks } from "#react/people/name";
import { DeleteEntry } from "../team/deletion";
import { Manage } from "../team/manage";
import { isAdminOf, Members } from "../team/members";
import { RetentionEntry } from "../team/retention";
import { ExportChat } from "./export-chat";
import { Verify } from "./verify";
import { Webhooks } from "./webhooks";
import { listIcons } from "#react/shared/list-icons";

const TTLS = [0, 3600, 86_400, 604_800, 2_419_200];

function Action({ icon, label, run, danger = false, value }: { icon: IconName; label: string; run(event: MouseEvent): void; danger?: boolean; value?: string }): JSX.Element {
  return (
    <li>
      <button type="button" class={`entry ${danger ? "danger" : ""}`} onClick={run}>
        <Icon name={icon} />
        <span class="grow">{label}</span>
        {value !== undefined && <span class="quiet small">{value}</span>}
      </button>
    </li>
  );
}

function Rename({ thread }: { thread: Thread }): JSX.Element {
  const [title, setTitle] = useState(thread.title ?? "");
  const [about, setAbout] = useState(thread.about ?? "");
  const [picture, setPicture] = useState<Choice>(undefined);
  const [cutting, setCutting] = useState(false);
  const [busy, setBusy] = useState(false);
  const [isTaken, setTaken] = useState(false);
  const save = async (): Promise<void> => {
    setBusy(true);
    setTaken(false);
    try {
      await call("rename", { thread: thread.id, title: title.trim() || null, about: about.trim() || null, picture: picture && picture.blob });
      closeDialog();
    } catch (error) {
      if (failureOf(error).code === "channel_name_taken") setTaken(true);
      else say(picture ? explainPicture(error) : explain(error));
      setBusy(false);
    }
  };
  return (
    <Dialog title={t().edit} footer={<button type="button" class="button main" disabled={busy || cutting || (thread.channel !== undefined && title.trim() === "")} onClick={() => void save()}>{t().save}</button>}>
      <div class="stack">
        <PictureField id={thread.id} letters={title.trim() === "" ? "" : initials(title)} picture={thread.picture} choice={picture} onChoose={setPicture} onBusy={setCutting} />
        <label class="field"><span>{thread.channel ? tt().channelName : td().groupName}</span><input class="input" value={title} maxLength={100} aria-invalid={isTaken} onInput={(event) => setTitle(event.currentTarget.value)} /></label>
        {isTaken && <p class="wrong" role="alert">{tt().errors["channel_name_taken"]}</p>}
        <label class="field"><span>{td().groupAbout}</span><textarea class="input" rows={3} value={about} maxLength={500} onInput={(event) => setAbout(event.currentTarget.value)} /></label>
      </div>
    </Dialog>
  );
}

function Disappearing({ thread }: { thread: Thread }): JSX.Element {
  const options = TTLS.map((seconds) => [String(seconds), seconds === 0 ? tlabel().off : duration(seconds)] as const);
  return (
    <Dialog title={td().disappearing}>
      <p class="quiet small">{td().disappearingHint}</p>
      <Choices
        label={td().disappearing}
        value={String(thread.ttl)}
        options={options}
        onChange={(seconds) => void attempt("disappear", { thread: thread.id, seconds: Number(seconds) }).then(closeDialog)}
      />
    </Dialog>
  );
}

export function Details({ id }: { id: string }): JSX.Element | null {
  const thread = threads.value.get(id);
  if (thread === undefined) return null;
  const other = partner(thread);
  const person = other === null ? undefined : people.value.get(other);
  const title = titleOf(thread);
  const isAdmin = isAdminOf(thread);
  const { channel } = thread;
  const visibility = channel?.public ? "public" : "private";
  const leaving = channel ? { label: tt().leave, question: tt().leaveAsk, hint: tt().leaveHints[visibility] } : { label: td().leave, question: td().leaveAsk, hint: td().leaveHint };
  const change = (settings: Parameters<typeof attempt<"settings">>[1]["change"]) => (): void => void attempt("settings", { thread: id, change: settings });
  const leave = (run: () => Promise<unknown>) => (): void => {
    closeDialogs();
    void run().then(() => go({ page: "list" }));
  };
  const kind = thread.readable ? "server" : "e2e";
  const about = thread.group ? thread.about : statusOf(person)?.text;
  return (
    <Dialog title={t().details}>
      <div class="portrait">
        <ThreadAvatar thread={thread} size="l" />
        <div class="named"><h3><bdi>{title}</bdi></h3>{other !== null && <NameMarks user={other} />}</div>
        {channel && <span class="quiet small">{tt().visibilities[visibility]}{channel.archived && ` · ${tt().archived}`}</span>}
        {person?.username != null && <bdi class="quiet small">@{person.username}</bdi>}
        {about != null && about !== "" && <p class="quiet" dir="auto">{about}</p>}
      </div>
      <p class="offer inside">
        <Icon name={thread.readable ? "eye" : "lock"} />
        <span class="grow"><strong class="block">{t().kinds[kind]}</strong><span class="small">{td().kindHints[kind]} {td().kindStays}</span></span>
      </p>
      <ul class="entries">
        {thread.group && !thread.left && !isGuest.value && may(thread, me.value?.id, "edit_details") && <Action icon="edit" label={t().edit} run={() => openDialog(<Rename thread={thread} />)} />}
        <Action icon="photo" label={tlabel().media} run={() => openGallery(id)} />
        {!thread.left && <Action icon={isMuted(thread) ? "muted" : moreIcons.bell} label={isMuted(thread) ? t().muted : t().mute} run={(event) => openMenu(event, muteItems(ui.value, thread))} />}
        <Action icon="star" label={thread.favourite ? wordsOf(t()).unfavourite : t().favourite} run={change({ favourite: !thread.favourite })} />
        {chat.value.sections.value && <Action icon={moreIcons.apps} label={stringsOf(t(), sections).moveTo} run={(event) => openMenu(event, sectionChoices(ui.value, thread))} />}
        <Action icon={listIcons.archive} label={thread.archived ? wordsOf(t()).unarchive : t().archive} run={change({ archived: !thread.archived })} />
        {!thread.left && <Action icon="timer" label={td().disappearing} value={thread.ttl === 0 ? tlabel().off : duration(thread.ttl)} run={() => openDialog(<Disappearing thread={thread} />)} />}
        {!thread.left && thread.state === "accepted" && <RetentionEntry thread={thread} />}
        {other !== null && !thread.readable && <Action icon={moreIcons.shield} label={td().verify} run={() => openDialog(<Verify user={other} />)} />}
        {thread.readable && thread.state === "accepted" && !thread.left && !isGuest.value && <Action icon={moreIcons.install} label={td().exportChat} run={() => openDialog(<ExportChat thread={thread} />)} />}
        {thread.readable && isAdmin && <Action icon={moreIcons.apps} label={td().webhooks} run={() => openDialog(<Webhooks thread={id} />)} />}
      </ul>
      {isAdmin && <Manage thread={thread} />}
      {thread.group && !channel && <Members thread={thread} />}
      <hr class="rule" />
      <ul class="entries">
        {other !== null && isBlocked(thread) && <Action icon="block" label={t().unblock} run={() => void attempt("block", { user: other, on: false })} />}
        {other !== null && !isBlocked(thread) && <Action icon="block" label={t().block} danger run={() => ask(td().blockAsk(title), td().blockHint, t().block, () => void attempt("block", { user: other, on: true }))} />}
        <Action icon={moreIcons.flag} label={stringsOf(t(), actions).report} danger run={() => openReport(ui.value, other === null ? { thread: id } : { user: other })} />
        {thread.group && !thread.left && <Action icon="leave" label={leaving.label} danger run={() => ask(leaving.question, leaving.hint, leaving.label, leave(() => attempt("leave", { thread: id })))} />}
        {!thread.group && <Action icon={moreIcons.trash} label={td().clear} danger run={() => ask(td().clearAsk, td().clearHint, td().clear, leave(() => attempt("settings", { thread: id, change: { hidden: true } })))} />}
        <DeleteEntry thread={thread} />
      </ul>
      {/* Last, because the list can grow to thousands. */}
      {channel && !thread.left && <Members thread={thread} />}
    </Dialog>
  );
}
