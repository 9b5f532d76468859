// The header with the conversation's name and topic. It has buttons for the sidebar and the members if those are hidden.

import type { ActiveConversation, ConversationSummary } from "../../types";
import { Icon, IconButton } from "../components/icon";
import { PrivateIcon } from "./sidebar";
import { formatCount } from "../util/unread-counts";

interface Props {
  conversation: ActiveConversation;
  isMuted: boolean;
  list: ConversationSummary[];
  /** The number of unread mentions, direct messages and items of Activity. */
  mentions: number;
  /** Why notifications are paused, if they are. */
  pause: string | null;
  openNotifications: () => void;
  openSidebar: () => void;
  /** Null if the members are already shown. */
  openMembers: (() => void) | null;
  openSearch: () => void;
  openRoom: (beside: Element) => void;
  pins: () => void;
}

export function ConversationHeader({
  conversation,
  isMuted,
  list,
  mentions,
  pause,
  openNotifications,
  openSidebar,
  openMembers,
  openSearch,
  openRoom,
  pins,
}: Props) {
  const isRoom = "room" in conversation.id;
  return (
    <header class="conversation-header">
      <SidebarButton list={list} mentions={mentions} onClick={openSidebar} />
      <h1>
        <bdi>{conversation.name}</bdi>
      </h1>
      {conversation.is_private && <PrivateIcon />}
      {isMuted && <small>muted</small>}
      <p title={conversation.topic}>
        <bdi>{conversation.topic}</bdi>
      </p>
      {conversation.pins > 0 && (
        <button class="link pins" onClick={pins}>
          {conversation.pins} {conversation.pins === 1 ? "pin" : "pins"}
        </button>
      )}
      {pause && (
        <span class="paused">
          <IconButton icon="moon" label={pause} opensDialog onClick={openNotifications} />
        </span>
      )}
      <button class="open-search" onClick={openSearch} aria-label="Search">
        <Icon name="search" />
        <span>Search</span>
      </button>
      {isRoom && openMembers && (
        <IconButton
          icon="people"
          label={`Members, ${String(conversation.members.online)} online`}
          opensDialog
          onClick={openMembers}
        />
      )}
      <IconButton icon="more" label={`About ${conversation.name}`} opensDialog onClick={openRoom} />
    </header>
  );
}

/** Opens the sidebar on a phone. Its badge counts mentions, or else shows a dot for anything new. */
function SidebarButton({
  list,
  mentions,
  onClick,
}: Pick<Props, "list" | "mentions"> & { onClick: () => void }) {
  const unreadLabel = [
    mentions > 0 && `${formatCount(mentions)} ${mentions === 1 ? "mention" : "mentions"}`,
    list.some((entry) => entry.unread > 0) && "unread messages",
    list.some((entry) => entry.is_new) && "a new room",
  ].find(Boolean);
  return (
    <button
      class="open-sidebar"
      onClick={onClick}
      aria-label={`Conversations${unreadLabel ? `, ${unreadLabel}` : ""}`}
    >
      <Icon name="menu" />
      {mentions > 0 ? <b class="mention-count">{formatCount(mentions)}</b> : unreadLabel && <i class="dot" />}
    </button>
  );
}
