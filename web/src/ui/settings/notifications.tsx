// Settings of notifications: whether this browser shows any, and what this person wants to be notified of on all devices.

import type { NotificationPreferences, QuietHours } from "messenger-sdk";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { td } from "../../i18n/dialogs";
import { isWoken, wanted } from "../../state/notifications";
import { preference } from "../../state/preferences";
import { call, chat, explain, say } from "../../state/store";
import { Dialog } from "../shared/dialog";
import { Choices, Switch } from "../shared/entries";

type Kind = "all" | "direct" | "groups" | "none";

function kindOf({ all, direct, groups }: NotificationPreferences): Kind {
  if (!all || (!direct && !groups)) return "none";
  return direct && groups ? "all" : direct ? "direct" : "groups";
}

const KINDS: Record<Kind, Pick<NotificationPreferences, "all" | "direct" | "groups">> = {
  all: { all: true, direct: true, groups: true },
  direct: { all: true, direct: true, groups: false },
  groups: { all: true, direct: false, groups: true },
  none: { all: false, direct: true, groups: true },
};

const quietNights = (): QuietHours => ({ from: "22:00", to: "07:00", time_zone: Intl.DateTimeFormat().resolvedOptions().timeZone });

/** Changes are saved one after the other, so that the last one stays. */
let saving: Promise<unknown> = Promise.resolve();

export function Notifications(): JSX.Element {
  const [denied, setDenied] = useState(!("Notification" in window) || Notification.permission === "denied");
  const change = async (on: boolean): Promise<void> => {
    if (on && Notification.permission !== "granted" && (await Notification.requestPermission()) !== "granted") {
      setDenied(true);
      return;
    }
    preference.notify.value = on;
  };
  const isOn = preference.notify.value && !denied;
  return (
    <Dialog title={td().notifications}>
      <div class="stack">
        <Switch checked={isOn} onChange={(on) => void change(on)}>{td().notify}</Switch>
        {denied && <p class="wrong">{td().notifyDenied}</p>}
        {isOn && isWoken.value === false && <p class="quiet small">{td().notifyOpenOnly}</p>}
        <Wishes />
      </div>
    </Dialog>
  );
}

function Wishes(): JSX.Element | null {
  const [wishes, setWishes] = useState<NotificationPreferences | null>(null);
  const [wrong, setWrong] = useState("");
  useEffect(() => {
    chat.peek().api.get("/v1/notifications/preferences").then((stored) => setWishes((wanted.value = stored)), (error: unknown) => setWrong(explain(error)));
  }, []);
  if (wishes === null) return wrong === "" ? null : <p class="wrong" role="alert">{wrong}</p>;
  const change = (next: Partial<NotificationPreferences>): void => {
    const changed = { ...wishes, ...next };
    setWishes(changed);
    const failed = (error: unknown): void => {
      setWishes(wanted.peek());
      say(explain(error));
    };
    saving = saving.then(() => call("want", changed)).catch(failed);
  };
  const kinds = td().notifyAbouts;
  const quiet = wishes.quiet_hours;
  const time = (end: "from" | "to", label: string): JSX.Element => (
    <label class="field grow">
      <span>{label}</span>
      <input
        type="time"
        class="input"
        required
        value={quiet?.[end]}
        onChange={({ currentTarget: { value } }) => value !== "" && change({ quiet_hours: { ...quietNights(), ...quiet, time_zone: quietNights().time_zone, [end]: value } })}
      />
    </label>
  );
  return (
    <>
      <h3 class="part">{td().onAllDevices}</h3>
      <Choices label={td().notifyAbout} value={kindOf(wishes)} options={(["all", "direct", "groups", "none"] as const).map((kind) => [kind, kinds[kind]])} onChange={(kind) => change(KINDS[kind])} />
      <Switch checked={quiet !== null} onChange={(on) => change({ quiet_hours: on ? quietNights() : null })} hint={td().quietHoursHint}>{td().quietHours}</Switch>
      {quiet !== null && (
        <div class="row">
          {time("from", td().from)}
          {time("to", td().to)}
        </div>
      )}
    </>
  );
}
