// A user's avatar: their photo, or else their initials in their color.

import type { JSX } from "preact";
import { bareName, initialsOf, nickOf } from "../people/names";
import { StoredImage } from "../people/stored-image";
import { type PersonRef, usePeople } from "../people/use-people";
import { nickColorClass } from "../util/nick-color";

interface Props extends PersonRef {
  size?: "small" | "large";
  /** Whether a dot shows that they are online. */
  hasPresence?: boolean;
}

export function Avatar({ size, hasPresence = false, ...person }: Props): JSX.Element {
  const profile = usePeople().profile(person);
  const initials = initialsOf(bareName(person, profile)).slice(0, size === "small" ? 1 : 2);
  const styles = [
    "avatar",
    nickColorClass(nickOf(person)),
    size,
    hasPresence && profile?.is_online && "online",
  ];
  return (
    <span class={styles.filter(Boolean).join(" ")} data-initials={initials.join("")} aria-hidden="true">
      {profile?.photo && <StoredImage image={profile.photo} alt="" />}
    </span>
  );
}
