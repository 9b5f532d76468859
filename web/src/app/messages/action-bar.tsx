// The buttons that appear on the message that has the pointer or the keyboard focus.

import { t } from "../../i18n";
import type { TimelineEntry } from "../../types";
import { IconButton } from "../components/icon";
import { QUICK_REACTIONS } from "../emoji/emoji";
import type { MessageActions, MessageDialog } from "./message-actions";

interface Props {
  entry: TimelineEntry;
  actions: MessageActions;
  /** Whether it must fit on a photo in an album. */
  isCompact: boolean;
  isInThread: boolean;
  open: (kind: MessageDialog["kind"], beside: Element) => void;
}

export function ActionBar({ entry, actions, isCompact, isInThread, open }: Props) {
  return (
    <div
      class="actions"
      role="group"
      aria-label={t("message-actions")}
      aria-live="off"
      // A click leaves the focus in the composer.
      onMouseDown={(event) => event.preventDefault()}
    >
      {entry.can_react && (
        <>
          <QuickReactions
            entry={entry}
            count={isCompact ? 0 : 2}
            react={(emoji) => actions.act({ toggle_reaction: [entry.id, emoji] })}
          />
          <IconButton
            icon="emoji"
            label={t("message-add-reaction")}
            opensDialog
            onClick={(button) => open("add_reaction", button)}
          />
        </>
      )}
      {entry.can_reply && !isCompact && (
        <IconButton
          icon="reply"
          label={isInThread ? t("message-quote") : t("message-reply-in-thread")}
          onClick={() => (isInThread ? actions.reply(entry) : actions.openThread(entry))}
        />
      )}
      {entry.link !== null && !isCompact && (
        <IconButton
          icon="forward"
          label={t("forward-action")}
          opensDialog
          onClick={(button) => open("forward", button)}
        />
      )}
      {entry.can_edit && !isCompact && (
        <IconButton icon="edit" label={t("message-edit")} onClick={() => actions.edit(entry)} />
      )}
      <IconButton
        icon="more"
        label={t("message-more")}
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
          aria-label={t("message-react-with", { emoji })}
          aria-pressed={entry.reactions.some((reaction) => reaction.emoji === emoji && reaction.is_mine)}
          onClick={() => react(emoji)}
        >
          {emoji}
        </button>
      ))}
    </>
  );
}
