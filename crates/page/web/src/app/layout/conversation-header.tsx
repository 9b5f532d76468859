// The conversation in front, and what it is about. If there is no room for the lists beside it, the ways to them.

import type { ActiveConversation, ConversationSummary } from "../../types";
import { Icon } from "../components/icon";
import { Closed } from "./sidebar";
import { allCalls, countOf } from "../util/unread-counts";

interface Props {
  front: ActiveConversation;
  isMuted: boolean;
  list: ConversationSummary[];
  openList: () => void;
  openCrowd: () => void;
  openRoom: (beside: Element) => void;
  pins: () => void;
}

export function Head({ front, isMuted, list, openList, openCrowd, openRoom, pins }: Props) {
  const isRoom = "room" in front.id;
  return (
    <header class="head">
      <ListButton list={list} onClick={openList} />
      <h1>
        <bdi>{front.name}</bdi>
      </h1>
      {front.is_private && <Closed />}
      {isMuted && <small>muted</small>}
      <p title={front.topic}>
        <bdi>{front.topic}</bdi>
      </p>
      {front.pins > 0 && (
        <button class="link pins" onClick={pins}>
          {front.pins} {front.pins === 1 ? "pin" : "pins"}
        </button>
      )}
      {isRoom && (
        <button
          class="link to-crowd"
          onClick={openCrowd}
          aria-label={`Members, ${String(front.members.online)} online`}
        >
          {front.members.online} online
        </button>
      )}
      <button
        class="quiet"
        onClick={(event) => openRoom(event.currentTarget)}
        aria-label={`About ${front.name}`}
        aria-haspopup="dialog"
      >
        ⋯
      </button>
    </header>
  );
}

/** Opens the sidebar on a phone. Its badge counts mentions, or else shows a dot for anything new. */
function ListButton({ list, onClick }: { list: ConversationSummary[]; onClick: () => void }) {
  const mentions = allCalls(list);
  const news = [
    mentions > 0 && `${countOf(mentions)} ${mentions === 1 ? "mention" : "mentions"}`,
    list.some((entry) => entry.unread > 0) && "unread messages",
    list.some((entry) => entry.is_new) && "a new room",
  ].find(Boolean);
  return (
    <button class="to-list" onClick={onClick} aria-label={`Conversations${news ? `, ${news}` : ""}`}>
      <Icon name="menu" />
      {mentions > 0 ? <b class="call">{countOf(mentions)}</b> : news && <i class="dot" />}
    </button>
  );
}
