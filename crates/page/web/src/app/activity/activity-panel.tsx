// The user's Activity, or their saved messages. Each item leads to its message or thread.

import { useLayoutEffect, useRef } from "preact/hooks";
import type { ActivityFilter, ActivityItem, ActivityPanel as Panel, AttentionAction } from "../../types";
import { AuthorName, labelOf } from "../components/author-name";
import { IconButton } from "../components/icon";
import { SidePanel } from "../components/side-panel";
import { Avatar } from "../components/avatar";
import { MessageText } from "../timeline/message-text";
import { formatDateTime, formatIso, formatTimeOrDay } from "../util/time-format";

const FILTERS: [ActivityFilter, string][] = [
  ["all", "All"],
  ["unread", "Unread"],
  ["mentions", "Mentions"],
  ["threads", "Threads"],
];

const EMPTY: Record<ActivityFilter, string> = {
  all: "Nothing yet. Mentions of you, and replies in threads that you follow, appear here.",
  unread: "You're all caught up.",
  mentions: "Nobody has mentioned you yet.",
  threads: "No replies yet. You follow a thread when you start it, reply to it or are mentioned in it.",
  saved: "Nothing saved. To keep a message here, choose Save for later in its menu.",
};

/** The filter with this name, or else the default one. */
export const filterNamed = (name: string) => FILTERS.find(([filter]) => filter === name)?.[0] ?? "all";

interface Props {
  panel: Panel;
  unread: number;
  now: number;
  act: (action: AttentionAction) => void;
  /** Goes to an item's message or thread. */
  open: (id: string) => void;
  isCovering: boolean;
  onClose: () => void;
}

export function ActivityPanel({ panel, unread, now, act, open, isCovering, onClose }: Props) {
  const { filter, items, status } = panel;
  const name = filter === "saved" ? "Saved" : "Activity";
  const body = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => body.current?.scrollTo({ top: 0 }), [filter]);
  // The button is about to disappear, and the focus must not go with it.
  const actAndRefocus = (action: AttentionAction, next: HTMLElement | null | undefined) => {
    (next ?? body.current)?.focus({ preventScroll: true });
    act(action);
  };
  const markAll = filter !== "saved" && unread > 0 && (
    <button class="link" onClick={() => actAndRefocus("mark_activity_read", null)}>
      Mark all as read
    </button>
  );
  const isPending = status === "pending";
  return (
    <SidePanel {...{ name, isCovering, onClose }} title={name} action={markAll}>
      <div ref={body} class="panel-body activity" tabIndex={-1}>
        {filter !== "saved" && (
          <div class="filters" role="group" aria-label="Filter">
            {FILTERS.map(([one, label]) => (
              <button key={one} aria-pressed={one === filter} onClick={() => act({ open_activity: one })}>
                {label}
              </button>
            ))}
          </div>
        )}
        <div role="status">
          <Status panel={panel} retry={() => act({ open_activity: filter })} />
        </div>
        <ol onKeyDown={moveFocus}>
          {items.map((item, at) => (
            <Item
              key={item.id}
              {...{ item, now }}
              open={() => open(item.id)}
              dismiss={() => actAndRefocus({ dismiss_item: item.id }, itemButtons(body.current)[at + 1])}
            />
          ))}
        </ol>
        {panel.has_more && (
          <button
            class="secondary"
            aria-disabled={isPending}
            onClick={() => isPending || act("load_more_activity")}
          >
            {isPending ? "Loading…" : "Show older"}
          </button>
        )}
      </div>
    </SidePanel>
  );
}

function Status({ panel, retry }: { panel: Panel; retry: () => void }) {
  const { status, items, filter } = panel;
  if (typeof status === "object")
    return (
      <p class="panel-note warning">
        <bdi>{status.failed}</bdi>{" "}
        <button class="link" onClick={retry}>
          Try again
        </button>
      </p>
    );
  if (status !== "done") return items.length > 0 ? null : <p class="panel-note">Loading…</p>;
  if (panel.is_incomplete)
    return (
      <p class="panel-note warning">Some items may be missing, because the server is still catching up.</p>
    );
  return items.length > 0 || panel.has_more ? null : <p class="panel-note">{EMPTY[filter]}</p>;
}

interface ItemProps {
  item: ActivityItem;
  now: number;
  open: () => void;
  dismiss: () => void;
}

function Item({ item, now, open, dismiss }: ItemProps) {
  const { author, kind, time_ms: time, is_unread: isUnread } = item;
  // A button can't contain links.
  const excerpt = item.excerpt.map((span) => ("link" in span ? { text: span.link } : span));
  const subject = `${item.title}, from ${labelOf(author)}`;
  return (
    <li class={isUnread ? "item unread" : "item"}>
      <button class="open-item" onClick={open}>
        <Avatar nick={author.nick} />
        <small class={kind === "urgent" ? "warning" : undefined}>
          {isUnread && <span class="visually-hidden">Unread: </span>}
          <bdi>{item.title}</bdi>
        </small>{" "}
        <time dateTime={formatIso(time)} title={formatDateTime(time)}>
          {formatTimeOrDay(time, now)}
        </time>{" "}
        <span class="text">
          <strong>
            <AuthorName author={author} />
          </strong>{" "}
          <MessageText text={excerpt} />
        </span>
      </button>
      {kind === "saved" ? (
        <IconButton icon="close" label={`Remove: ${subject}`} onClick={dismiss} />
      ) : (
        isUnread && <IconButton icon="check" label={`Mark as read: ${subject}`} onClick={dismiss} />
      )}
    </li>
  );
}

const itemButtons = (list: Element | null) => [...(list?.querySelectorAll<HTMLElement>(".open-item") ?? [])];

/** The Up and Down keys move from item to item. */
function moveFocus(event: KeyboardEvent): void {
  const { key, target, currentTarget: list } = event;
  if ((key !== "ArrowUp" && key !== "ArrowDown") || event.altKey || event.shiftKey) return;
  if (!(list instanceof Element && target instanceof Element)) return;
  event.preventDefault();
  const buttons = itemButtons(list);
  const at = buttons.findIndex((button) => button.parentElement?.contains(target));
  buttons[at + (key === "ArrowUp" ? -1 : 1)]?.focus();
}
