// The sidebar: Activity, rooms and direct messages, with their unread counts.

import { useState } from "preact/hooks";
import type { ActivityFilter, ConversationId, ConversationSummary, Snapshot } from "../../types";
import { Confirm } from "../components/confirm";
import { Icon, IconButton } from "../components/icon";
import { describePause } from "../dialogs/notifications";
import { labelOf } from "../input/shortcuts";
import { Avatar } from "../components/avatar";
import { ClusterLogo } from "../components/cluster-logo";
import { formatCount } from "../util/unread-counts";
import { useRovingFocus } from "../input/roving-focus";
import { conversationKey } from "../chat-session";

interface Props {
  snapshot: Snapshot;
  go: (conversationId: ConversationId) => void;
  /** What the Activity panel lists, if it is on screen. */
  filter: ActivityFilter | null;
  openActivity: (filter: ActivityFilter) => void;
  markAllRead: () => void;
  openNotifications: () => void;
  jump: () => void;
  browse: () => void;
  invite: () => void;
  /** Lets the owner name the chat. */
  rename: () => void;
  /** Opens the profile menu. */
  me: (beside: Element) => void;
}

export function Sidebar(props: Props) {
  const { snapshot, go, filter, openActivity, jump, browse, invite, rename, me } = props;
  const { conversations: list, servers, chat, activity } = snapshot;
  const pause = activity && describePause(activity.notifications, snapshot.clock_ms);
  const hasUnread =
    activity !== null && (activity.unread > 0 || list.some((entry) => entry.unread + entry.mentions > 0));
  const name = <b dir="auto">{chat.name ?? "chatty"}</b>;
  const conversation = list.find((entry) => entry.is_active);
  const roving = useRovingFocus(
    list.map((entry) => conversationKey(entry.id)),
    conversation && conversationKey(conversation.id),
  );
  const mine = servers.find((server) => server.is_current);
  const part = (kind: "room" | "person", heading: string, action: string, onAction: () => void) => (
    <section>
      <h2 id={`list-${kind}`}>{heading}</h2>
      <ul aria-labelledby={`list-${kind}`}>
        {list.map(
          (entry, at) =>
            kind in entry.id && (
              <li key={conversationKey(entry.id)}>
                <Row entry={entry} nth={at + 1} go={go} row={roving.row(conversationKey(entry.id))} />
              </li>
            ),
        )}
      </ul>
      <button class="action" onClick={onAction} aria-haspopup="dialog">
        <Icon name="plus" />
        {action}
      </button>
    </section>
  );
  return (
    <nav class="sidebar" aria-label="Conversations">
      <header>
        <ClusterLogo servers={servers} />
        {chat.is_owner ? (
          <button onClick={rename} aria-haspopup="dialog" title="Rename the chat">
            {name}
            <Icon name="edit" />
            <span class="visually-hidden"> Rename the chat</span>
          </button>
        ) : (
          name
        )}
        {mine && <small>{mine.name}</small>}
      </header>
      <button class="jump" onClick={jump}>
        Jump to… <kbd>{labelOf("Ctrl K")}</kbd>
      </button>
      {activity && (
        <ul class="places">
          <li>
            <button
              class={activity.unread > 0 ? "unread" : undefined}
              aria-expanded={filter !== null && filter !== "saved"}
              onClick={() => openActivity("all")}
            >
              <Icon name="bell" />
              <bdi>Activity</bdi>
              {activity.unread > 0 && <Count count={activity.unread} what="unread" kind="mention-count" />}
            </button>
          </li>
          <li>
            <button aria-expanded={filter === "saved"} onClick={() => openActivity("saved")}>
              <Icon name="bookmark" />
              <bdi>Saved</bdi>
            </button>
          </li>
        </ul>
      )}
      <div class="rooms" onKeyDown={roving.onKeyDown}>
        {hasUnread && <MarkAllRead onConfirm={props.markAllRead} />}
        {part("room", "Rooms", "Browse or create", browse)}
        {part("person", "Direct messages", "Invite people", invite)}
      </div>
      {pause && (
        <button class="paused" onClick={props.openNotifications} aria-haspopup="dialog">
          <Icon name="moon" />
          {pause}
        </button>
      )}
      <button class="me" onClick={(event) => me(event.currentTarget)} aria-haspopup="dialog">
        <Avatar nick={snapshot.me} />
        <bdi>{snapshot.me}</bdi>
        <span class="visually-hidden"> profile and settings</span>
      </button>
    </nav>
  );
}

function MarkAllRead({ onConfirm }: { onConfirm: () => void }) {
  const [isAsking, setAsking] = useState(false);
  return (
    <>
      <IconButton icon="check" label="Mark everything as read" opensDialog onClick={() => setAsking(true)} />
      {isAsking && (
        <Confirm
          title="Mark everything as read?"
          action="Mark all as read"
          onConfirm={onConfirm}
          onClose={() => setAsking(false)}
        >
          This includes all conversations, threads and Activity, on all your devices.
        </Confirm>
      )}
    </>
  );
}

interface RowProps {
  entry: ConversationSummary;
  nth: number;
  go: (conversationId: ConversationId) => void;
  row: Record<string, unknown>;
}

function Row({ entry, nth, go, row }: RowProps) {
  const { mentions, unread } = entry;
  const kind = mentions || unread || entry.is_new ? "unread" : entry.is_muted ? "muted" : "";
  return (
    <button
      class={kind}
      aria-current={entry.is_active ? "page" : undefined}
      onClick={() => go(entry.id)}
      {...row}
    >
      {nth < 10 && (
        <kbd class="shortcut-number" aria-hidden="true">
          {nth}
        </kbd>
      )}
      <bdi>{entry.name}</bdi>
      {entry.is_private && <PrivateIcon />}
      {entry.has_draft && !entry.is_active && (
        <span class="draft" title="Draft">
          <span aria-hidden="true">…</span>
          <span class="visually-hidden">draft</span>
        </span>
      )}
      {mentions > 0 ? (
        <Count count={mentions} what={mentions === 1 ? "mention" : "mentions"} kind="mention-count" />
      ) : unread > 0 ? (
        <Count count={unread} what="unread" kind="subtle" />
      ) : (
        entry.is_new && <b class="added">New</b>
      )}
    </button>
  );
}

function Count({ count, what, kind }: { count: number; what: string; kind: string }) {
  return (
    <b class={kind}>
      {formatCount(count)}
      <span class="visually-hidden"> {what}</span>
    </b>
  );
}

/** The lock icon of a private room. */
export function PrivateIcon() {
  return (
    <svg class="private" viewBox="0 0 16 16" role="img" aria-label="private">
      <title>private</title>
      <path d="M5 7V5a3 3 0 0 1 6 0v2M3.5 7h9v6.5h-9z" />
    </svg>
  );
}
