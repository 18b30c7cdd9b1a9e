// Strings that only dialogs and banners use. They are loaded with the dialogs, which keeps the first visit small.

import { computed } from "@preact/signals";
import backup from "#react/strings/generated/backup";
import { stringsOf } from "#react/strings/index";
import { wordsOf } from "#react/strings/words";
import { t, translated } from ".";
import dialogs from "./generated/dialogs";

const own = translated(dialogs);
const strings = computed(() => ({ ...wordsOf(t()), ...stringsOf(t(), backup), ...own() }));

export function td(): typeof strings.value {
  return strings.value;
}
