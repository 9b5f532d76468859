// The line below a thread's first message: who replied, how often and when. It opens the thread.

import type { TimelineEntry } from "../../types";
import { labelOf } from "../components/author-name";
import { Avatar } from "../components/avatar";
import { dayNumber, formatDateTime, formatTimeOrDay } from "../util/time-format";
import { formatCount } from "../util/unread-counts";

export const formatReplyCount = (count: number) => `${String(count)} ${count === 1 ? "reply" : "replies"}`;

interface Props {
  entry: TimelineEntry;
  now: number;
  tabIndex: number;
  open: (entry: TimelineEntry) => void;
}

export function ThreadSummary({ entry, now, tabIndex, open }: Props) {
  if (entry.reply_count === 0 && !entry.is_placeholder) return null;
  const { repliers = [], last_reply_ms: last = 0, new_replies: unread = 0 } = entry.thread ?? {};
  return (
    <div class="thread-summary" aria-live="off" onMouseDown={(event) => event.preventDefault()}>
      <button
        class="link"
        tabIndex={tabIndex}
        title={repliers.map(labelOf).join(", ")}
        onClick={() => open(entry)}
      >
        {repliers.map(({ account, nick }) => (
          <Avatar key={account} nick={nick} />
        ))}
        <span>
          {entry.reply_count > 0 ? formatReplyCount(entry.reply_count) : "Open thread"}
          {unread > 0 && <span class="warning"> · {formatCount(unread)} new</span>}
        </span>
      </button>
      {last > 0 && (
        <small title={formatDateTime(last)}>
          Last {dayNumber(last) === dayNumber(now) ? "at" : "on"} {formatTimeOrDay(last, now)}
        </small>
      )}
    </div>
  );
}
