// A user's status.

import type { JSX } from "preact";
import type { ProfileStatus } from "../../types";

/** Stands in for a missing emoji. */
const DEFAULT_EMOJI = "💬";

/** Only the emoji. It is the size of one character, so that nothing beside a name can look like a tag. */
export function StatusEmoji({ emoji, text }: { emoji: string; text?: string }): JSX.Element {
  return (
    <span class="status-emoji" title={text}>
      {emoji || DEFAULT_EMOJI}
    </span>
  );
}

export function Status({ status }: { status: ProfileStatus | null | undefined }): JSX.Element | null {
  if (!status) return null;
  return (
    <>
      {status.emoji && <StatusEmoji emoji={status.emoji} />} <bdi>{status.text}</bdi>
    </>
  );
}
