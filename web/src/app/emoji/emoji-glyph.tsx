// Draws an emoji, which may be a custom one.

import type { ComponentChildren } from "preact";
import { StoredImage } from "../people/stored-image";
import { usePeople } from "../people/use-people";

interface Props {
  /** A Unicode emoji, or `:name:`. */
  emoji: string;
  /** What to show if there is no such custom emoji. By default, its name. */
  children?: ComponentChildren;
}

export const EmojiGlyph = (props: Props): ComponentChildren =>
  props.emoji.startsWith(":") ? <CustomGlyph {...props} /> : props.emoji;

function CustomGlyph({ emoji, children = emoji }: Props): ComponentChildren {
  const found = usePeople().findEmoji(emoji.slice(1, -1));
  if (!found) return children;
  return (
    <bdi title={emoji}>
      <StoredImage image={found.image} alt={emoji} class="custom-emoji" fallback={emoji} />
    </bdi>
  );
}
