// Takes the composer's place in an archived room.

import { t } from "../../i18n";
import type { RequestStatus } from "../../types";
import { Icon } from "../components/icon";
import { useRoomRequest } from "./use-room-request";

export function ArchivedNotice({ canUnarchive, status }: { canUnarchive: boolean; status: RequestStatus }) {
  const { submit, isPending, error } = useRoomRequest(status);
  return (
    <div class="room-notice archived">
      <Icon name="archive" />
      <p role="status">{t("shell-archived-notice")}</p>
      {canUnarchive && (
        <button class="secondary" aria-disabled={isPending} onClick={() => submit({ set_archived: false })}>
          {t("shell-unarchive")}
        </button>
      )}
      {error}
    </div>
  );
}
