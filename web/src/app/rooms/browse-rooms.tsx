// "Browse or create": the directory of rooms, and a form for a new one.

import { useEffect, useState } from "preact/hooks";
import { t, tx } from "../../i18n";
import type { DirectoryRoom, Snapshot } from "../../types";
import { Field, RequestForm } from "../components/request-form";
import { GuardedDialog, useUnsaved } from "../components/settings/unsaved";
import { type ChatSession, conversationKey } from "../chat-session";
import { useNavigation } from "../navigation";
import { RoomList, RoomSearch } from "./room-list";
import { toRoomName } from "./room-name";

interface Props {
  session: ChatSession;
  snapshot: Snapshot;
  /** The name to propose for a new room. */
  name: string;
  onClose: () => void;
  /** Called instead of `onClose` when a room has been created, or joined with its key. */
  onCreated?: () => void;
}

export function BrowseRoomsDialog({ session, snapshot, name, onClose, onCreated = onClose }: Props) {
  const { openDialog } = useNavigation();
  const [query, setQuery] = useState("");
  const [showsArchived, setShowsArchived] = useState(false);
  useEffect(() => session.act({ account: "load_directory" }), [session]);
  const { rooms, status } = session.accountState().directory;
  const memberships = snapshot.conversations.filter((entry) => !entry.is_removed);
  const mine = new Map(memberships.map((entry) => [conversationKey(entry.id), entry]));
  const joined = ({ id }: DirectoryRoom) => mine.get(conversationKey({ room: id }));
  // Groups are direct messages, but an archived one can only be found here.
  const listed = rooms.filter((room) =>
    showsArchived ? room.is_archived : !room.is_archived && !joined(room)?.group,
  );
  return (
    <GuardedDialog name={t("shell-browse")} variant="centered browse" onClose={onClose}>
      <h2>{t("shell-browse")}</h2>
      <RoomSearch query={query} setQuery={setQuery} />
      <div class="filters">
        {[false, true].map((option) => (
          <button
            key={String(option)}
            aria-pressed={option === showsArchived}
            onClick={() => setShowsArchived(option)}
          >
            {option ? t("shell-archived-rooms") : t("shell-active-rooms")}
          </button>
        ))}
      </div>
      <RoomList rooms={listed} status={status} query={query}>
        {(room) => <Room room={room} isJoined={joined(room) !== undefined} />}
      </RoomList>
      <CreateRoom session={session} proposed={name} onDone={onCreated} />
      <JoinWithKey session={session} onDone={onCreated} />
      <button class="link" onClick={() => openDialog({ kind: "group" })}>
        {t("shell-start-group")}
      </button>
    </GuardedDialog>
  );
}

function Room({ room, isJoined }: { room: DirectoryRoom; isJoined: boolean }) {
  const { go } = useNavigation();
  const { id, name, members, topic } = room;
  const open = () => go(isJoined ? { open: { room: id } } : { rooms: { preview: [id, name] } });
  return (
    <>
      <div>
        <bdi class="name">{name}</bdi>
        {/* Outsiders aren't told the size of a private room. */}
        {members > 0 && <small>{t("shell-member-count", { count: members })}</small>}
        {topic && <p dir="auto">{topic}</p>}
      </div>
      {isJoined || room.is_archived ? (
        <button class="secondary subtle" aria-label={t("shell-open-room", { name })} onClick={open}>
          {t("shell-open")}
        </button>
      ) : (
        <button
          class="secondary"
          aria-label={t("shell-join-room", { name })}
          onClick={() => go({ open_by_name: name })}
        >
          {t("shell-join")}
        </button>
      )}
    </>
  );
}

function JoinWithKey({ session, onDone }: { session: ChatSession; onDone: () => void }) {
  const [name, setName] = useState("");
  const [key, setKey] = useState("");
  useUnsaved(name.trim() !== "" || key.trim() !== "");
  const request = () =>
    name.trim() && key.trim() ? { join_room: { name: toRoomName(name), key: key.trim() } } : null;
  return (
    <details>
      <summary>{t("shell-join-with-key")}</summary>
      <RequestForm session={session} submitLabel={t("shell-join-keyed")} request={request} onDone={onDone}>
        <Field name={t("shell-keyed-room")} value={name} set={setName} />
        <Field name={t("restrictions-key")} value={key} set={setKey} />
      </RequestForm>
    </details>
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
  useUnsaved(name.trim() !== "" && name !== proposed);
  return (
    <RequestForm
      session={session}
      submitLabel={t("shell-create-room")}
      request={() => ({ create_room: { name: toRoomName(name), is_private: isPrivate } })}
      onDone={onDone}
    >
      <h3>{t("shell-create-heading")}</h3>
      <Field name={t("shell-room-name")} value={name} set={setName} isFirst={proposed !== ""} />
      <small role="status">
        {toRoomName(name) !== name.trim() &&
          tx("shell-room-name-corrected", { name: <bdi>{toRoomName(name)}</bdi> })}
      </small>
      <fieldset class="segmented" aria-label={t("shell-visibility")}>
        {[false, true].map((option) => (
          <label key={String(option)}>
            <input
              type="radio"
              name="visibility"
              checked={isPrivate === option}
              onChange={() => setPrivate(option)}
            />
            <span>{option ? t("shell-visibility-private") : t("shell-visibility-public")}</span>
          </label>
        ))}
      </fieldset>
      <small>{isPrivate ? t("shell-private-effect") : t("shell-public-effect")}</small>
    </RequestForm>
  );
}
