// The line below a thread's first message: who replied, how often and when. It opens the thread.

import { formatList, t } from "../../i18n";
import type { TimelineEntry } from "../../types";
import { Avatar } from "../components/avatar";
import { usePeople } from "../people/use-people";
import { dayNumber, formatDateTime, formatTimeOrDay } from "../util/time-format";
import { formatCount } from "../util/unread-counts";

export const formatReplyCount = (count: number) => t("thread-replies", { count });

interface Props {
  entry: TimelineEntry;
  now: number;
  tabIndex: number;
  open: (entry: TimelineEntry) => void;
}

export function ThreadSummary({ entry, now, tabIndex, open }: Props) {
  const people = usePeople();
  if (entry.reply_count === 0 && !entry.is_placeholder) return null;
  const { repliers = [], last_reply_ms: last = 0, new_replies: unread = 0 } = entry.thread ?? {};
  return (
    <div class="thread-summary" aria-live="off" onMouseDown={(event) => event.preventDefault()}>
      <button
        class="link"
        tabIndex={tabIndex}
        title={formatList(repliers.map((author) => people.name(author)))}
        onClick={() => open(entry)}
      >
        {repliers.map((author) => (
          <Avatar key={author.account} {...author} size="small" />
        ))}
        <span>
          {entry.reply_count > 0 ? formatReplyCount(entry.reply_count) : t("thread-open")}
          {unread > 0 && (
            <span class="warning">
              {" "}
              · {t("thread-new-replies", { shown: formatCount(unread), count: unread })}
            </span>
          )}
        </span>
      </button>
      {last > 0 && (
        <small title={formatDateTime(last)}>
          {t(dayNumber(last) === dayNumber(now) ? "thread-last-at" : "thread-last-on", {
            when: formatTimeOrDay(last, now),
          })}
        </small>
      )}
    </div>
  );
}
