// Creates, changes and fills the user's own sidebar sections.

import { freshKey } from "messenger-sdk";
import { failureOf, type OwnSection, type Section, type SectionEdit, type Thread } from "messenger-sdk/chat";
import { fit } from "messenger-sdk/text";
import { useEffect, useId, useRef, useState, type ReactElement } from "react";
import { useConversations } from "../hooks/stores.js";
import { ThreadAvatar } from "../shared/avatar.js";
import { useUi, type Ui } from "../shared/context.js";
import { ask, Dialog } from "../shared/dialog.js";
import { focus } from "../shared/dom.js";
import { Icon } from "../shared/icons.js";
import { moreIcons } from "../shared/more-icons.js";
import { KindMark } from "../shared/kind.js";
import { listIcons } from "../shared/list-icons.js";
import type { MenuEvent, MenuItem } from "../shared/overlays.js";
import strings from "../strings/generated/sections.js";
import { stringsOf } from "../strings/index.js";
import { orderedSections, sectionName } from "./order.js";

/** The server's limits. */
const SECTIONS_MAX = 50;
const THREADS_MAX = 2000;
const NAME_MAX = 64;
/** The conversations that the dialog lists. A search finds the others. */
const LISTED_MAX = 100;

async function apply({ chat }: Ui, edits: SectionEdit[], moved: readonly string[] = []): Promise<void> {
  await chat.call("editSections", { edits });
  // A favourite is displayed only under Favourites.
  for (const thread of moved)
    if (chat.threads.peek().get(thread)?.favourite) await chat.call("settings", { thread, change: { favourite: false } });
}

function explainEdit({ t, explain }: Ui, error: unknown): string {
  // The form limits the length of a name, so only the numbers can be invalid.
  const isFull = failureOf(error).code === "invalid_request";
  return isFull ? stringsOf(t, strings).full(SECTIONS_MAX, THREADS_MAX) : explain(error);
}

function perform(ui: Ui, edit: SectionEdit, moved?: readonly string[]): void {
  apply(ui, [edit], moved).catch((error: unknown) => ui.notify(explainEdit(ui, error)));
}

/** Creates a section that starts with `threads`, or edits `section`. */
function SectionDialog({ section, threads = [] }: { section?: OwnSection; threads?: string[] }): ReactElement {
  const ui = useUi();
  const { t, titleOf, closeDialog } = ui;
  const words = stringsOf(t, strings);
  const all = useConversations().filter(({ state, channel, left }) => state === "accepted" && !(channel && left));
  const [id] = useState(() => section?.id ?? freshKey());
  const [before] = useState(
    () => new Set(all.flatMap((thread) => (!thread.favourite && section?.threads.includes(thread.id) ? thread.id : []))),
  );
  const [chosen, setChosen] = useState(() => new Set([...before, ...threads]));
  // The order is fixed, so that a new message does not move a checkbox away from the pointer.
  const [listed] = useState(() => [...all].sort((a, b) => Number(chosen.has(b.id)) - Number(chosen.has(a.id))));
  const [name, setName] = useState(section?.name ?? "");
  const [query, setQuery] = useState("");
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState("");
  const field = useRef<HTMLInputElement>(null);
  const form = useId();
  useEffect(() => focus(field.current), []);

  const save = (): void => {
    const added = [...chosen].filter((thread) => !before.has(thread));
    const edits: SectionEdit[] = [
      { t: "name", id, name: name.trim() },
      { t: "move", id: null, threads: [...before].filter((thread) => !chosen.has(thread)) },
      { t: "move", id, threads: added },
    ];
    setBusy(true);
    apply(ui, edits, added).then(closeDialog, (error: unknown) => {
      setBusy(false);
      setProblem(explainEdit(ui, error));
    });
  };
  const toggle = (thread: string): void => {
    const next = new Set(chosen);
    if (!next.delete(thread)) next.add(thread);
    setChosen(next);
  };
  const found = listed.filter((thread) => query.trim() === "" || fit(titleOf(thread), query.trim()) > 0);
  const footer = (
    <button type="submit" form={form} className="button main" disabled={isBusy || name.trim() === ""}>
      {t.save}
    </button>
  );
  return (
    <Dialog title={section ? words.edit : words.create} footer={footer}>
      <div className="stack section-form">
        <form
          id={form}
          onSubmit={(event) => {
            event.preventDefault();
            event.stopPropagation();
            save();
          }}
        >
          <label className="field">
            <span>{words.name}</span>
            <input
              ref={field}
              className="input"
              dir="auto"
              maxLength={NAME_MAX}
              value={name}
              onInput={(event) => setName(event.currentTarget.value)}
            />
          </label>
        </form>
        {problem && (
          <p className="wrong" role="alert">
            {problem}
          </p>
        )}
        <label className="search">
          <Icon name={listIcons.search} size={18} />
          <input
            type="search"
            placeholder={words.find}
            aria-label={words.find}
            value={query}
            onInput={(event) => setQuery(event.currentTarget.value)}
          />
        </label>
        <ul aria-label={words.conversations}>
          {found.slice(0, LISTED_MAX).map((thread) => (
            <li key={thread.id}>
              <label className="box">
                <input type="checkbox" checked={chosen.has(thread.id)} onChange={() => toggle(thread.id)} />
                <ThreadAvatar thread={thread} size="s" />
                <bdi className="clip">{titleOf(thread)}</bdi>
                {!thread.channel && <KindMark thread={thread} isSmall />}
              </label>
            </li>
          ))}
        </ul>
        {found.length > LISTED_MAX && <p className="quiet small">{words.more(found.length - LISTED_MAX)}</p>}
      </div>
    </Dialog>
  );
}

function createItem({ t, openDialog }: Ui, threads: string[]): MenuItem {
  return { icon: moreIcons.plus, label: stringsOf(t, strings).create, run: () => openDialog(<SectionDialog threads={threads} />) };
}

/** The menu of a section's heading. */
export function sectionItems(ui: Ui, { own }: Section): (MenuItem | null)[] {
  const { chat, t, openDialog } = ui;
  const words = stringsOf(t, strings);
  if (own === undefined) return [createItem(ui, [])];
  const { id } = own;
  const all = chat.sections.peek() ?? [];
  const index = all.findIndex((section) => section.id === id);
  const remove = (): void => ask(ui, words.deleteAsk(own.name), words.deleteHint, words.delete, () => perform(ui, { t: "delete", id }));
  const items: (MenuItem | null | false)[] = [
    { icon: "edit", label: words.edit, run: () => openDialog(<SectionDialog section={own} />) },
    index > 0 && { icon: moreIcons.up, label: words.moveUp, run: () => perform(ui, { t: "position", id, index: index - 1 }) },
    index < all.length - 1 && { icon: "down", label: words.moveDown, run: () => perform(ui, { t: "position", id, index: index + 1 }) },
    createItem(ui, []),
    null,
    { icon: moreIcons.trash, label: words.delete, danger: true, run: remove },
  ];
  return items.filter((item) => item !== false);
}

/** Moves a thread into a section. Either built-in section for threads returns it to the one for its kind. */
export function dropInSection(ui: Ui, thread: Thread, { kind, own }: Section): void {
  const { chat, attempt } = ui;
  if (kind === "favourites" || chat.sections.peek() === undefined)
    void attempt("settings", { thread: thread.id, change: { favourite: kind === "favourites" } });
  else perform(ui, { t: "move", id: own?.id ?? null, threads: [thread.id] }, [thread.id]);
}

/** A menu of the sections that a thread can be moved to. */
export function sectionChoices(ui: Ui, thread: Thread): (MenuItem | null)[] {
  const choices = orderedSections(ui, [thread])
    .filter(({ kind }) => kind !== (thread.channel ? "direct" : "channels"))
    .map((section) => ({
      label: sectionName(ui, section),
      checked: section.threads.length > 0,
      run: () => dropInSection(ui, thread, section),
    }));
  return [...choices, null, createItem(ui, [thread.id])];
}

/** A menu entry that opens those choices at `event`. */
export function moveItem(ui: Ui, event: MenuEvent, thread: Thread): MenuItem {
  return { icon: moreIcons.apps, label: stringsOf(ui.t, strings).moveTo, run: () => ui.openMenu(event, sectionChoices(ui, thread)) };
}
