// A person's name. Whatever tells them apart from others of that name follows it: their handle, or the tag of a webhook
// or an imported user. External members are labelled too.

import type { JSX } from "preact";
import { ExternalTag } from "../external/external-tag";
import { bareName, handleBeside, shownTag, tagText } from "../people/names";
import { type PersonRef, usePeople } from "../people/use-people";

export function AuthorName({ author }: { author: PersonRef }): JSX.Element {
  const profile = usePeople().profile(author);
  const handle = author.tag ? null : handleBeside(profile);
  const tag = shownTag(author, profile);
  return (
    <>
      <bdi>{bareName(author, profile)}</bdi>
      {(tag ?? handle) && " "}
      {handle && (
        <small class="handle">
          <bdi>{handle}</bdi>
        </small>
      )}
      {tag && <small class="tag">{tagText(tag)}</small>}
      <ExternalTag profile={profile} />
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
