// The entry in Settings that opens the administration pages. Only admins and moderators see it.

import type { JSX } from "preact";
import { language } from "../../i18n";
import { rest } from "../../state/api";
import { go } from "../../state/route";
import { closeDialogs } from "../shared/dialog";
import { Entry } from "../shared/entries";
import { useValue } from "../team/loading";

/** The label is here so that other users never load the pages' strings. */
const LABELS: Record<string, string> = { de: "Verwaltung" };

export function AdminEntry(): JSX.Element | null {
  const { value } = useValue(() => rest<object>("GET", "/v1/admin"));
  const open = (): void => {
    closeDialogs();
    go({ page: "admin", section: "" });
  };
  return value === undefined ? null : <Entry icon="shield" label={LABELS[language.value] ?? "Administration"} open={open} />;
}
