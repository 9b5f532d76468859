// A conversation in the sidebar, with its unread count.

import { t } from "../../i18n";
import { useContext } from "preact/hooks";
import { CallsContext, Faces, callIn } from "../calls/calls";
import type { ConversationSummary } from "../../types";
import { Icon } from "../components/icon";
import { useNavigation } from "../navigation";
import { ConversationAvatar, ConversationName } from "../people/conversation-name";
import { formatCount } from "../util/unread-counts";

interface Props {
  entry: ConversationSummary;
  /** Its position in the sidebar, from 1. */
  nth: number;
  /** The attributes for roving focus. */
  row: Record<string, unknown>;
}

export function ConversationRow({ entry, nth, row }: Props) {
  const { go } = useNavigation();
  const { id, mentions, unread } = entry;
  const call = callIn(useContext(CallsContext), id);
  const kind = mentions || unread || entry.is_new ? "unread" : entry.is_muted ? "muted" : "";
  return (
    <button
      class={kind}
      data-mentions={kind === "unread" ? mentions : undefined}
      aria-current={entry.is_active ? "page" : undefined}
      onClick={() => go({ open: id })}
      {...row}
    >
      {nth < 10 && (
        <kbd class="shortcut-number" aria-hidden="true">
          {nth}
        </kbd>
      )}
      <span class={"person" in id ? "label person-line" : "label"}>
        <ConversationName conversation={entry} />
      </span>
      <span class="row-icon">{call ? <Icon name="headphones" /> : <RowIcon entry={entry} />}</span>
      {call && <Faces members={call.members} />}
      {entry.has_draft && !entry.is_active && (
        <span class="draft" role="img" aria-label={t("shell-draft")} title={t("shell-draft")}>
          <Icon name="edit" />
        </span>
      )}
      {mentions > 0 ? (
        <Count count={mentions} of="mentions" kind="mention-count" />
      ) : unread > 0 ? (
        <Count count={unread} of="unread" kind="visually-hidden" />
      ) : (
        entry.is_new && <b class="added">{t("shell-new-room")}</b>
      )}
    </button>
  );
}

export function RowIcon({ entry }: Pick<Props, "entry">) {
  if (entry.is_archived) return <Icon name="archive" />;
  if ("person" in entry.id || entry.group?.length) return <ConversationAvatar conversation={entry} />;
  return entry.is_private ? <PrivateIcon /> : <Icon name="hash" />;
}

export function Count({ count, of, kind }: { count: number; of: "mentions" | "unread"; kind: string }) {
  const shown = formatCount(count);
  const label =
    of === "mentions" ? t("shell-mentions", { count, shown }) : t("shell-unread", { count, shown });
  return (
    <b class={kind} role="img" aria-label={label}>
      {shown}
    </b>
  );
}

/** The lock icon of a private room. */
export function PrivateIcon() {
  return (
    <span class="private" role="img" aria-label={t("shell-private")} title={t("shell-private")}>
      <Icon name="lock" />
    </span>
  );
}
