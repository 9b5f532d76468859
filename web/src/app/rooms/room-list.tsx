// A searchable list of rooms from the directory.

import type { ComponentChildren } from "preact";
import { t } from "../../i18n";
import type { Directory, DirectoryRoom } from "../../types";

/** The most rooms that are listed at once. Searching finds the others. */
const LISTED_MAX = 200;

export function RoomSearch({ query, setQuery }: { query: string; setQuery: (query: string) => void }) {
  return (
    <input
      type="search"
      aria-label={t("shell-search-rooms")}
      placeholder={t("shell-search-rooms")}
      value={query}
      onInput={(event) => setQuery(event.currentTarget.value)}
      autocomplete="off"
    />
  );
}

interface Props extends Directory {
  query: string;
  /** Renders a row. */
  children: (room: DirectoryRoom) => ComponentChildren;
}

export function RoomList({ rooms, status, query, children }: Props) {
  const wanted = query.trim().replace(/^#/, "").toLowerCase();
  const found = rooms.filter((room) => `${room.name}\n${room.topic}`.toLowerCase().includes(wanted));
  return (
    <div class="directory">
      <ul aria-label={t("shell-rooms")}>
        {found.slice(0, LISTED_MAX).map((room) => (
          <li key={room.id}>{children(room)}</li>
        ))}
      </ul>
      {found.length > LISTED_MAX && <p>{t("shell-more-rooms", { count: found.length - LISTED_MAX })}</p>}
      {typeof status === "object" ? (
        <p class="warning" role="alert">
          {t("shell-rooms-failed", { reason: status.failed })}
        </p>
      ) : (
        !found.length && (
          <p role="status">{status === "done" ? t("shell-no-rooms") : t("shell-loading-rooms")}</p>
        )
      )}
    </div>
  );
}
