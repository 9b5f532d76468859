// "Browse or create": the directory of rooms, and a form for a new one.

import { useEffect, useState } from "preact/hooks";
import type { Action, ConversationSummary, DirectoryRoom } from "../../types";
import { Field, Settle } from "../components/request-form";
import { Sheet } from "../components/dialog";
import { type Talk, keyOf } from "../chat-session";

/** The most rooms that are listed at once. Searching finds the others. */
const LISTED_MAX = 200;

interface Props {
  talk: Talk;
  /** The user's own conversations. */
  joined: ConversationSummary[];
  /** The name to propose for a new room. */
  name: string;
  /** Closes the dialog and goes to a conversation. */
  go: (action: Action) => void;
  startGroup: () => void;
  onClose: () => void;
}

export function BrowseSheet({ talk, joined, name, go, startGroup, onClose }: Props) {
  const [query, setQuery] = useState("");
  useEffect(() => talk.act({ account: "load_directory" }), [talk]);
  const { rooms, status } = talk.affairs().directory;
  const wanted = query.trim().replace(/^#/, "").toLowerCase();
  const found = rooms.filter((room) => `${room.name}\n${room.topic}`.toLowerCase().includes(wanted));
  const mine = new Set(joined.map(({ id }) => keyOf(id)));
  return (
    <Sheet name="Browse or create" look="middle browse" onClose={onClose}>
      <h2>Browse or create</h2>
      <input
        type="search"
        aria-label="Search rooms"
        placeholder="Search rooms"
        value={query}
        onInput={(event) => setQuery(event.currentTarget.value)}
        autocomplete="off"
      />
      <div class="directory">
        <ul aria-label="Rooms">
          {found.slice(0, LISTED_MAX).map((room) => (
            <Room key={room.id} room={room} isJoined={mine.has(keyOf({ room: room.id }))} go={go} />
          ))}
        </ul>
        {found.length > LISTED_MAX && <p>Search to see {found.length - LISTED_MAX} more.</p>}
        {typeof status === "object" ? (
          <p class="warm" role="alert">
            The rooms couldn't be loaded: {status.failed}
          </p>
        ) : (
          !found.length && <p role="status">{status === "done" ? "No rooms found." : "Loading rooms…"}</p>
        )}
      </div>
      <CreateRoom talk={talk} proposed={name} onDone={onClose} />
      <button class="link" onClick={startGroup}>
        Or start a private group…
      </button>
    </Sheet>
  );
}

function Room({ room, isJoined, go }: { room: DirectoryRoom; isJoined: boolean; go: Props["go"] }) {
  const verb = isJoined ? "Open" : "Join";
  return (
    <li>
      <div>
        <bdi class="name">{room.name}</bdi>
        {/* Outsiders aren't told the size of a private room. */}
        {room.members > 0 && (
          <small>{room.members === 1 ? "1 member" : `${String(room.members)} members`}</small>
        )}
        {room.topic && <p dir="auto">{room.topic}</p>}
      </div>
      <button
        class={isJoined ? "plain quiet" : "plain"}
        aria-label={`${verb} ${room.name}`}
        onClick={() => go(isJoined ? { open: { room: room.id } } : { open_by_name: room.name })}
      >
        {verb}
      </button>
    </li>
  );
}

function CreateRoom({ talk, proposed, onDone }: { talk: Talk; proposed: string; onDone: () => void }) {
  const [name, setName] = useState(proposed);
  const [isPrivate, setPrivate] = useState(false);
  return (
    <Settle
      talk={talk}
      does="Create room"
      affair={() => ({ create_room: { name, is_private: isPrivate } })}
      onDone={onDone}
    >
      <h3>Create a room</h3>
      <Field name="Room name" value={name} set={setName} isFirst={proposed !== ""} />
      <fieldset aria-label="Visibility">
        {[false, true].map((option) => (
          <label key={String(option)}>
            <input
              type="radio"
              name="visibility"
              checked={isPrivate === option}
              onChange={() => setPrivate(option)}
            />
            <span>{option ? "Private" : "Public"}</span>
          </label>
        ))}
      </fieldset>
      <small>
        {isPrivate ? "Only people you invite can find and read it." : "Anyone in this chat can join it."}
      </small>
    </Settle>
  );
}
