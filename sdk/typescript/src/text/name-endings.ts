// Decides whether the text after a known name continues that name or begins the sentence. Pure.
//
// Owns: the titles, particles and common words that can follow a name.
// Must not know: users. A device does not know everyone, so a longer name has to be recognized by its form.
// Invariant: a doubtful word counts as part of the name. The sender is notified of a missed mention, but not of a wrong one.

const anyOf = (words: string): string => `(?:${words.trim().split(/\s+/).join("|")})`;

/** Products and subjects of work. Those that are also common surnames, such as Jenkins, are omitted. */
const SUBJECTS = `
  android asana azure bitbucket chrome confluence datadog docker dropbox excel figma firefox github gitlab gmail google grafana hubspot
  jira kubernetes linux notion okta outlook postgres powerpoint redis salesforce sentry sharepoint slack teams trello windows zendesk zoom
  backend backups? builds? dashboard database deploy deployment email frontend internet invoice login lunch pipeline printer prod
  production release servers? staging standup tests? tickets? website wifi
`;
/** Words that are capitalized because they begin a sentence, in the client's languages. */
const OPENER = new RegExp(
  `^ ${anyOf(`
    about after agreed all also and any are as asap at awesome before but can check congrats cool could did didn does doesn don done
    for from glad good got great happy has have hello here hey hi how if in is isn it just let lgtm look looks maybe my need nice no not
    now oh okay on once our please pls ptal quick see she should sorry sounds sure take thank thanks that the there these they this thx
    to today tomorrow urgent was we welcome well were what when where which who why would yeah yep yes you your
    (?:mon|tues|wednes|thurs|fri|satur|sun)day (?:will|may)(?=\\s(?:you|we|i|it|do)\\b)
    (?:an|do|he|so)(?=['’]|\\s\\p{L}) add call fix fyi meeting note ok question reminder review send try update
    alles bist bitte danke das der die du ein eine es guten hallo hast heute ich ist ja kann kannst können könntest morgen nein schau
    vielen wann warum wer wie wir wo
    buenas buenos cuándo cómo esto está gracias hola hoy mañana mira podrías por puedes qué sí te tienes ya
    bonjour ça ce demain est il je merci non nous oui peux pourrais pouvez salut tu voici vous
    amanhã boa bom eu hoje isso não obrigada obrigado oi olá pode sim você
    ${SUBJECTS}
  `)}(?![\\p{L}\\p{M}])`,
  "iu",
);
const PREFIX = anyOf("da das de del della den der di do dos du la las le los van von bin binti ibn");
/** A capitalized word or an initial, as in `de la Cruz`, `O'Neil` or `L.`. Within a sentence, up to three capitals are an abbreviation. */
const SURNAME = new RegExp(
  `^ (?:${PREFIX} ){0,2}(?:[ae]l-|\\p{L}['’])?\\p{Lu}(?:\\.|(?:\\p{M}*\\p{Ll}|\\p{Lu}{3}|\\p{Lu}+(?=,|$))[\\p{Lu}\\p{Ll}\\p{M}]*)`,
  "u",
);

const TITLE = anyOf(`
  さん さま くん ちゃん せんせい 様 殿 氏 君 先生 先輩 [社部課係会室店次]長 主任 各位
  老[师師板] [经經]理 同[学學] 女士 小姐 [总總哥姐]
  님 씨 선생 선배 [팀과부차실사]장 대리 대표 이사 매니저 책임
`);
const PARTICLE = "(?:[はがをにへとのもやで]|から|より|って)";
/** Words that often follow a name directly, and that rarely end one. */
const FOLLOWER = anyOf(`
  ${TITLE} お[願疲はねつ] ありがと よろしく すみません こんにちは [こそ][れのち] 確認 資料 会議 対応 連絡 了解 承知 至急 [今明本昨]日 宛 皆
  [请請你您我他她这這那看帮幫在是的了吗嗎呢吧把给給跟说說能要有也都就还還已再先不没沒]
  麻[烦煩] [谢謝]{2} 可以 辛苦 收到 好的 确认 [开開][会會] [今明昨]天 [早晚]上 [上下]午 [和与與](?=[@＠])
  에게 한테 께 이랑 하고 확인 안녕 감사 부탁 [이가는을를의와과도랑야](?!\\p{L})
  ครับ ค่ะ คะ นะ จ้า ช่วย ฝาก ขอ ดู รบกวน สวัสดี และ กับ
`);
const SCRIPTS = ["\\p{sc=Han}", "\\p{sc=Hiragana}", "\\p{sc=Hangul}", "\\p{sc=Thai}"];

/** Each is matched at the end of the known name. */
const UNSPACED_ENDINGS = [
  // A given name before a title, as in `林ゆきさん`. In `林 田中さんに`, the sentence is about another person.
  `(?<=[\\p{sc=Han}ぁ-ー])(?!${FOLLOWER}|${PARTICLE}\\P{sc=Hiragana}|のみな)[\\p{sc=Han}ぁ-ー]{1,3}?(?=${TITLE})`,
  `(?<=\\p{sc=Han})[ \\u3000](?!${FOLLOWER})\\p{sc=Han}{1,3}?(?=${TITLE}?(?![\\p{L}\\p{N}]))`,
  `(?<=\\p{sc=Han})(?!${FOLLOWER}|(?:${PARTICLE}+|です|まで)(?!\\p{L}))[ぁ-ゖ]{2,3}(?!\\p{L})`,
  "(?<=[ァ-ー])[・＝][ァ-ー]+|(?<=\\p{sc=Han})[ヶノ·]\\p{sc=Han}{1,3}",
  // More characters of the same script, as in `林田` or `김민지`.
  ...SCRIPTS.map((letter) => `(?<=${letter})(?!${PARTICLE})(?:(?!${FOLLOWER})${letter})+`),
];
const UNSPACED_ENDING = new RegExp(UNSPACED_ENDINGS.join("|"), "uy");

/** Whether a Chinese clause follows a complete name. A name has up to three characters, so a longer word after two is not part of it. */
function isClause(name: string, ending: string): boolean {
  // Hermes has no segmenter.
  if (name.length < 2 || !/^\p{sc=Han}{4}/u.test(ending) || !("Segmenter" in Intl)) return false;
  const [word] = new Intl.Segmenter("zh", { granularity: "word" }).segment(ending);
  return name.length > 2 || (word?.segment.length ?? 0) > 1;
}

/** Returns the start of `rest` that makes `name` a longer name, or an empty text. A username has no surname. */
export function restOfName(name: string, rest: string, isUsername: boolean): string {
  if (/[\p{Lu}\p{Ll}]\p{M}*$/u.test(name)) {
    const words = rest.replace(/^\s+/, " ");
    const surname = isUsername || OPENER.test(words) ? undefined : SURNAME.exec(words)?.[0];
    return surname === undefined ? "" : rest.slice(0, surname.length + rest.length - words.length);
  }
  UNSPACED_ENDING.lastIndex = name.length;
  const [ending = ""] = UNSPACED_ENDING.exec(name + rest) ?? [];
  return isClause(name, ending) ? "" : ending;
}
