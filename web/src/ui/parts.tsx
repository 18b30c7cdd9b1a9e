// What the web client changes in the chat components.

import type { Components } from "messenger-react";
import { preference } from "../state/preferences";
import { isGuest, me } from "../state/store";
import { openPage, withPages } from "./open-page";
import { useLoaded } from "./shared/loaded";
import { OnDemand } from "./shared/on-demand";

export const parts: Components = {
  KeyWarning: ({ Default, news }) => <Default news={news} onVerify={(user) => openPage(({ Verify }) => <Verify user={user} />)} />,
  LinkCode: ({ Default, code }) => (
    <>
      <Default code={code} />
      <OnDemand draw={({ LinkQr }) => <LinkQr code={code} />} />
    </>
  ),
  LinkCodeField: ({ Default, ...props }) => (
    <>
      <Default {...props} />
      <OnDemand draw={({ LinkScanner }) => <LinkScanner onCode={props.onChange} />} />
    </>
  ),
  ProfileCard: ({ Default, user }) => <Default user={user} onMessage={() => withPages(({ writeTo }) => void writeTo(user))} />,
  EmojiPicker: ({ Default, onPick }) => <Default onPick={onPick} history={preference.emoji} />,
  Pins({ Default, thread }) {
    const isAdmin = thread.rules && !thread.left && thread.members.some(({ admin, id }) => admin && id === me.value?.id);
    return (
      <>
        {isAdmin && !isGuest.value && <OnDemand draw={({ JoinRequestsBar }) => <JoinRequestsBar id={thread.id} />} />}
        <Default thread={thread} />
      </>
    );
  },
  Video(props) {
    const loaded = useLoaded(() => import("./conversation/film"));
    return loaded && <loaded.StreamedVideo {...props} />;
  },
};
