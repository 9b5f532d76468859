// The buttons that appear on the message that has the pointer or the keyboard focus.

import type { TimelineEntry } from "../../types";
import { IconButton } from "../components/icon";
import { QUICK_REACTIONS } from "../emoji/emoji";
import type { MessageActions, MessageDialog } from "./message-actions";

interface Props {
  entry: TimelineEntry;
  actions: MessageActions;
  open: (kind: MessageDialog["kind"], beside: Element) => void;
}

export function ActionBar({ entry, actions, open }: Props) {
  return (
    <div
      class="actions"
      role="group"
      aria-label="Message actions"
      aria-live="off"
      // A click leaves the focus in the composer.
      onMouseDown={(event) => event.preventDefault()}
    >
      {entry.can_react && (
        <>
          <QuickReactions
            entry={entry}
            count={2}
            react={(emoji) => actions.act({ toggle_reaction: [entry.id, emoji] })}
          />
          <IconButton
            icon="emoji"
            label="Add reaction"
            opensDialog
            onClick={(button) => open("add_reaction", button)}
          />
        </>
      )}
      {entry.can_reply && <IconButton icon="reply" label="Reply" onClick={() => actions.reply(entry)} />}
      {entry.can_edit && <IconButton icon="edit" label="Edit" onClick={() => actions.edit(entry)} />}
      <IconButton
        icon="more"
        label="More actions"
        opensDialog
        onClick={(button) => open("message_menu", button)}
      />
    </div>
  );
}

export function QuickReactions({
  entry,
  count,
  react,
}: {
  entry: TimelineEntry;
  count: number;
  react: (emoji: string) => void;
}) {
  return (
    <>
      {QUICK_REACTIONS.slice(0, count).map((emoji) => (
        <button
          key={emoji}
          class="quick-reaction"
          aria-label={`React with ${emoji}`}
          aria-pressed={entry.reactions.some((reaction) => reaction.emoji === emoji && reaction.is_mine)}
          onClick={() => react(emoji)}
        >
          {emoji}
        </button>
      ))}
    </>
  );
}
