// Creates, lists and revokes API keys.
//
// Invariant: a key is displayed once and is not stored.

import type { GrantedScope } from "messenger-sdk/team";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { duration } from "../../i18n";
import { ta } from "../../i18n/admin";
import { me, nameOf } from "../../state/store";
import { ask } from "../shared/dialog";
import { typed, useForm, Wrong } from "../shared/form";
import { IconButton } from "#react/shared/icons";
import { moreIcons } from "#react/shared/more-icons";
import { ListEnd, usePaged } from "../team/loading";
import { ActiveIntegrations, refreshIntegrations } from "./integrations";
import { act, admin, dateOf, DAY, loadNames, Secret, Select } from "./parts";

const SCOPES: GrantedScope[] = ["chat.read", "chat.write", "webhooks", "moderation", "system"];
/** 0 means that the key does not expire. */
const LIFETIMES = [0, 30 * DAY, 90 * DAY, 365 * DAY];

type Created = Awaited<ReturnType<typeof admin.createKey>>;

/** Returns the id of the bot with this username, and creates it if there is none. */
async function botNamed(username: string): Promise<string> {
  let cursor: string | null = null;
  do {
    const page = await admin.users({ q: username }, cursor);
    const bot = page.items.find((account) => account.is_bot && account.username?.toLowerCase() === username.toLowerCase());
    if (bot !== undefined) return bot.user_id;
    cursor = page.next;
  } while (cursor !== null);
  return (await admin.createBot({ username })).user_id;
}

function NewKey({ onCreated }: { onCreated(key: Created): void }): JSX.Element {
  const [owner, setOwner] = useState<"bot" | "me">("bot");
  const [seconds, setSeconds] = useState(0);
  const [scopes, setScopes] = useState<GrantedScope[]>(["chat.write"]);
  const form = useForm(async (data) => {
    const user = owner === "me" ? (me.peek()?.id ?? "") : await botNamed(typed(data, "username").trim());
    onCreated(await admin.createKey({ user_id: user, name: typed(data, "name"), scopes, ...(seconds > 0 && { expires_in_seconds: seconds }) }));
  }, ta().errors);
  const toggle = (scope: GrantedScope): void => setScopes(scopes.includes(scope) ? scopes.filter((other) => other !== scope) : [...scopes, scope]);
  return (
    <form class="stack admin-card" onSubmit={form.submit}>
      <p class="quiet small">{ta().keysHint}</p>
      <div class="admin-fields">
        <label class="field"><span>{ta().keyName}</span><input class="input" name="name" dir="auto" required maxLength={42} autocomplete="off" {...form.mark("name")} /></label>
        <Select label={ta().owner} value={owner} options={[["bot", ta().ownerBot], ["me", ta().ownerMe]]} onChange={setOwner} />
        <Select label={ta().expiresAfter} value={seconds} options={LIFETIMES.map((value) => [value, value === 0 ? ta().never : duration(value)] as const)} onChange={setSeconds} />
      </div>
      {owner === "bot" && (
        <label class="field">
          <span>{ta().botName}</span>
          <input class="input" name="username" required minLength={2} maxLength={32} autocomplete="off" autocapitalize="none" spellcheck={false} {...form.mark("username")} />
          <span class="hint">{ta().botHint}</span>
        </label>
      )}
      <fieldset class="choices">
        <legend>{ta().permissions}</legend>
        {SCOPES.map((scope) => <label key={scope}><input type="checkbox" checked={scopes.includes(scope)} onChange={() => toggle(scope)} />{ta().scopes[scope]}</label>)}
      </fieldset>
      {scopes.length === 0 && <p class="wrong" role="alert">{ta().errors.no_scope}</p>}
      <Wrong form={form} />
      <button class="button main" disabled={form.busy || scopes.length === 0}>{ta().createKey}</button>
    </form>
  );
}

export function Keys(): JSX.Element {
  const [created, setCreated] = useState<Created | null>(null);
  const list = usePaged(async (cursor) => {
    const page = await admin.keys(cursor);
    loadNames(page.items.map(({ user_id }) => user_id));
    return page;
  });
  const show = (key: Created): void => {
    setCreated(key);
    refreshIntegrations();
    list.reload();
  };
  const revoke = async (key: Omit<Created, "key">): Promise<void> => {
    await admin.revokeKey(key);
    refreshIntegrations();
    setCreated((shown) => (shown?.device_id === key.device_id ? null : shown));
  };
  return (
    <>
      <NewKey onCreated={show} />
      {created !== null && <Secret label={ta().key} value={created.key} hint={ta().shownOnce} />}
      <h3 class="part">{ta().existingKeys}</h3>
      <ul class="people" aria-label={ta().existingKeys}>
        {list.items.toSorted((a, b) => b.created_at.localeCompare(a.created_at)).map((key) => {
          const name = key.name ?? ta().unnamedKey;
          const dates = [key.last_used_at === null ? ta().neverUsed : ta().lastUsed(dateOf(key.last_used_at)), key.expires_at !== null && ta().expires(dateOf(key.expires_at))];
          return (
            <li key={`${key.user_id} ${key.device_id}`} class="person">
              <span class="lines">
                <bdi class="clip name">{name}</bdi>
                <span class="quiet small"><bdi>{nameOf(key.user_id)}</bdi> · {key.scopes.map((scope) => ta().scopes[scope] ?? scope).join(", ")}</span>
                <span class="quiet small">{dates.filter(Boolean).join(" · ")}</span>
              </span>
              <IconButton icon={moreIcons.trash} label={`${ta().revoke}: ${name}`} onClick={() => ask(ta().revokeKeyAsk, ta().revokeKeyHint, ta().revoke, () => act(revoke(key), list.reload))} />
            </li>
          );
        })}
      </ul>
      <ListEnd list={list} empty={ta().noKeys} />
      <ActiveIntegrations />
    </>
  );
}
