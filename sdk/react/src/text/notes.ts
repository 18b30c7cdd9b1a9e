// Describes what happened to a group.

import type { Note } from "messenger-sdk/chat";
import type { Ui } from "../shared/context.js";
import { wordsOf } from "../strings/words.js";

export function describeNote(ui: Ui, { kind, by, who, title }: Note, isChannel: boolean): string {
  const { t, me, nameOf } = ui;
  const name = (user: string): string | null => (user === me ? null : nameOf(user));
  const notes = wordsOf(t).notes;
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
    case "continued":
      return notes.continued;
  }
}
