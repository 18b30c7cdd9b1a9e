// The build generates these modules with scripts/emoji.js.
declare module "virtual:emoji-en" {
  const emoji: readonly (readonly [emoji: string, words: string, group: number])[];
  export default emoji;
}
declare module "virtual:emoji-de" {
  const emoji: readonly (readonly [emoji: string, words: string, group: number])[];
  export default emoji;
}
