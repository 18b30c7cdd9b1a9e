// The administration pages, which are loaded when one is opened.
//
// Owns: their frame, and which sections each role sees.
// Must not know: what a section displays.
// Invariant: hiding a section is only a convenience; the server checks the role for every request.

import type { AdminOverview } from "messenger-sdk/team";
import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { failureOf } from "messenger-sdk/chat";
import { t } from "../../i18n";
import { ta } from "../../i18n/admin";
import { go } from "../../state/route";
import { connection, isGuest } from "../../state/store";
import "../pages";
import { IconButton } from "#react/shared/icons";
import { Progress, useValue } from "../team/loading";
import "./admin.css";
import { SlackApps } from "./apps";
import { Audit } from "./audit";
import { Channels } from "./channels";
import { Emoji } from "./emoji";
import { Holds } from "./holds";
import { StoppedIntegrations } from "./integrations";
import { Invites } from "./invites";
import { Keys } from "./keys";
import { Limits } from "./limits";
import { MailProblems } from "./mail";
import { Directory, DIRECTORY_SECTIONS } from "./organization/directory";
import { Exports } from "./organization/exports";
import { Groups } from "./organization/groups";
import { admin } from "./parts";
import { Reports } from "./reports";
import { Start } from "./start";
import { Storage } from "./storage";
import { Users } from "./users";
import { Webhooks } from "./webhooks";

export { beforeStopping, Stopping } from "./integrations";

const SECTIONS = { start: Start, users: Users, groups: Groups, invites: Invites, directory: Directory, reports: Reports, channels: Channels, keys: Keys, webhooks: Webhooks, apps: SlackApps, emoji: Emoji, limits: Limits, storage: Storage, holds: Holds, exports: Exports, audit: Audit };
type Section = keyof typeof SECTIONS;
const FOR_MODERATORS: Section[] = ["users", "reports"];

/** Null if the user has no role. */
async function loadOverview(): Promise<AdminOverview | null> {
  if (isGuest.peek()) return null;
  return admin.overview().catch((error: unknown) => {
    if (failureOf(error).code === "forbidden") return null;
    throw error;
  });
}

function Sections({ overview, section }: { overview: AdminOverview; section: string }): JSX.Element {
  const allowed = overview.role === "admin" ? (Object.keys(SECTIONS) as Section[]) : FOR_MODERATORS;
  const current = allowed.find((name) => name === (section in DIRECTORY_SECTIONS ? "directory" : section)) ?? "users";
  const Content: (props: { overview: AdminOverview; section: string }) => JSX.Element = SECTIONS[current];
  const open = (event: MouseEvent, name: Section): void => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    go({ page: "admin", section: name });
  };
  // On a phone, the tabs are in one row that scrolls.
  const tabs = useRef<HTMLElement>(null);
  useEffect(() => void tabs.current?.querySelector("[aria-current]")?.scrollIntoView({ block: "nearest", inline: "center" }), [current]);
  return (
    <>
      <nav ref={tabs} class="admin-tabs" aria-label={ta().title}>
        {allowed.map((name) => <a key={name} href={`#/admin/${name}`} aria-current={name === current ? "page" : undefined} onClick={(event) => open(event, name)}>{ta().sections[name]}</a>)}
      </nav>
      <div key={current} class="admin-body">
        <div class="stack">
          <MailProblems of={overview.mail} />
          {overview.role === "admin" && <StoppedIntegrations />}
          <Content overview={overview} section={section} />
        </div>
      </div>
    </>
  );
}

export function AdminPages({ section }: { section: string }): JSX.Element {
  const overview = useValue(loadOverview, `${section} ${String(connection.value === "online")}`);
  return (
    <section class="admin" aria-label={ta().title}>
      <header class="bar">
        <IconButton icon="back" className="to-list" label={t().back} onClick={() => go({ page: "list" })} />
        <h2>{ta().title}</h2>
      </header>
      {overview.value != null && <Sections overview={overview.value} section={section} />}
      {overview.value === null && <p class="none quiet">{ta().notAllowed}</p>}
      {overview.value === undefined && <div class="admin-body"><Progress of={overview} /></div>}
    </section>
  );
}
