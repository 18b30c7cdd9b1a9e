// Emoji picker. Its data comes when it is first opened.

import "../../styles/emoji.css";
import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { language, t } from "../../i18n";
import { customEmoji, loadCustomEmoji } from "../../state/emoji";
import { preference } from "../../state/preferences";
import { closeMenu } from "../shared/dialog";
import { Icon } from "../shared/icons";
import { CustomEmoji } from "./custom-emoji";

/** The emoji, the words that find it, and its group. */
export type Emoji = readonly [emoji: string, words: string, group: number];

const RECENT = 16;
const FOUND = 120;

async function load(tag: string): Promise<readonly Emoji[]> {
  const module = tag === "de" ? await import("virtual:emoji-de") : await import("virtual:emoji-en");
  return module.default;
}

export function EmojiPicker({ onPick }: { onPick(emoji: string): void }): JSX.Element {
  const [all, setAll] = useState<readonly Emoji[]>([]);
  const [query, setQuery] = useState("");
  const [shown, setShown] = useState(1);
  useEffect(() => void load(language.value).then(setAll), [language.value]);
  useEffect(() => loadCustomEmoji(0), []);
  const custom = [...customEmoji.value.keys()].map((text) => [text, text] as const);
  const recent = preference.emoji.value.filter((emoji) => !emoji.startsWith(":") || customEmoji.value.has(emoji));
  const pick = (emoji: string): void => {
    preference.emoji.value = [emoji, ...preference.emoji.peek().filter((other) => other !== emoji)].slice(0, RECENT);
    closeMenu();
    onPick(emoji);
  };
  const wanted = query.trim().toLowerCase();
  const grid = (list: readonly (readonly [string, string, ...unknown[]])[]): JSX.Element => (
    <div class="grid">
      {list.map(([emoji, words]) => (
        <button key={emoji} type="button" title={words.split("|")[0]} aria-label={words.split("|")[0]} onClick={() => pick(emoji)}>{emoji.startsWith(":") ? <CustomEmoji text={emoji} /> : emoji}</button>
      ))}
    </div>
  );
  const words = new Map(all.map(([emoji, text]) => [emoji, text]));
  const groups = t().emojiGroups;
  return (
    <div class="emoji">
      <label class="search">
        <Icon name="search" size={18} />
        <input type="search" placeholder={t().emojiSearch} aria-label={t().emojiSearch} value={query} onInput={(event) => setQuery(event.currentTarget.value)} />
      </label>
      <div
        class="all"
        onScroll={(event) => {
          const element = event.currentTarget;
          // The groups below follow as they are needed.
          if (element.scrollTop + element.clientHeight * 2 > element.scrollHeight && shown < groups.length) setShown(shown + 1);
        }}
      >
        {wanted !== "" ? (
          grid([...custom.filter(([text]) => text.includes(wanted)), ...all.filter(([emoji, text]) => emoji === wanted || text.split("|").some((word) => word.startsWith(wanted) || word.includes(` ${wanted}`)))].slice(0, FOUND))
        ) : (
          <>
            {recent.length > 0 && <><h3>{t().recent}</h3>{grid(recent.map((emoji) => [emoji, words.get(emoji) ?? emoji]))}</>}
            {custom.length > 0 && <section><h3>{t().customEmoji}</h3>{grid(custom)}</section>}
            {groups.slice(0, shown + 1).map((name, group) => name !== "" && <section key={group}><h3>{name}</h3>{grid(all.filter((emoji) => emoji[2] === group))}</section>)}
          </>
        )}
      </div>
    </div>
  );
}
