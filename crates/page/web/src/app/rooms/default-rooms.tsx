// The dialog in which the owner chooses the rooms that newcomers join.

import { useEffect, useState } from "preact/hooks";
import { t } from "../../i18n";
import type { Snapshot } from "../../types";
import type { ChatSession } from "../chat-session";
import { Switch } from "../components/card";
import { Dialog } from "../components/dialog";
import { useNavigation } from "../navigation";
import { RoomList, RoomSearch } from "./room-list";
import { useRoomRequest } from "./use-room-request";

interface Props {
  session: ChatSession;
  state: Snapshot["rooms"];
  onClose: () => void;
}

export function DefaultRoomsDialog({ session, state: { defaults, status }, onClose }: Props) {
  const { openDialog } = useNavigation();
  const [query, setQuery] = useState("");
  const { submit, error } = useRoomRequest(status);
  useEffect(() => session.act({ account: "load_directory" }), [session]);
  const { directory } = session.accountState();
  const rooms = directory.rooms.filter((room) => room.can_be_default || defaults.includes(room.id));
  const first = rooms.find(({ id }) => id === defaults[0]);
  return (
    <Dialog name={t("shell-defaults")} variant="centered room-dialog" onClose={onClose}>
      <h2>{t("shell-defaults")}</h2>
      <p>{t("shell-defaults-effect")}</p>
      <RoomSearch query={query} setQuery={setQuery} />
      <RoomList rooms={rooms} status={directory.status} query={query}>
        {({ id, name }) => (
          <div class="menu">
            <Switch
              name={name}
              isOn={defaults.includes(id)}
              toggle={() => submit({ set_default: [id, !defaults.includes(id)] })}
            />
          </div>
        )}
      </RoomList>
      {error}
      <p role="status">{first && t("shell-defaults-first", { room: first.name })}</p>
      <button class="link" onClick={() => openDialog({ kind: "browse" })}>
        {t("shell-create-heading")}
      </button>
    </Dialog>
  );
}
