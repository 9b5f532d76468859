// A person's name. Whatever tells them apart from others of that name follows it: their handle, or the tag of a webhook
// or an imported user.

import type { JSX } from "preact";
import { bareName, handleBeside, tagText } from "../people/names";
import { type PersonRef, usePeople } from "../people/use-people";

export function AuthorName({ author }: { author: PersonRef }): JSX.Element {
  const profile = usePeople().profile(author);
  const handle = handleBeside(profile);
  return (
    <>
      <bdi>{bareName(author, profile)}</bdi>
      {(author.tag ?? handle) && " "}
      {handle && (
        <small class="handle">
          <bdi>{handle}</bdi>
        </small>
      )}
      {author.tag && <small class="tag">{tagText(author.tag)}</small>}
    </>
  );
}

/** The name above a message of a webhook or an imported user. Its tooltip has the rest of their profile. */
export function TaggedName({ author }: { author: PersonRef }): JSX.Element {
  const profile = usePeople().profile(author);
  const details = profile && [author.nick, profile.title, profile.time_zone].filter(Boolean).join(" · ");
  return (
    <span class="nickname" title={details ?? undefined}>
      <AuthorName author={author} />
    </span>
  );
}
