/** Writes mentions, and finds the users and groups that a text mentions. */
import type { MessageExtras } from "../encryption/types.js";
import { tokensIn } from "./syntax.js";

const MENTIONS_MAX = 50;
const GROUP_MENTIONS_MAX = 10;
const GROUP = /^group\.([\da-f]{32})$/;

/** Returns what takes the place of a user id in a mention of a user group: `mention(groupTarget(id), handle)`. */
export const groupTarget = (groupId: string): string => `group.${groupId}`;

/** Returns the id of the user group that a mention names, or `undefined` if it names a user. */
export const groupOfTarget = (target: string): string | undefined => GROUP.exec(target)?.[1];

/** Returns the text that mentions a user. */
export function mention(userId: string, name = userId): string {
  return `@[${
    Array.from(name.replace(/[[\]`\n]/g, ""))
      .slice(0, 64)
      .join("") || userId
  }](${userId})`;
}

/** Returns the first 50 users and 10 groups that a text mentions outside code and URLs, and whether it has `@all`, `@here` or `@channel` there. */
export function mentionsOf(text: string): Pick<MessageExtras, "mentions" | "groupMentions" | "mentionAll"> {
  const tokens = /[@＠]/.test(text) ? [...tokensIn(text)] : [];
  const targets = new Map(tokens.flatMap(({ user, name = "" }) => (user === undefined ? [] : [[user, name] as const])));
  const mentions = [...targets.keys()].filter((id) => !/^(me|\.\.?)$/.test(id) && !groupOfTarget(id));
  const groups = [...targets].map(([target, handle]) => ({ id: groupOfTarget(target) ?? "", handle })).filter(({ id }) => id);
  return {
    ...(mentions.length > 0 ? { mentions: mentions.slice(0, MENTIONS_MAX) } : {}),
    ...(groups.length > 0 ? { groupMentions: groups.slice(0, GROUP_MENTIONS_MAX) } : {}),
    ...(tokens.some(({ isEveryone }) => isEveryone) ? { mentionAll: true } : {}),
  };
}

/** Whether a text has the syntax of a mention. */
export function hasMentions(text: string): boolean {
  return Object.keys(mentionsOf(text)).length > 0;
}
