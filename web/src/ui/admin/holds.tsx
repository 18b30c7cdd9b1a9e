// Legal holds: places them on people's direct chats, and lists and releases those on people and on single chats.

import type { UserHold } from "messenger-sdk/team";
import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import { ta } from "../../i18n/admin";
import { tv } from "../../i18n/oversight";
import { tt } from "../../i18n/team";
import { api } from "../../state/api";
import { nameOf, people as profiles } from "../../state/store";
import { ask, Dialog, openDialog } from "../shared/dialog";
import { typed, useForm, Wrong } from "../shared/form";
import { ListEnd, usePaged } from "../team/loading";
import { PreservedLink } from "../team/preserved";
import { holds } from "../team/requests";
import { originOf, REASON_MAX, release } from "../team/retention";
import { AccountsField, type Chosen } from "./organization/choosers";
import { act, loadNames } from "./parts";

/** The maximum number of people that can be selected at once. */
const CHOSEN_MAX = 20;

const pageAt = (cursor: string | null): { page_size: number; cursor?: string } => ({ page_size: 50, ...(cursor !== null && { cursor }) });

/** Deleted accounts all have the same name. */
const heldName = (user: string): string => (profiles.value.get(user)?.deleted ? `${nameOf(user)} (${user})` : nameOf(user));

async function heldUsers(): Promise<Set<string>> {
  const held = new Set<string>();
  let cursor: string | null = null;
  do {
    const page: { user_holds: UserHold[]; next_cursor: string | null } = await api.get("/v1/admin/user-holds", { query: pageAt(cursor) });
    for (const { user_id } of page.user_holds) held.add(user_id);
    cursor = page.next_cursor;
  } while (cursor !== null);
  return held;
}

function NewHold({ onChange }: { onChange(): void }): JSX.Element {
  const element = useRef<HTMLFormElement>(null);
  const [people, setPeople] = useState<readonly Chosen[]>([]);
  const form = useForm(async (data) => {
    const reason = typed(data, "reason").trim();
    try {
      // Placing a hold again replaces its reason, so an empty field would erase it.
      const unchanged = reason === "" ? await heldUsers() : undefined;
      for (const person of people) {
        if (!unchanged?.has(person.id))
          await api.put("/v1/admin/user-holds/{user_id}", { path: { user_id: person.id }, body: reason === "" ? {} : { reason } });
        // After a failure, the form lists only the people who are not held yet.
        setPeople((chosen) => chosen.filter((other) => other !== person));
      }
      element.current?.reset();
    } finally {
      onChange();
    }
  }, ta().errors);
  return (
    <form ref={element} class="stack admin-card" onSubmit={form.submit}>
      <p class="quiet small">{tv().holdHint}</p>
      <AccountsField chosen={people} most={CHOSEN_MAX} onChange={setPeople} />
      <label class="field">
        <span>{tt().holdReason}</span>
        <input class="input" name="reason" dir="auto" maxLength={REASON_MAX} autocomplete="off" {...form.mark("reason")} />
      </label>
      <Wrong form={form} />
      <button class="button main" disabled={form.busy || people.length === 0}>
        {tt().placeHold}
      </button>
    </form>
  );
}

function HeldChats({ user }: { user: string }): JSX.Element {
  const list = usePaged(async (cursor) => {
    const page = await api.get("/v1/admin/user-holds/{user_id}/threads", { path: { user_id: user }, query: pageAt(cursor) });
    loadNames(page.threads.flatMap(({ participant_ids }) => participant_ids));
    return { items: page.threads, next: page.next_cursor };
  });
  return (
    <Dialog title={tv().coveredChats}>
      <ul class="people">
        {list.items.map(({ thread_id, participant_ids, encryption }) => (
          <li key={thread_id} class="person">
            <span class="lines">
              <bdi class="name">{participant_ids.map(nameOf).join(", ")}</bdi>
              {encryption === "e2e" && <span class="quiet small">{tv().onlyCiphertext}</span>}
              <PreservedLink id={thread_id} />
            </span>
          </li>
        ))}
      </ul>
      <ListEnd list={list} empty={tv().noCoveredChats} />
    </Dialog>
  );
}

interface RowProps {
  name: string;
  hold: Pick<UserHold, "reason" | "placed_by" | "created_at">;
  link: JSX.Element;
  onRelease(): void;
}

function HoldRow({ name, hold, link, onRelease }: RowProps): JSX.Element {
  return (
    <li class="person">
      <span class="lines">
        <bdi class="clip name">{name}</bdi>
        {hold.reason !== null && <bdi class="description small">{hold.reason}</bdi>}
        <span class="quiet small">{originOf(hold)}</span>
        {link}
      </span>
      <button type="button" class="button" aria-label={`${tt().release}: ${name}`} onClick={onRelease}>
        {tt().release}
      </button>
    </li>
  );
}

export function Holds(): JSX.Element {
  const people = usePaged(async (cursor) => {
    const page = await api.get("/v1/admin/user-holds", { query: pageAt(cursor) });
    loadNames(page.user_holds.flatMap(({ user_id, placed_by }) => [user_id, placed_by]));
    return { items: page.user_holds, next: page.next_cursor };
  });
  const chats = usePaged((cursor) => holds.list(cursor));
  const releaseUser = (user_id: string): void =>
    ask(tt().releaseAsk, `${tt().releaseHint} ${tt().otherHoldsStay}`, tt().release, () =>
      act(api.delete("/v1/admin/user-holds/{user_id}", { path: { user_id } }), people.reload),
    );
  const chatsOf = (user: string): JSX.Element => (
    <span>
      <button type="button" class="link" onClick={() => openDialog(<HeldChats user={user} />)}>
        {tv().coveredChats}
      </button>
    </span>
  );
  return (
    <>
      <NewHold onChange={people.reload} />
      <h3 class="part">{tv().heldPeople}</h3>
      <ul class="people" aria-label={tv().heldPeople}>
        {people.items.map((hold) => (
          <HoldRow
            key={hold.user_id}
            name={heldName(hold.user_id)}
            hold={hold}
            link={chatsOf(hold.user_id)}
            onRelease={() => releaseUser(hold.user_id)}
          />
        ))}
      </ul>
      <ListEnd list={people} empty={tv().noHeldPeople} />
      <h3 class="part">{tv().heldChats}</h3>
      <ul class="people" aria-label={tv().heldChats}>
        {chats.items.map((hold) => (
          <HoldRow
            key={hold.thread_id}
            name={hold.title ?? hold.thread_id}
            hold={hold}
            link={<PreservedLink id={hold.thread_id} />}
            onRelease={() => release(hold, chats.reload)}
          />
        ))}
      </ul>
      <ListEnd list={chats} empty={tt().noHolds} />
    </>
  );
}
