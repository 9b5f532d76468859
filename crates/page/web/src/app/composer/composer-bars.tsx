// The lines above and below a composer's text: what the draft edits or replies to, whether it is urgent, and who is typing.

import type { Author } from "../../types";
import { AuthorName } from "../components/author-name";
import { Icon, IconButton } from "../components/icon";

export function EditBar({ onCancel }: { onCancel: () => void }) {
  return (
    <div class="composer-mode">
      <Icon name="edit" />
      <p role="status">
        <b>Editing message</b> <span class="key-hint">Esc to cancel</span>
      </p>
      <IconButton icon="close" label="Cancel editing" keepsFocus onClick={onCancel} />
    </div>
  );
}

export function ReplyBar({
  author,
  text,
  onCancel,
}: {
  author: Author | null;
  text: string;
  onCancel: () => void;
}) {
  return (
    <div class="composer-mode">
      <Icon name="reply" />
      <p role="status">
        <b>Replying to {author ? <AuthorName author={author} /> : "a message"}</b> <bdi>{text}</bdi>
      </p>
      <IconButton icon="close" label="Cancel reply" keepsFocus onClick={onCancel} />
    </div>
  );
}

export function UrgentBar({ isRoom, onCancel }: { isRoom: boolean; onCancel: () => void }) {
  return (
    <div class="composer-mode urgent">
      <Icon name="urgent" />
      <p role="status">
        <b>Urgent</b> {isRoom ? "@mention who must acknowledge it" : "Repeats until it is acknowledged"}
      </p>
      <IconButton icon="close" label="Cancel urgent" keepsFocus onClick={onCancel} />
    </div>
  );
}

/** Why the draft can't be sent. */
export function ReadOnlyNote({ reason }: { reason: string }) {
  return (
    <p class="read-only">
      <bdi>{reason}</bdi>
    </p>
  );
}

/** Who is typing. The line is always there, so that nothing moves when its text appears. */
export function TypingIndicator({ names }: { names: string[] }) {
  const [first, second] = names.map((name) => <bdi key={name}>{name}</bdi>);
  return (
    <p class="typing">
      {names.length === 1 && <>{first} is typing…</>}
      {names.length === 2 && (
        <>
          {first} and {second} are typing…
        </>
      )}
      {names.length > 2 && "Several people are typing…"}
    </p>
  );
}
