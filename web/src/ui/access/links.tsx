// The links of an account and their history, for its owner and for admins.

import type { AccessChange, AccountAccess, AttributedLink } from "messenger-sdk";
import { failureOf } from "messenger-sdk/chat";
import type { ComponentChildren, JSX } from "preact";
import { api } from "../../state/api";
import { explain, say } from "../../state/store";
import { OwnIntegrations } from "../settings/own-integrations";
import { ask, closeDialogs, Dialog } from "../shared/dialog";
import { perform, Progress, useValue, type Loaded } from "../team/loading";
import { accessChanges, Change, linkName, origin, undoHint, words } from "./change";
import { LinkButtons } from "./linking";
import { Decision } from "./review";

interface Props {
  access: Loaded<AccountAccess>;
  linkActions?(link: AttributedLink): ComponentChildren;
  changeActions(change: AccessChange): ComponentChildren;
  children?: ComponentChildren;
}

function Links({ access, linkActions, changeActions, children }: Props): JSX.Element {
  const { links = [], changes = [] } = access.value ?? {};
  return (
    <Dialog title={words().title}>
      <Progress of={access} />
      {access.value && <p class="quiet small">{links.length > 0 ? words().linksHint : words().noLinks}</p>}
      <ul aria-label={words().title}>
        {links.map((item) => {
          const change = changes.find(({ change_id }) => change_id === item.change_id);
          return (
            <li key={linkName(item.link)} class="access-item">
              <strong>
                <bdi>{linkName(item.link)}</bdi>
              </strong>
              <bdi class="quiet small">{change ? origin(change) : words().noRecord}</bdi>
              <div class="row">{linkActions?.(item)}</div>
            </li>
          );
        })}
      </ul>
      {children}
      {changes.length > 0 && <h3 class="part">{words().history}</h3>}
      <ul aria-label={words().history}>
        {[...changes].reverse().map((change) => (
          <Change key={change.change_id} change={change}>
            {changeActions(change)}
          </Change>
        ))}
      </ul>
    </Dialog>
  );
}

export function OwnLinks(): JSX.Element {
  const access = useValue(() => accessChanges.own());
  const undo = (change: AccessChange): void =>
    void accessChanges
      .undoOwn(change)
      .then(closeDialogs, (error: unknown) => say(failureOf(error).code === "forbidden" ? words().askAdmin : explain(error)));
  const unlink = async (provider: string): Promise<void> => {
    await api.delete("/v1/users/me/identities/{provider}", { path: { provider } });
    const { sessions } = await api.get("/v1/users/me/sessions");
    for (const { device_id, kind, current } of sessions)
      if (!current && kind !== "api_key") await api.delete("/v1/users/me/sessions/{device_id}", { path: { device_id } });
  };
  const endButton = (hint: string, end: () => void, details?: JSX.Element): JSX.Element => (
    <button type="button" class="button danger" onClick={() => ask(words().endAsk, hint, words().end, end, details)}>
      {words().end}
    </button>
  );
  const linkActions = ({ link: { protocol, provider }, change_id }: AttributedLink): ComponentChildren =>
    !change_id &&
    protocol === "oidc" &&
    provider &&
    endButton(words().unlinkHint, () => perform(unlink(provider), access.reload), <OwnIntegrations sparesThisDevice />);
  const changeActions = (change: AccessChange): ComponentChildren => {
    if (change.undone_at) return null;
    if (change.kind !== "relink") return <span class="quiet small">{words().askAdmin}</span>;
    return endButton(`${undoHint(change)} ${words().endHint}`, () => undo(change));
  };
  return (
    <Links access={access} linkActions={linkActions} changeActions={changeActions}>
      {access.value && <LinkButtons links={access.value.links} />}
    </Links>
  );
}

export function UserLinks({ user }: { user: string }): JSX.Element {
  const access = useValue(() => accessChanges.of(user), user);
  return <Links access={access} changeActions={(change) => <Decision change={change} onDone={access.reload} />} />;
}
