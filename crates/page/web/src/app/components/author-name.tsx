// Authors' names. A webhook or an imported user may have a real user's nickname, so their tag always follows it.

import type { Author } from "../../types";
import { localSettings } from "../local-settings";

/** Unsent messages are restored after a reload, before any server has reported the user's nickname. */
export const nickOf = (author: Author) => author.nick || localSettings.name;

/** The name in plain text: `ann`, or `ann (bot)`. */
export const labelOf = (author: Author) => nickOf(author) + (author.tag ? ` (${author.tag})` : "");

export function AuthorName({ author }: { author: Author }) {
  return (
    <>
      <bdi>{nickOf(author)}</bdi>
      {author.tag && " "}
      {author.tag && <small class="tag">{author.tag}</small>}
    </>
  );
}
