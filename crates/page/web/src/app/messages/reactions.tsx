// The row below a message with its reactions.

import type { ReactionSummary, TimelineEntry } from "../../types";
import type { MessageActions } from "./message-actions";

/** The reaction that acknowledges an urgent message. */
const ACKNOWLEDGEMENT = "✅";

const list = new Intl.ListFormat("en-GB");

/** Who reacted: "ann, bob and 3 others". */
export function reactorsOf({ names, count }: ReactionSummary): string {
  const others = count - names.length;
  return list.format(
    others > 0 ? [...names, `${String(others)} ${others === 1 ? "other" : "others"}`] : names,
  );
}

interface Props {
  entry: TimelineEntry;
  actions: MessageActions;
  /** Only the focused message's buttons are Tab stops. */
  tabIndex: number;
}

export function Reactions({ entry, actions, tabIndex }: Props) {
  // An urgent message already lists its acknowledgements.
  const listed = entry.urgency?.acknowledged.length ?? 0;
  const reactions = entry.reactions.filter(({ emoji, count }) => emoji !== ACKNOWLEDGEMENT || count > listed);
  if (reactions.length === 0) return null;
  return (
    <div class="reactions" aria-live="off" onMouseDown={(event) => event.preventDefault()}>
      {reactions.map((reaction) => (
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
    </div>
  );
}
