// The maximum age and the legal hold of a channel, which the admin may not have joined.

import type { ManagedChannel } from "messenger-sdk/team";
import type { JSX } from "preact";
import { tt } from "../../i18n/team";
import { Dialog } from "../shared/dialog";
import { Progress, useValue } from "../team/loading";
import { retention } from "../team/requests";
import { AgeForm, Hold } from "../team/retention";

function MaxAge({ channel: { id, joined } }: { channel: ManagedChannel }): JSX.Element {
  const ages = useValue(() => retention.get(id, !joined));
  if (ages.value === undefined) return <Progress of={ages} />;
  return <AgeForm label={tt().maxAge} setting={ages.value} warning={tt().eraseHint} requests={retention.forThread(id, true)} onSaved={ages.reload} />;
}

export function ChannelRetention({ channel }: { channel: ManagedChannel }): JSX.Element {
  return (
    <Dialog title={tt().retention}>
      <div class="stack">
        <MaxAge channel={channel} />
        <Hold id={channel.id} />
      </div>
    </Dialog>
  );
}
