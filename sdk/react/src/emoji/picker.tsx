// Emoji picker. Its data comes when it is first opened.

import { useEffect, useState, type ReactElement } from "react";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { Icon } from "../shared/icons.js";
import { listIcons } from "../shared/list-icons.js";
import { perUser } from "../shared/local.js";
import { replaceable } from "../shared/parts.js";
import { emojiData } from "../strings/generated/registry.js";
import { matchLanguage } from "../strings/index.js";
import { wordsOf } from "../strings/words.js";
import { CustomEmoji } from "./custom-emoji.js";
import { customEmojiOf, loadCustomEmoji } from "./custom.js";

/** The emoji, the words that find it, and its group. */
type Emoji = readonly [emoji: string, words: string, group: number];

const RECENT = 16;
const FOUND = 120;

async function load(tag: string): Promise<readonly Emoji[]> {
  const module = await emojiData[matchLanguage(tag, emojiData) ?? "en"]?.();
  return module?.default ?? [];
}

export interface EmojiPickerProps {
  onPick(emoji: string): void;
  /** Holds the recently picked emoji. By default, they are kept until the chat closes. */
  history?: { value: string[] };
}

const historyOf = /* @__PURE__ */ perUser(() => ({ value: [] as string[] }));

export const EmojiPicker = /* @__PURE__ */ replaceable("EmojiPicker", function EmojiPicker({ onPick, history: given }): ReactElement {
  const { chat, t, locale, fail } = useUi();
  const words = wordsOf(t);
  const history = given ?? historyOf(chat);
  const paths = useStore(customEmojiOf(chat).paths);
  const [all, setAll] = useState<readonly Emoji[]>([]);
  const [query, setQuery] = useState("");
  const [shown, setShown] = useState(1);
  useEffect(() => void load(locale).then(setAll, fail), [locale]);
  useEffect(() => loadCustomEmoji(chat, 0), []);
  const custom = [...paths.keys()].map((text) => [text, text] as const);
  const recent = history.value.filter((emoji) => !emoji.startsWith(":") || paths.has(emoji));
  const pick = (emoji: string): void => {
    history.value = [emoji, ...history.value.filter((other) => other !== emoji)].slice(0, RECENT);
    onPick(emoji);
  };
  const wanted = query.trim().toLowerCase();
  const grid = (list: readonly (readonly [string, string, ...unknown[]])[]): ReactElement => (
    <div className="grid">
      {list.map(([emoji, words]) => (
        <button key={emoji} type="button" title={words.split("|")[0]} aria-label={words.split("|")[0]} onClick={() => pick(emoji)}>
          {emoji.startsWith(":") ? <CustomEmoji text={emoji} /> : emoji}
        </button>
      ))}
    </div>
  );
  const names = new Map(all.map(([emoji, text]) => [emoji, text]));
  const groups = words.emojiGroups;
  return (
    <div className="emoji">
      <label className="search">
        <Icon name={listIcons.search} size={18} />
        <input
          type="search"
          placeholder={words.emojiSearch}
          aria-label={words.emojiSearch}
          value={query}
          onInput={(event) => setQuery(event.currentTarget.value)}
        />
      </label>
      <div
        className="all"
        onScroll={(event) => {
          const element = event.currentTarget;
          // The groups below follow as they are needed.
          if (element.scrollTop + element.clientHeight * 2 > element.scrollHeight && shown < groups.length) setShown(shown + 1);
        }}
      >
        {wanted !== "" ? (
          grid(
            [
              ...custom.filter(([text]) => text.includes(wanted)),
              ...all.filter(
                ([emoji, text]) =>
                  emoji === wanted || text.split("|").some((word) => word.startsWith(wanted) || word.includes(` ${wanted}`)),
              ),
            ].slice(0, FOUND),
          )
        ) : (
          <>
            {recent.length > 0 && (
              <>
                <h3>{words.recent}</h3>
                {grid(recent.map((emoji) => [emoji, names.get(emoji) ?? emoji]))}
              </>
            )}
            {custom.length > 0 && (
              <section>
                <h3>{words.customEmoji}</h3>
                {grid(custom)}
              </section>
            )}
            {groups.slice(0, shown + 1).map(
              (name, group) =>
                name !== "" && (
                  <section key={group}>
                    <h3>{name}</h3>
                    {grid(all.filter((emoji) => emoji[2] === group))}
                  </section>
                ),
            )}
          </>
        )}
      </div>
    </div>
  );
});
