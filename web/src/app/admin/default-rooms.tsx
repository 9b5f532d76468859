// Chooses the rooms that newcomers join.

import type { JSX } from "preact";
import { t } from "../../i18n";
import type { Directory, RoomsState } from "../../types";
import { Switch } from "../components/card";
import { useRoomRequest } from "../rooms/use-room-request";
import { List, matches } from "./parts";

interface Props {
  directory: Directory;
  state: RoomsState;
  query: string;
}

export function DefaultRooms({ directory, state: { defaults, status }, query }: Props): JSX.Element {
  const { submit, error } = useRoomRequest(status);
  const rooms = directory.rooms.filter((room) => room.can_be_default || defaults.includes(room.id));
  const first = rooms.find(({ id }) => id === defaults[0]);
  return (
    <>
      <p class="subtle">{t("shell-defaults-effect")}</p>
      <List items={rooms.filter(({ name }) => matches(query, name))} status={directory.status}>
        {({ id, name }) => (
          <li key={id} class="menu">
            <Switch
              name={name}
              isOn={defaults.includes(id)}
              toggle={() => submit({ set_default: [id, !defaults.includes(id)] })}
            />
          </li>
        )}
      </List>
      {error && <div class="admin-failure">{error}</div>}
      <p role="status">{first && t("shell-defaults-first", { room: first.name })}</p>
    </>
  );
}
