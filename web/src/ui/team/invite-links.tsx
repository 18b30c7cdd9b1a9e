// Creates, lists and revokes the invite links of a group or channel.
//
// Owns: a link's options and its address.
// Must not know: how a link is accepted.
// Invariant: a code is displayed once and is not stored. It is in the fragment of the link, which browsers do not send to servers.

import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { duration } from "../../i18n";
import { tlabel } from "../../i18n/labels";
import { td } from "../../i18n/dialogs";
import { dateTime, tt } from "../../i18n/team";
import type { Thread } from "messenger-sdk/chat";
import { nameOf, ui } from "../../state/store";
import { AdditionWarning } from "#react/security/membership";
import { copy } from "#react/shared/copy";
import { ask, Dialog } from "../shared/dialog";
import { Switch } from "../shared/entries";
import { typed, useForm, Wrong } from "../shared/form";
import { IconButton } from "#react/shared/icons";
import { moreIcons } from "#react/shared/more-icons";
import { Code } from "../shared/qr";
import { ListEnd, perform, usePaged, useThreadChanges } from "./loading";
import { invites, type Invite } from "./requests";

const DAY = 86_400;
/** 0 means unlimited in both lists. */
const LIFETIMES = [3600, DAY, 7 * DAY, 30 * DAY, 0];
const USE_LIMITS = [0, 1, 5, 10, 25, 100];

/** A stable ref callback runs only when its element is added. */
function focusOnce(input: HTMLInputElement | null): void {
  input?.focus();
}

function NewLink({ thread, onCreated }: { thread: Thread; onCreated(invite: Invite & { code: string }): void }): JSX.Element {
  const [needsApproval, setNeedsApproval] = useState(false);
  const [lifetime, setLifetime] = useState(7 * DAY);
  const form = useForm(async (data) => {
    const uses = Number(typed(data, "uses"));
    onCreated(await invites.create(thread.id, { ...(lifetime > 0 && { expires_in_seconds: lifetime }), ...(uses > 0 && { max_uses: uses }), requires_approval: needsApproval }));
  }, { ...tt().errors, quota_exceeded: tt().tooManyLinks });
  return (
    <form class="stack" onSubmit={form.submit}>
      <p class="quiet">{tt().linksHint} {!thread.readable && tt().linksEncryptedHint}</p>
      <AdditionWarning thread={thread} />
      <div class="pair">
        <label class="field">
          <span>{tt().expiresAfter}</span>
          <select class="input" value={lifetime} onChange={(event) => setLifetime(Number(event.currentTarget.value))}>
            {LIFETIMES.map((seconds) => <option key={seconds} value={seconds}>{seconds === 0 ? tt().never : duration(seconds)}</option>)}
          </select>
        </label>
        <label class="field">
          <span>{tt().useLimit}</span>
          <select class="input" name="uses">
            {USE_LIMITS.map((count) => <option key={count} value={count}>{count === 0 ? tt().noLimit : tt().uses(count)}</option>)}
          </select>
        </label>
      </div>
      <Switch checked={needsApproval} onChange={setNeedsApproval} hint={tt().approvalHint}>{tt().approval}</Switch>
      <Wrong form={form} />
      <button class="button main" disabled={form.busy}>{tt().createLink}</button>
    </form>
  );
}

function CreatedLink({ code, onDone }: { code: string; onDone(): void }): JSX.Element {
  const url = `${location.origin}${location.pathname}#invite=${encodeURIComponent(code)}`;
  // In a signed group, the key that signs a join follows a dot.
  const hasSecret = code.includes(".");
  return (
    <div class="stack created-link">
      <Code text={url} label={tt().linkAsCode} />
      <div class="field">
        <span><label for="invite-link">{tt().inviteLink}</label></span>
        <span class="with-button">
          <input id="invite-link" class="input" readOnly value={url} aria-describedby="invite-link-hint" ref={focusOnce} onFocus={(event) => event.currentTarget.select()} />
          <IconButton icon="copy" label={tt().copyLink} onClick={() => void copy(ui.value, url)} />
        </span>
        <span id="invite-link-hint" class="hint">{tt().linkOnce} {hasSecret && tt().keepLinkSecret}</span>
      </div>
      <button type="button" class="button" onClick={onDone}>{tlabel().done}</button>
    </div>
  );
}

function validityOf({ expires_at }: Invite): string {
  if (expires_at === null) return tt().neverExpires;
  const at = Date.parse(expires_at);
  return at <= Date.now() ? tt().expired : tt().expiresAt(dateTime(at));
}

export function InviteLinks({ thread }: { thread: Thread }): JSX.Element {
  const list = usePaged(() => invites.list(thread.id));
  useThreadChanges(thread.id, list.reload);
  const [created, setCreated] = useState<(Invite & { code: string }) | null>(null);
  const revoke = async ({ id }: Invite): Promise<void> => {
    await invites.revoke(thread.id, id);
    setCreated((shown) => (shown?.id === id ? null : shown));
  };
  const show = (invite: Invite & { code: string }): void => {
    setCreated(invite);
    list.reload();
  };
  return (
    <Dialog title={tt().inviteLinks}>
      {created === null ? <NewLink thread={thread} onCreated={show} /> : <CreatedLink code={created.code} onDone={() => setCreated(null)} />}
      <h3 class="part">{tt().existingLinks}</h3>
      <ul class="people">
        {list.items.map((invite) => {
          const origin = tt().linkBy(nameOf(invite.created_by), dateTime(Date.parse(invite.created_at)));
          return (
            <li key={invite.id} class="person">
              <span class="lines">
                <span class="name">{validityOf(invite)}</span>
                <span class="quiet small">{tt().used(invite.uses, invite.max_uses)}{invite.requires_approval && ` · ${tt().needsApproval}`}</span>
                <bdi class="clip quiet small">{origin}</bdi>
              </span>
              <IconButton icon={moreIcons.trash} label={`${td().revoke}: ${origin}`} onClick={() => ask(tt().revokeAsk, tt().revokeHint, td().revoke, () => perform(revoke(invite), list.reload))} />
            </li>
          );
        })}
      </ul>
      <ListEnd list={list} empty={tt().noLinks} />
    </Dialog>
  );
}
