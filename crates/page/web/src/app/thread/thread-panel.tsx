// A thread: its first message, the replies, and a composer of its own.

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { ActiveConversation, EntryId, MessageStatus, Thread, TimelineEntry } from "../../types";
import { TypingIndicator } from "../composer/composer-bars";
import { SidePanel } from "../components/side-panel";
import { type MessageActions, highlightOf } from "../messages/message-actions";
import { moveMessageFocus } from "../messages/message-focus";
import { formatReplyCount } from "../messages/reactions";
import { isContinuationOf } from "../timeline/message-grouping";
import { MessageRow } from "../timeline/message-row";

/** Within this distance of the end, the list follows new replies. */
const AT_END_PX = 8;

const MISSING_ROOT: Record<MessageStatus, string> = {
  loading: "Loading…",
  loaded: "",
  deleted: "The first message was deleted.",
  unavailable: "The first message isn't available.",
};

interface Props {
  conversation: ActiveConversation;
  thread: Thread;
  /** The entry whose dialog is open. */
  selected: EntryId | null;
  actions: MessageActions;
  isCovering: boolean;
  onClose: () => void;
  /** The composer. */
  children: ComponentChildren;
}

export function ThreadPanel({
  conversation,
  thread,
  selected,
  actions,
  isCovering,
  onClose,
  children,
}: Props) {
  const { root, replies, history } = thread;
  const scroller = useRef<HTMLDivElement>(null);
  const isAtEnd = useRef(true);
  const newest = replies.at(-1);
  useLayoutEffect(() => {
    isAtEnd.current = true;
  }, [root?.link]);
  useLayoutEffect(() => {
    if (newest?.delivery === "sending") isAtEnd.current = true;
  }, [newest?.id]);
  useLayoutEffect(() => {
    if (isAtEnd.current) scroller.current?.scrollTo({ top: scroller.current.scrollHeight });
  });
  const row = (entry: TimelineEntry, before?: TimelineEntry) => (
    <MessageRow
      key={entry.id}
      entry={entry}
      isContinuation={before !== undefined && isContinuationOf(before, entry)}
      isInThread
      highlight={highlightOf(conversation, entry.id, selected)}
      actions={actions}
    />
  );
  const count = Math.max(root?.reply_count ?? 0, replies.length);
  return (
    <SidePanel name="Thread" title="Thread" isCovering={isCovering} onClose={onClose}>
      <div
        ref={scroller}
        class="panel-body thread"
        role="log"
        aria-label="Thread"
        // Next to the conversation, new replies are already announced there.
        aria-live={isCovering && history !== "loading" ? "polite" : "off"}
        tabIndex={0}
        onKeyDown={moveMessageFocus}
        onScroll={({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) =>
          (isAtEnd.current = scrollHeight - scrollTop - clientHeight < AT_END_PX)
        }
      >
        {root ? row(root) : <p class="panel-note">{MISSING_ROOT[thread.root_status]}</p>}
        <p class="reply-count">
          {history === "loading"
            ? "Loading replies…"
            : count > 0
              ? formatReplyCount(count)
              : "No replies yet"}
        </p>
        {history === "unloaded" && (
          <button class="secondary" onClick={() => actions.act("load_older_replies")}>
            Show older replies
          </button>
        )}
        {replies.map((entry, at) => row(entry, replies[at - 1]))}
        {isCovering && thread.notes.map((entry) => row(entry))}
      </div>
      {children}
      <TypingIndicator names={isCovering ? conversation.typing : []} />
    </SidePanel>
  );
}
