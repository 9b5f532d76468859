// A conversation in the sidebar, with its unread count.

import { Component } from "preact";
import { t } from "../../i18n";
import { Faces } from "../calls/calls";
import type { CallMember, ConversationSummary } from "../../types";
import { Icon } from "../components/icon";
import { useNavigation } from "../navigation";
import { ConversationAvatar, ConversationName } from "../people/conversation-name";
import { deepEqual } from "../util/deep-equal";
import { formatCount } from "../util/unread-counts";

interface Props {
  entry: ConversationSummary;
  /** The number of its keyboard shortcut. */
  shortcut: number | null;
  /** Who is in its call, if it has one. */
  callMembers: CallMember[] | undefined;
  /** The attributes for roving focus. */
  row: { tabIndex: number };
  language: string;
}

/** Renders only when it has changed, so that an incoming message doesn't cost more in a long list. */
export class ConversationRow extends Component<Props> {
  override shouldComponentUpdate(next: Props): boolean {
    const { entry, shortcut, callMembers, row, language } = this.props;
    return (
      next.entry !== entry ||
      next.shortcut !== shortcut ||
      next.row.tabIndex !== row.tabIndex ||
      next.language !== language ||
      !deepEqual(next.callMembers, callMembers)
    );
  }

  render() {
    return (
      <li>
        <RowButton {...this.props} />
      </li>
    );
  }
}

function RowButton({ entry, shortcut, callMembers, row }: Props) {
  const { go } = useNavigation();
  const { id, mentions, unread } = entry;
  const kind = mentions || unread || entry.is_new ? "unread" : entry.is_muted ? "muted" : "";
  return (
    <button
      class={kind}
      data-mentions={kind === "unread" ? mentions : undefined}
      aria-current={entry.is_active ? "page" : undefined}
      onClick={() => go({ open: id })}
      {...row}
    >
      {shortcut !== null && (
        <kbd class="shortcut-number" aria-hidden="true">
          {shortcut}
        </kbd>
      )}
      <span class={"person" in id ? "label person-line" : "label"}>
        <ConversationName conversation={entry} />
      </span>
      <span class="row-icon">{callMembers ? <Icon name="headphones" /> : <RowIcon entry={entry} />}</span>
      {callMembers && <Faces members={callMembers} />}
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
