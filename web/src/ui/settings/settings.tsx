// Settings: profile, appearance, privacy, devices, accounts.

import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { Sessions as SessionList } from "messenger-sdk";
import { api } from "../../state/api";
import { t, when } from "../../i18n";
import { tlabel } from "../../i18n/labels";
import { td } from "../../i18n/dialogs";
import { tt } from "../../i18n/team";
import { LanguageChoice } from "./language";
import { addAccount, openAccount } from "../../state/accounts";
import { go } from "../../state/route";
import { preference } from "../../state/preferences";
import { account, asking, attempt, call, durability, explain, isGuest, me, nameOf, say, unverified, ui } from "../../state/store";
import { AdminEntry } from "../admin/entry";
import { DeletedThreads } from "../team/deletion";
import { AccountPage } from "./account";
import { Avatar, initials } from "#react/shared/avatar";
import { Choices, Entry, Switch } from "../shared/entries";
import { BackupDialog } from "#react/backup/backup";
import { closeDialog, closeDialogs, Dialog, openDialog } from "../shared/dialog";
import { AccountKey } from "./device-trust";
import { LinkDialog } from "#react/backup/link";
import { isWebKit } from "../restore/offers";
import { Icon, IconButton } from "#react/shared/icons";
import { moreIcons } from "#react/shared/more-icons";
import { Notifications } from "./notifications";
import { EndSession } from "./end-session";
import { SignOut } from "./sign-out";
import { deviceName } from "#react/security/device-warning";
import { explainPicture, PictureField, type Choice } from "../shared/picture-field";
import { useValue } from "../team/loading";
import { loadPrivacy, savePrivacy, type Privacy } from "./privacy";
import { listIcons } from "#react/shared/list-icons";

/** The browser's offer to install the page, while there is one. */
interface InstallPrompt extends Event {
  prompt(): Promise<void>;
}
let install: InstallPrompt | null = null;
addEventListener("beforeinstallprompt", (event) => {
  event.preventDefault();
  install = event as InstallPrompt;
});

export function Settings(): JSX.Element {
  const own = me.value;
  const others = preference.accounts.value.filter((other) => other.id !== account.value);
  const page = (content: JSX.Element) => (): void => openDialog(content);
  return (
    <Dialog title={t().settings}>
      {own !== null && (
        <button type="button" class="entry own" onClick={page(<Profile />)}>
          <Avatar id={own.id} name={own.name} />
          <span class="lines">
            <bdi class="clip name">{own.name}</bdi>
            <bdi class="clip quiet small">{own.username === null ? own.id : `@${own.username}`}</bdi>
          </span>
          <Icon name="edit" size={18} />
        </button>
      )}
      {durability.value !== "durable" && <p class="quiet small">{durability.value === "evictable" && !isWebKit() ? td().evictable : t().durability[durability.value]}</p>}
      <ul class="entries">
        <Entry icon={listIcons.person} label={td().account} open={page(<AccountPage />)} />
        <Entry icon="eye" label={td().appearance} open={page(<Appearance />)} />
        <Entry icon={moreIcons.bell} label={td().notifications} open={page(<Notifications />)} />
        <Entry icon="lock" label={td().privacy} open={page(<PrivacyPage />)} />
        <Entry icon={moreIcons.device} label={td().sessions} open={page(<Sessions />)} />
        <Entry icon={listIcons.archive} label={td().backup} open={page(<BackupDialog />)} />
        {!isGuest.value && <Entry icon={moreIcons.trash} label={tt().deletion.list} open={page(<DeletedThreads />)} />}
        {!isGuest.value && <AdminEntry />}
        {install !== null && <Entry icon={moreIcons.install} label={td().install} open={() => void install?.prompt()} />}
      </ul>
      <h3 class="part">{td().accounts}</h3>
      <ul class="entries">
        {others.map((other) => (
          <li key={other.id}>
            <button
              type="button"
              class="entry"
              onClick={() => {
                closeDialogs();
                go({ page: "list" });
                void openAccount(other);
              }}
            >
              <Avatar id={other.name} name={other.name} size="s" />
              <bdi class="grow clip">{other.name}</bdi>
            </button>
          </li>
        ))}
        <Entry
          icon={moreIcons.plus}
          label={td().addAccount}
          open={() => {
            closeDialogs();
            void addAccount();
          }}
        />
        <li>
          <button type="button" class="entry danger" onClick={page(<SignOut />)}>
            <Icon name="leave" />
            {td().signOut}
          </button>
        </li>
      </ul>
    </Dialog>
  );
}

function Profile(): JSX.Element {
  const own = me.value;
  const [name, setName] = useState(own?.name ?? "");
  const [picture, setPicture] = useState<Choice>(undefined);
  const [cutting, setCutting] = useState(false);
  const [busy, setBusy] = useState(false);
  const managed = useValue(() => api.get("/v1/users/me")).value?.managed_fields ?? [];
  const isNameManaged = managed.includes("display_name");
  const save = async (): Promise<void> => {
    setBusy(true);
    try {
      await call("saveProfile", { name: isNameManaged ? undefined : name.trim(), picture: picture && picture.blob });
      closeDialog();
      say(td().saved);
    } catch (error) {
      say(picture ? explainPicture(error) : explain(error));
      setBusy(false);
    }
  };
  return (
    <Dialog title={td().profile} footer={<button type="button" class="button main" disabled={busy || cutting} onClick={() => void save()}>{t().save}</button>}>
      <div class="stack">
        {own !== null && <PictureField id={own.id} letters={initials(name || own.name)} picture={own.picture} choice={picture} onChoose={setPicture} onBusy={setCutting} />}
        <label class="field">
          <span>{tlabel().displayName}</span>
          <input class="input" value={isNameManaged ? own?.name : name} readOnly={isNameManaged} maxLength={100} onInput={(event) => setName(event.currentTarget.value)} />
          {isNameManaged && <span class="hint">{td().managedField}</span>}
        </label>
        {own !== null && own.username !== null && <p class="quiet small">{t().username}: <bdi>@{own.username}</bdi></p>}
      </div>
    </Dialog>
  );
}

function Appearance(): JSX.Element {
  const themes = td().themes;
  return (
    <Dialog title={td().appearance}>
      <div class="stack">
        <Choices label={td().theme} value={preference.theme.value} options={[["system", themes.system], ["light", themes.light], ["dark", themes.dark]]} onChange={(value) => (preference.theme.value = value)} />
        <Choices label={td().messageLayout} value={preference.messageLayout.value} options={(["auto", "compact", "bubbles"] as const).map((layout) => [layout, td().messageLayouts[layout]] as const)} onChange={(value) => (preference.messageLayout.value = value)} />
        <LanguageChoice />
      </div>
    </Dialog>
  );
}

function PrivacyPage(): JSX.Element {
  const [privacy, setPrivacy] = useState<Privacy | null>(null);
  const changes = useRef(0);
  const saving = useRef(Promise.resolve());
  const [blocked, setBlocked] = useState<readonly string[]>([]);
  const [wrong, setWrong] = useState("");
  useEffect(() => {
    Promise.all([loadPrivacy(), call("blocks", {})]).then(
      ([loaded, users]) => {
        setPrivacy(loaded);
        setBlocked(users);
      },
      (error: unknown) => setWrong(explain(error)),
    );
  }, []);
  const change = (next: Partial<Privacy>): void => {
    if (privacy === null) return;
    setPrivacy({ ...privacy, ...next });
    const turn = ++changes.current;
    // The server may change a related setting too, so its state replaces the displayed one after the last change.
    saving.current = saving.current.then(async () => {
      const isSaved = await savePrivacy(next).then(() => true, (error: unknown) => (say(explain(error)), false));
      const stored = await loadPrivacy().catch(() => (isSaved ? null : privacy));
      if (stored !== null && turn === changes.current) setPrivacy(stored);
    });
  };
  const froms = td().contactFroms;
  return (
    <Dialog title={td().privacy}>
      {wrong !== "" && <p class="wrong" role="alert">{wrong}</p>}
      {privacy !== null && (
        <div class="stack">
          <Switch checked={privacy.onlineStatus} onChange={(onlineStatus) => change({ onlineStatus })}>{td().showPresence}</Switch>
          <Switch checked={privacy.lastSeen} onChange={(lastSeen) => change({ lastSeen })} hint={td().showPresenceHint}>{td().showLastSeen}</Switch>
          <Switch checked={privacy.readReceipts} onChange={(readReceipts) => change({ readReceipts })} hint={td().readReceiptsHint}>{td().readReceipts}</Switch>
          <Switch checked={privacy.search} onChange={(search) => change({ search })}>{td().findable}</Switch>
          <Choices label={td().contactFrom} value={privacy.contacts} options={[["everyone", froms.everyone], ["known", froms.known], ["nobody", froms.nobody]]} onChange={(contacts) => change({ contacts })} />
          <h3 class="part">{td().blocked}</h3>
          {blocked.length === 0 && <p class="quiet small">{td().noneBlocked}</p>}
          <ul>
            {blocked.map((user) => (
              <li key={user} class="row">
                <Avatar id={user} name={nameOf(user)} size="s" />
                <bdi class="grow clip">{nameOf(user)}</bdi>
                <button type="button" class="link small" onClick={() => void attempt("block", { user, on: false }).then(() => setBlocked(blocked.filter((other) => other !== user)))}>{t().unblock}</button>
              </li>
            ))}
          </ul>
        </div>
      )}
    </Dialog>
  );
}

const nameOfSession = (session: SessionList["sessions"][number]): string => session.name ?? deviceName(ui.value, { device: session.device_id, type: session.device_type, platform: session.platform });

function Sessions(): JSX.Element {
  const [sessions, setSessions] = useState<SessionList["sessions"]>([]);
  const [wrong, setWrong] = useState("");
  const load = (): void => void api.get("/v1/users/me/sessions").then((page) => setSessions(page.sessions), (error: unknown) => setWrong(explain(error)));
  useEffect(load, [asking.value.length]);
  // A device that signed in long ago can request a link at any time, and no frame reports that.
  useEffect(() => {
    const look = (): void => void call("asking", {}).catch(() => undefined);
    look();
    const timer = setInterval(look, 3_000);
    return () => clearInterval(timer);
  }, []);
  return (
    <Dialog title={td().sessions}>
      <div role="status">
        {asking.value.map((device) => {
          const name = deviceName(ui.value, device);
          return (
            <div key={device.device} class="offer inside">
              <span class="grow">{td().asksForMessages(name)}</span>
              <button type="button" class="button main" onClick={() => openDialog(<LinkDialog device={device.device} name={name} />)}>{td().unverified.approve}</button>
            </div>
          );
        })}
      </div>
      {wrong !== "" && <p class="wrong" role="alert">{wrong}</p>}
      <ul class="entries">
        {sessions.map((session) => (
          <li key={session.device_id} class="entry">
            <Icon name={session.kind === "app" || session.kind === "api_key" ? moreIcons.apps : moreIcons.device} />
            <span class="lines">
              <bdi class="clip">{nameOfSession(session)}</bdi>
              <span class="quiet small">{session.kind === "app" && `${td().appDevice} · `}{session.kind === "api_key" && `${td().keyDevice} · `}{session.current ? td().thisDevice : td().lastUsed(when(Date.parse(session.last_used_at)))}</span>
              {unverified.value.some(({ device }) => device === session.device_id) && <span class="danger small">{td().unverifiedDevice}</span>}
            </span>
            {!session.current && <IconButton icon="leave" label={td().endSession(nameOfSession(session))} onClick={() => openDialog(<EndSession session={session} name={nameOfSession(session)} onEnded={load} />)} />}
          </li>
        ))}
      </ul>
      <AccountKey />
    </Dialog>
  );
}
