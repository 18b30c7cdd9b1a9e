// Begins a conversation: with one person, or a group.

import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import { t } from "../../i18n";
import { td } from "../../i18n/dialogs";
import { tt } from "../../i18n/team";
import type { Kind } from "messenger-sdk/chat";
import { dialogs, go } from "../../state/route";
import { call, explain, isGuest } from "../../state/store";
import { closeDialogs, Dialog, openDialog } from "../shared/dialog";
import { RestoreDialog } from "#react/backup/restore";
import { Icon } from "#react/shared/icons";
import { PeoplePicker } from "../shared/people-picker";
import { NewChannel } from "../team/channels";
import { useValue } from "../team/loading";
import { channels } from "../team/requests";
import { KindChoice, useKinds } from "./kind-choice";
import { openDirect } from "./write-to";

export function NewChat(): JSX.Element {
  const [wrong, setWrong] = useState("");
  const kinds = useKinds();
  const [kind, setKind] = useState<Kind>("e2e");
  const hasChannels = useValue(() => channels.canCreate()).value;
  const open = async (user: string): Promise<void> => {
    try {
      await openDirect(user, kind === "server" || "auto");
    } catch (error) {
      // An existing conversation opens even if its kind can no longer be created.
      setWrong(kinds.includes(kind) ? explain(error) : td().chooseKind);
    }
  };
  return (
    <Dialog title={t().newChat}>
      {!isGuest.value && (
        <button type="button" class="person" onClick={() => openDialog(<NewGroup first={kind} />)}>
          <span class="avatar m h0"><Icon name="people" /></span>
          <span class="grow name">{t().newGroup}</span>
          <Icon name="forward" size={18} />
        </button>
      )}
      {hasChannels && !isGuest.value && (
        <button type="button" class="person" onClick={() => openDialog(<NewChannel />)}>
          <span class="avatar m h0 channel"><Icon name="hash" /></span>
          <span class="grow name">{tt().newChannel}</span>
          <Icon name="forward" size={18} />
        </button>
      )}
      <KindChoice kinds={kinds} value={kind} onChange={setKind} />
      {wrong !== "" && <p class="wrong" role="alert">{wrong}</p>}
      <PeoplePicker onPick={(person) => void open(person.id)} />
    </Dialog>
  );
}

/** A group cannot become signed later, so an unlinked device offers linking first. */
function UnsignedWarning(): JSX.Element | null {
  // The check is repeated when the dialog for linking closes.
  const isLinked = useValue(() => call("hasAccountKey", {}), String(dialogs.value.length)).value;
  if (isLinked !== false) return null;
  return (
    <p class="wrong" role="note">
      {tt().willBeUnsigned} <button type="button" class="link" onClick={() => openDialog(<RestoreDialog />)}>{td().linkDevice}</button>
    </p>
  );
}

function NewGroup({ first }: { first: Kind }): JSX.Element {
  const kinds = useKinds();
  const [kind, setKind] = useState(first);
  const [chosen, setChosen] = useState<readonly string[]>([]);
  const [title, setTitle] = useState("");
  const [wrong, setWrong] = useState("");
  const [busy, setBusy] = useState(false);
  // The same at every try, so that one click makes one group.
  const key = useRef(Array.from(crypto.getRandomValues(new Uint32Array(4)), (part) => part.toString(36)).join(""));
  const create = async (): Promise<void> => {
    setBusy(true);
    try {
      const { thread } = await call("group", { key: key.current + kind, title: title.trim(), members: [...chosen], signed: true, readable: kind === "server" });
      closeDialogs();
      go({ page: "thread", thread });
    } catch (error) {
      setWrong(explain(error));
      setBusy(false);
    }
  };
  const toggle = (id: string): void => setChosen(chosen.includes(id) ? chosen.filter((other) => other !== id) : [...chosen, id]);
  return (
    <Dialog
      title={t().newGroup}
      footer={
        <>
          <span class="grow quiet small">{td().chosen(chosen.length)}</span>
          <button type="button" class="button main" disabled={busy || !kinds.includes(kind) || chosen.length === 0 || title.trim() === ""} onClick={() => void create()}>{td().create}</button>
        </>
      }
    >
      <div class="stack">
        <label class="field">
          <span>{td().groupName}</span>
          <input class="input" value={title} maxLength={100} onInput={(event) => setTitle(event.currentTarget.value)} />
        </label>
        <KindChoice kinds={kinds} value={kind} onChange={setKind} />
        {kind === "e2e" && <UnsignedWarning />}
        {wrong !== "" && <p class="wrong" role="alert">{wrong}</p>}
        <PeoplePicker chosen={chosen} onPick={(person) => toggle(person.id)} />
      </div>
    </Dialog>
  );
}
