// The conversations in collapsible sections.
//
// Only the rows near the viewport are rendered. Each kind of row is a fixed number of units high, and the unit is measured.

import { isQuiet, isUnread, keepLoaded, type Section, type Thread } from "messenger-sdk/chat";
import type * as React from "react";
import { memo, useEffect, useMemo, useRef, useState, type ReactElement } from "react";
import { menusChunk, workspaceChunk } from "../chunks.js";
import { useChat } from "../hooks/provider.js";
import { useStore } from "../hooks/store.js";
import { useUi } from "../shared/context.js";
import { Icon, IconButton } from "../shared/icons.js";
import { withLazy, withLazyMenu } from "../shared/lazy.js";
import type { MenuEvent } from "../shared/overlays.js";
import { useHandlers } from "../shared/stable.js";
import sidebar from "../strings/generated/sidebar.js";
import { stringsOf } from "../strings/index.js";
import { ListFrame } from "./frame.js";
import { SidebarItem } from "./item.js";
import type { ConversationListProps } from "./list.js";
import { orderedSections, sectionName } from "./order.js";

export interface SidebarProps extends ConversationListProps {
  /** The keys of the collapsed sections. Without this prop, the component keeps that state itself. */
  collapsed?: readonly string[] | undefined;
  onCollapsedChange?: ((collapsed: string[]) => void) | undefined;
}

/** A section's heading, or one of its threads. `top` is in units. */
interface Row {
  section: Section;
  thread?: Thread | undefined;
  top: number;
}

/** The heights in units, which list.css repeats. */
const HEIGHTS = { heading: 5, single: 4, double: 6 };
const kindOf = (thread: Thread | undefined): keyof typeof HEIGHTS => (!thread ? "heading" : thread.channel ? "single" : "double");
/** Units that are rendered beyond each edge. The range moves in steps of half as many. */
const BEYOND = 40;
const Item = /* @__PURE__ */ memo(SidebarItem);

function Rows({ threads = [], selected, onSelect, hrefOf, children, ...props }: SidebarProps): ReactElement {
  const ui = useUi();
  const { chat, t, openMenu, fail } = ui;
  const own = useStore(chat.sections);
  const [ownCollapsed, setCollapsed] = useState<string[]>([]);
  const { collapsed = ownCollapsed } = props;
  const list = useRef<HTMLUListElement>(null);
  const dragged = useRef<Thread | undefined>(undefined);
  const [view, setView] = useState({ unit: 7.5, from: 0, to: 200 });

  const sections = useMemo(() => orderedSections(ui, threads), [ui, threads, own]);
  const rows: Row[] = [];
  let total = 0;
  for (const section of sections) {
    if (section.threads.length === 0 && !section.own) continue;
    // A collapsed section still displays what needs attention.
    const isShown = (thread: Thread): boolean => thread.id === selected || thread.mentioned || (isUnread(thread) && !isQuiet(thread));
    for (const thread of [undefined, ...(collapsed.includes(section.key) ? section.threads.filter(isShown) : section.threads)]) {
      rows.push({ section, thread, top: total });
      total += HEIGHTS[kindOf(thread)];
    }
  }

  const measure = (): void => {
    const scroller = list.current?.parentElement;
    const first = list.current?.firstElementChild;
    if (!list.current || !scroller || !first) return;
    const unit = first.getBoundingClientRect().height / HEIGHTS[first.className as keyof typeof HEIGHTS];
    // A hidden list has no geometry.
    if (!unit) return;
    const step = BEYOND / 2;
    const from = Math.round((scroller.scrollTop - list.current.offsetTop) / unit / step) * step - BEYOND;
    const to = from + Math.ceil(scroller.clientHeight / unit) + 2 * BEYOND;
    setView((before) => (before.from === from && before.to === to ? before : { unit, from, to }));
  };
  useEffect(() => {
    const observer = new ResizeObserver(measure);
    observer.observe(list.current?.parentElement as Element);
    return () => observer.disconnect();
  }, []);

  const handlers = useHandlers({
    onSelect,
    onMenu: (event: MenuEvent, thread: Thread) =>
      withLazyMenu(
        menusChunk,
        event,
        ({ threadItems }, at) => {
          if (own) withLazy(workspaceChunk, ({ moveItem }) => openMenu(at, threadItems(ui, thread, [moveItem(ui, at, thread)])), fail);
          else openMenu(at, threadItems(ui, thread));
        },
        fail,
      ),
  });
  const toggle = (key: string): void => {
    const next = collapsed.includes(key) ? collapsed.filter((other) => other !== key) : [...collapsed, key];
    setCollapsed(next);
    props.onCollapsedChange?.(next);
  };
  const heading = (section: Section): ReactElement => (
    <>
      <h2 className="grow">
        <button type="button" aria-expanded={!collapsed.includes(section.key)} onClick={() => toggle(section.key)}>
          <Icon name="forward" size={14} />
          <bdi className="clip">{sectionName(ui, section)}</bdi>
        </button>
      </h2>
      {own && (
        <IconButton
          icon="more"
          label={stringsOf(t, sidebar).options(sectionName(ui, section))}
          onClick={(event) => withLazyMenu(workspaceChunk, event, ({ sectionItems }, at) => openMenu(at, sectionItems(ui, section)), fail)}
        />
      )}
    </>
  );
  const drop = (event: React.DragEvent<HTMLElement>, section: Section, thread = dragged.current): void => {
    if (!thread) return;
    event.preventDefault();
    if (event.type === "drop") withLazy(workspaceChunk, ({ dropInSection }) => dropInSection(ui, thread, section), fail);
  };

  // The list may have become shorter than the position that it is scrolled to.
  const from = Math.min(view.from, total - (view.to - view.from));
  const shown = rows.filter(({ top }) => top >= from && top < view.to);
  const end = rows.find(({ top }) => top >= view.to)?.top ?? total;
  return (
    <div className="scroller threads sidebar" onScroll={measure}>
      {children}
      <ul
        ref={list}
        aria-label={t.chats}
        style={{ paddingTop: (shown[0]?.top ?? 0) * view.unit, paddingBottom: (total - end) * view.unit }}
      >
        {shown.map(({ section, thread }) => (
          <li
            key={thread?.id ?? section.key}
            className={kindOf(thread)}
            draggable={thread !== undefined}
            onDragStart={() => (dragged.current = thread)}
            onDragEnd={() => (dragged.current = undefined)}
            onDragOver={(event) => drop(event, section)}
            onDrop={(event) => drop(event, section)}
          >
            {thread ? (
              <Item thread={thread} selected={thread.id === selected} href={hrefOf?.(thread.id)} {...handlers} />
            ) : (
              heading(section)
            )}
          </li>
        ))}
      </ul>
    </div>
  );
}

/** Lists the favourites, the user's own sections, the channels and the direct messages. */
export function Sidebar(props: SidebarProps): ReactElement {
  const chat = useChat();
  // If this fails, the sections that the device has stored remain.
  useEffect(() => keepLoaded(chat, "sidebar", () => chat.call("loadSections", {})), [chat]);

  return <ListFrame {...props} render={(threads) => <Rows {...props} threads={threads} />} />;
}
