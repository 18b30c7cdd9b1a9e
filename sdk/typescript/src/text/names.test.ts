import { expect, test } from "vitest";
import { queriesIn, typedNames, withLongerNames, type Named } from "./names.js";

const PEOPLE: Named[] = Object.entries({
  ben: "Ben Okafor",
  bmiller: "Ben Miller",
  "ben.li": "Ben Li (Sales)",
  builder: "Ben the Builder",
  cy_: "Cy",
  cy: "Cyrus Wu",
  here: "Hermann",
  jörg: "Jörg O’Hara",
  kim1: "Alex Kim",
  kim2: "alex kim",
  tanaka: "田中",
  taro: "田中 太郎",
  an: "アン",
  li: "李明",
  minsu: "김민수",
  som: "สม",
  ana1: "Ana",
  jose: "José María",
  hayashi: "林",
  min: "김민",
  ai: "あい",
}).map(([id, name]) => ({ id, name, username: id }));

/** Writes each name that is found as `<name=ids>`. */
function marked(text: string): string {
  const found = typedNames(text, PEOPLE).filter((name) => name.text !== "");
  return found.reduceRight((result, { start, text: name, matches }) => {
    return `${result.slice(0, start)}<${name}=${matches.map(({ id }) => id).join()}>${result.slice(start + 1 + name.length)}`;
  }, text);
}

test.each([
  ["@BEN, (@Ben) @ben's @ben. @ben...", "<BEN=ben>, (<Ben=ben>) <ben=ben>'s <ben=ben>. <ben=ben>..."],
  ["**@ben** _@ben_\n> @ben: @ben--no", "**<ben=ben>** _<ben=ben>_\n> <ben=ben>: <ben=ben>--no"],
  ["@ben.li. @cy_. @JÖRG?", "<ben.li=ben.li>. <cy_=cy_>. <JÖRG=jörg>?"],
  ["@Ben Miller is @Ben Okafor's", "<Ben Miller=bmiller> is <Ben Okafor=ben>'s"],
  ["@ben\u00a0 miller, @ben\nMiller", "<ben\u00a0 miller=bmiller>, <ben=ben>\nMiller"],
  ["@Ben Li, @ben the build failed", "<Ben Li=ben.li>, <ben=ben> the build failed"],
  ["@Jorg O'Hara @Jo\u0308rg", "<Jorg O'Hara=jörg> <Jo\u0308rg=jörg>"],
  ["@Ben Smith, @Ben Millers, @Ben I think, @ben Thanks", "<Ben Smith=>, <Ben Millers=>, <Ben=ben> I think, <ben=ben> Thanks"],
  ["@Alex Kim @Cy @cy", "<Alex Kim=kim1,kim2> <Cy=cy_,cy> <cy=cy>"],
  ["お願いします@ben、＠ｂｅｎさん＠Ben Millerさん", "お願いします<ben=ben>、<ｂｅｎ=ben>さん<Ben Miller=bmiller>さん"],
  ["@田中さん@田中太郎さん@田中\u3000太郎様", "<田中=tanaka>さん<田中太郎=taro>さん<田中\u3000太郎=taro>様"],
  ["请@李明看一下 @김민수님 ฝาก@สมครับ @アンへ", "请<李明=li>看一下 <김민수=minsu>님 ฝาก<สม=som>ครับ <アン=an>へ"],
  ["@ben/@cy/@ben.li/@Ben Miller/@林/＠김민", "<ben=ben>/<cy=cy>/<ben.li=ben.li>/<Ben Miller=bmiller>/<林=hayashi>/<김민=min>"],
  ["**@ben**/@cy ~~@ben miller~~/@cy _@[A](u9)_/@cy", "**<ben=ben>**/<cy=cy> ~~<ben miller=bmiller>~~/<cy=cy> _@[A](u9)_/<cy=cy>"],
  ["@ben miller/@cy @[A @ B](u9)/@cy", "<ben miller=bmiller>/<cy=cy> @[A @ B](u9)/<cy=cy>"],
])("the names in %j are found", (text, expected) => expect(marked(text)).toBe(expected));

test.each([
  ...["Ana López|, hi", "ana López|", "Ana LÓPEZ|", "Ana L.|", "Ana de la Cruz|", "Ana McKay|'s", "Ana O’Neil|", "Ana al-Amin|"],
  ...[
    "José María Ruiz| hi",
    "林田|さん",
    "林田|",
    "林田|部長",
    "林 太郎|さん、",
    "林ゆき|さん",
    "田中一郎|に",
    "あいこ|さん",
    "アン・リー|",
  ],
  ...["林 太郎|", "林はるか|", "林もえ|、", "Ana LEE|", "Ana Do|, hi", "Ana López| is down", "Ana Jirasek|", "Ana Jenkins| is here"],
  ...["李明华|看一下", "林志玲|你好", "김민지|", "김민지|님", "김민은|님", "김민지|에게", "김민아| 안녕", "สมชาย|ครับ"],
])("the unknown name in @%s does not stand for a shorter one", (text) => {
  expect(marked(`@${text.replace("|", "")}`)).toBe(`<${text.replace("|", "=>")}`);
});

test.each([
  ...["Ana| can you", "Ana| Can you", "Ana| I'm in", "Ana| It's done", "Ana| FYI", "Ana| Danke", "Ana|, López left", "Ana| de nada"],
  ...["Ben Miller| Please look", "ben| López left", "林|さん", "林|様", "林|部長", "林|と田中さん", "林| 田中さんに連絡", "林| 皆さん、"],
  ...["林|お疲れ様", "林| お疲れ様です", "田中|確認お願いします", "田中|レビューして", "あい|ちゃん", "李明|你好", "李明|会议改到三点"],
  ...["Ana| Jira is down", "Ana| GitHub is slow", "Ben Miller| Staging broke", "Ana| Zoom?"],
  ...["Ana| Do you", "Ana| Review this", "林|から", "林| 了解", "李明|开会"],
  ...["김민|님", "김민|씨가", "김민|에게", "김민|팀장님", "김민| 확인", "김민수|가", "김민수|확인해주세요"],
])("a sentence can follow the name in @%s", (text) => {
  expect(typedNames(`@${text.replace("|", "")}`, PEOPLE)).toMatchObject([{ text: text.split("|")[0], matches: [{}] }]);
});

test.each([
  ...["@benny", "@ben.smith", "@ben-li", "@ben/tool", "src/**/@ben", "@here", "@[ben](u9)", "@ ben", "@jorg", "@アンナ", "@สมัย"],
  ...["@ben@social.example", "ann＠ben", "ａｎｎ＠ｂｅｎ", "田中@ben.example", "連絡はinfo@benまで", "佐藤@田中商事.jp", "用户@李明.中国"],
])("%j names no one", (text) => expect(marked(text)).toBe(text));

test("names are found at the same offsets as their queries, and never change the text", () => {
  const pieces = ["@", "＠", "Ben", " Miller", "ben", " ", "さん", "田中", ".", "`", "\n", "a", "👍"];
  let seed = 7;
  const next = (n: number): number => (seed = (seed * 48271) % 2147483647) % n;
  for (let round = 0; round < 500; round++) {
    const text = Array.from({ length: next(16) }, () => pieces[next(pieces.length)]).join("");
    expect(
      marked(text)
        .replace(/<([^=]*)=[^>]*>/g, "@$1")
        .replaceAll("＠", "@"),
    ).toBe(text.replaceAll("＠", "@"));
    const searched = queriesIn(text).map(({ start }) => start);
    for (const { start, matches } of typedNames(text, PEOPLE)) if (matches.length > 0) expect(searched, text).toContain(start);
  }
});

test("the directory is searched for the first words of a name", () => {
  const queries = queriesIn("@Ben Millerさん @ben's @O’Hara. ＠林さん @田中太郎 @김민수님 @ 5").map(({ word, words }) => words ?? word);
  expect(queries).toEqual(["ben miller", "ben", "o’hara", "林", "田中", "김민"]);
});

test("a mention gives way to a longer name that the following words complete", () => {
  const people = new Map(PEOPLE.map((person) => [person.id, person]));
  expect(withLongerNames("@[ben](ben) miller @[田中](tanaka)太郎さん", people)).toBe("@ben miller @田中太郎さん");
  people.set("b", { id: "b", name: "Ben", username: null });
  expect(withLongerNames("@[Ben](b) Miller", people)).toBe("@Ben Miller");
  const kept = "@[Ben](b) miller @[Ben](ben) Smith @[Ben Okafor](ben)さん @[Alex Kim](kim1) hi";
  expect(withLongerNames(kept, people)).toBe(kept);
});
