// The maximum age and the legal hold of a channel, which the admin may not have joined.

import type { ManagedChannel } from "messenger-sdk/team";
import type { JSX } from "preact";
import { ta } from "../../i18n/admin";
import { tt } from "../../i18n/team";
import { Dialog } from "../shared/dialog";
import { Progress, useValue } from "../team/loading";
import { retention } from "../team/requests";
import { AgeForm, Hold } from "../team/retention";

function MaxAge({ id }: { id: string }): JSX.Element {
  const ages = useValue(() => retention.get(id));
  if (ages.value === undefined) return <Progress of={ages} />;
  const current = ages.value.max_age_seconds;
  return <AgeForm key={current} label={tt().maxAge} current={current} warning={tt().eraseHint} save={(seconds) => retention.set(id, seconds, true)} onSaved={ages.reload} />;
}

export function ChannelRetention({ channel }: { channel: ManagedChannel }): JSX.Element {
  return (
    <Dialog title={tt().retention}>
      <div class="stack">
        {channel.joined ? <MaxAge id={channel.id} /> : <p class="quiet">{ta().joinForAge}</p>}
        <Hold id={channel.id} />
      </div>
    </Dialog>
  );
}
