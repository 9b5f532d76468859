// The conversation in front, and what it is about. If there is no room for the lists beside it, the ways to them.

import type { ActiveConversation } from "../types";
import { Closed } from "./list";
import { countOf } from "./news";

interface Props {
  front: ActiveConversation;
  isMuted: boolean;
  /** How many lines call in other conversations. */
  calls: number;
  openList: () => void;
  openCrowd: () => void;
  openRoom: (beside: Element) => void;
  pins: () => void;
}

export function Head({ front, isMuted, calls, openList, openCrowd, openRoom, pins }: Props) {
  const isRoom = "room" in front.id;
  return (
    <header class="head">
      <button
        class="to-list"
        onClick={openList}
        aria-label={calls ? `Rooms and people, ${countOf(calls)} calls` : "Rooms and people"}
      >
        <Lines />
        {calls > 0 && <b class="call">{countOf(calls)}</b>}
      </button>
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
          aria-label={`People, ${String(front.members.online)} here`}
        >
          {front.members.online} here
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

function Lines() {
  return (
    <svg viewBox="0 0 20 20" aria-hidden="true">
      <path d="M3 5.5h14M3 10h14M3 14.5h9" />
    </svg>
  );
}
