// Quiet lines between messages: what happened to a group, and what was said before this device.

import type { JSX } from "preact";
import { day, t, when } from "../../i18n";
import type { Note } from "messenger-sdk/chat";
import { me, nameOf } from "../../state/store";

function said({ kind, by, who, title }: Note, isChannel: boolean): string {
  const name = (user: string): string | null => (user === me.value?.id ? null : nameOf(user));
  const notes = t().notes;
  if (isChannel && (kind === "title" || kind === "about" || kind === "picture")) return notes.channel(name(by));
  switch (kind) {
    case "added":
      if (by === "") return notes.receives(name(who));
      return by === who ? notes.joined(name(who)) : notes.added(name(by), name(who));
    case "removed":
      if (by === "") return notes.receivesNoMore(name(who));
      return by === who ? notes.left(name(who)) : notes.removed(name(by), name(who));
    case "title":
      return title === "" ? notes.untitled(name(by)) : notes.titled(name(by), title);
    case "about":
      return notes.described(name(by));
    case "picture":
      return title === "" ? notes.unpictured(name(by)) : notes.pictured(name(by));
    case "admin":
      return notes.admin(name(who));
    case "dismissed":
      return notes.dismissed(name(who));
    case "rules":
      return notes.rules(name(by));
  }
}

export function NoteRow({ note, newDay, isChannel }: { note: Note; newDay: boolean; isChannel: boolean }): JSX.Element {
  return (
    <>
      {newDay && <h3 class="day"><span>{day(note.at)}</span></h3>}
      <p class="note" title={when(note.at)}>{said(note, isChannel)}</p>
    </>
  );
}

export function BeforeRow(): JSX.Element {
  return <p class="note">{t().beforeDevice}</p>;
}
