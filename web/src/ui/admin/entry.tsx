// The entry in Settings that opens the administration pages. Only admins and moderators see it.

import type { JSX } from "preact";
import { td } from "../../i18n/dialogs";
import { rest } from "../../state/api";
import { go } from "../../state/route";
import { closeDialogs } from "../shared/dialog";
import { Entry } from "../shared/entries";
import { moreIcons } from "#react/shared/more-icons";
import { useValue } from "../team/loading";

export function AdminEntry(): JSX.Element | null {
  const { value } = useValue(() => rest<object>("GET", "/v1/admin"));
  const open = (): void => {
    closeDialogs();
    go({ page: "admin", section: "" });
  };
  return value === undefined ? null : <Entry icon={moreIcons.shield} label={td().administration} open={open} />;
}
