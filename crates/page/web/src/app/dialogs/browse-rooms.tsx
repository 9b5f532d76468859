// "Browse or create": the directory of rooms, and a form for a new one.

import { useEffect, useState } from "preact/hooks";
import type { Action, ConversationSummary, DirectoryRoom } from "../../types";
import { Field, RequestForm } from "../components/request-form";
import { Dialog } from "../components/dialog";
import { type ChatSession, conversationKey } from "../chat-session";

/** The most rooms that are listed at once. Searching finds the others. */
const LISTED_MAX = 200;

interface Props {
  session: ChatSession;
  /** The user's own conversations. */
  joined: ConversationSummary[];
  /** The name to propose for a new room. */
  name: string;
  /** Closes the dialog and goes to a conversation. */
  go: (action: Action) => void;
  startGroup: () => void;
  onClose: () => void;
}

export function BrowseRoomsDialog({ session, joined, name, go, startGroup, onClose }: Props) {
  const [query, setQuery] = useState("");
  useEffect(() => session.act({ account: "load_directory" }), [session]);
  const { rooms, status } = session.accountState().directory;
  const wanted = query.trim().replace(/^#/, "").toLowerCase();
  const found = rooms.filter((room) => `${room.name}\n${room.topic}`.toLowerCase().includes(wanted));
  const mine = new Set(joined.map(({ id }) => conversationKey(id)));
  return (
    <Dialog name="Browse or create" variant="centered browse" onClose={onClose}>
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
            <Room key={room.id} room={room} isJoined={mine.has(conversationKey({ room: room.id }))} go={go} />
          ))}
        </ul>
        {found.length > LISTED_MAX && <p>Search to see {found.length - LISTED_MAX} more.</p>}
        {typeof status === "object" ? (
          <p class="warning" role="alert">
            The rooms couldn't be loaded: {status.failed}
          </p>
        ) : (
          !found.length && <p role="status">{status === "done" ? "No rooms found." : "Loading rooms…"}</p>
        )}
      </div>
      <CreateRoom session={session} proposed={name} onDone={onClose} />
      <button class="link" onClick={startGroup}>
        Or start a private group…
      </button>
    </Dialog>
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
        class={isJoined ? "secondary subtle" : "secondary"}
        aria-label={`${verb} ${room.name}`}
        onClick={() => go(isJoined ? { open: { room: room.id } } : { open_by_name: room.name })}
      >
        {verb}
      </button>
    </li>
  );
}

function CreateRoom({
  session,
  proposed,
  onDone,
}: {
  session: ChatSession;
  proposed: string;
  onDone: () => void;
}) {
  const [name, setName] = useState(proposed);
  const [isPrivate, setPrivate] = useState(false);
  return (
    <RequestForm
      session={session}
      submitLabel="Create room"
      request={() => ({ create_room: { name, is_private: isPrivate } })}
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
    </RequestForm>
  );
}
