// The row below a message: its reactions, and the link to its thread.

import type { ReactionSummary, TimelineEntry } from "../../types";
import type { MessageActions } from "./message-actions";

const list = new Intl.ListFormat("en-GB");

/** Who reacted: "ann, bob and 3 others". */
export function reactorsOf({ names, count }: ReactionSummary): string {
  const others = count - names.length;
  return list.format(
    others > 0 ? [...names, `${String(others)} ${others === 1 ? "other" : "others"}`] : names,
  );
}

export const formatReplyCount = (count: number) => `${String(count)} ${count === 1 ? "reply" : "replies"}`;

interface Props {
  entry: TimelineEntry;
  actions: MessageActions;
  showsReplies: boolean;
  /** Only the focused message's buttons are Tab stops. */
  tabIndex: number;
}

export function Reactions({ entry, actions, showsReplies, tabIndex }: Props) {
  const replies = showsReplies ? entry.reply_count : 0;
  if (entry.reactions.length === 0 && replies === 0) return null;
  return (
    <div class="reactions" aria-live="off" onMouseDown={(event) => event.preventDefault()}>
      {entry.reactions.map((reaction) => (
        <button
          key={reaction.emoji}
          class="reaction"
          tabIndex={tabIndex}
          aria-pressed={reaction.is_mine}
          aria-disabled={!entry.can_react}
          aria-label={`${reaction.emoji} ${String(reaction.count)}: ${reactorsOf(reaction)}`}
          data-tooltip={`${reactorsOf(reaction)} reacted with ${reaction.emoji}`}
          onClick={() => entry.can_react && actions.act({ toggle_reaction: [entry.id, reaction.emoji] })}
        >
          {reaction.emoji} {reaction.count}
        </button>
      ))}
      {replies > 0 && (
        <button class="link" tabIndex={tabIndex} onClick={() => actions.openThread(entry)}>
          {formatReplyCount(replies)}
        </button>
      )}
    </div>
  );
}
