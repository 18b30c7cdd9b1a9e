// The API client and the controls that the administration pages share.

import { fileSize } from "#react/files/format";
import { Administration, type ManagedAccount } from "messenger-sdk/team";
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useId, useRef } from "preact/hooks";
import { failureOf } from "messenger-sdk/chat";
import { ta } from "../../i18n/admin";
import { dateTime } from "../../i18n/team";
import { api } from "../../state/api";
import { call, explain, say, ui } from "../../state/store";
import { copy } from "#react/shared/copy";
import { Icon, IconButton } from "#react/shared/icons";
import { listIcons } from "#react/shared/list-icons";

export const DAY = 86_400;
export const admin = new Administration(api);

export const dateOf = (timestamp: string): string => dateTime(Date.parse(timestamp));
export const accountName = (account: ManagedAccount): string => account.display_name ?? account.username ?? account.user_id;

/** Starts loading the profiles of users, who are displayed by id until then. */
export function loadNames(users: readonly (string | undefined)[]): void {
  call("wantPeople", { users: [...new Set(users.filter((user) => user !== undefined))] }).catch(() => undefined);
}

/** Displays the error of a request that has no form. `then` runs in either case, because a failure often means that the page is outdated. */
export function act(request: Promise<unknown>, then?: () => void, own: Record<string, string> = {}): void {
  const sentences: Record<string, string> = { ...ta().errors, ...own };
  void request.catch((error: unknown) => say(sentences[failureOf(error).code] ?? explain(error))).then(then);
}

/** A value to copy. A secret is displayed once, so it receives the focus and can be copied immediately. */
export function Copyable({ label, value, hint, isSecret = false }: { label: string; value: string; hint?: string; isSecret?: boolean }): JSX.Element {
  const id = useId();
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => void (isSecret && input.current?.focus()), [value]);
  return (
    <div class={isSecret ? "field secret" : "field"}>
      <span><label for={id}>{label}</label></span>
      <span class="with-button" dir="ltr">
        <input id={id} ref={input} class="input" readOnly value={value} aria-describedby={hint && `${id}-hint`} onFocus={(event) => event.currentTarget.select()} />
        <IconButton icon="copy" label={`${ta().copy}: ${label}`} onClick={() => void copy(ui.value, value)} />
      </span>
      {hint && <span id={`${id}-hint`} class="hint">{hint}</span>}
    </div>
  );
}

export const Secret = (props: { label: string; value: string; hint: string }): JSX.Element => <Copyable {...props} isSecret />;

/** Terms and their values. An entry that is `false` is omitted. */
export function Facts({ of }: { of: readonly (readonly [string, ComponentChildren] | false)[] }): JSX.Element {
  return <dl class="admin-facts">{of.map((fact) => fact && <div key={fact[0]}><dt>{fact[0]}</dt><dd><bdi>{fact[1]}</bdi></dd></div>)}</dl>;
}

export function Chips<T extends string>({ label, value, options, onChange }: { label: string; value: T; options: Record<T, string>; onChange(value: NoInfer<T>): void }): JSX.Element {
  return (
    <div class="chips" role="group" aria-label={label}>
      {(Object.keys(options) as T[]).map((option) => (
        <button key={option} type="button" class="chip" aria-pressed={option === value} onClick={() => onChange(option)}>{options[option]}</button>
      ))}
    </div>
  );
}

export function Select<T extends string | number>({ label, value, options, onChange }: { label: string; value: T; options: readonly (readonly [T, string])[]; onChange(value: NoInfer<T>): void }): JSX.Element {
  return (
    <label class="field">
      <span>{label}</span>
      <select class="input" value={value} onChange={(event) => onChange(options[event.currentTarget.selectedIndex]?.[0] ?? value)}>
        {options.map(([option, text]) => <option key={option} value={option}>{text}</option>)}
      </select>
    </label>
  );
}

export function SearchField({ label, value, onInput }: { label: string; value: string; onInput(value: string): void }): JSX.Element {
  // The server accepts 256 bytes, and a UTF-16 code unit takes up to three.
  return (
    <label class="search">
      <Icon name={listIcons.search} size={18} />
      <input type="search" placeholder={label} aria-label={label} maxLength={85} value={value} onInput={(event) => onInput(event.currentTarget.value)} />
    </label>
  );
}

export const roleOptions = (): (readonly [ManagedAccount["role"], string])[] => (["user", "moderator", "admin"] as const).map((role) => [role, ta().roles[role]]);

export const size = (bytes: number): string => fileSize(bytes, ui.value.locale);
