// A user's avatar.

import { nickColorClass } from "../util/nick-color";

/** The first letter of a nickname, in its color. */
export function Avatar({ nick }: { nick: string }) {
  const [first = "?"] = nick;
  return (
    <span class={`avatar ${nickColorClass(nick)}`} aria-hidden="true">
      {first}
    </span>
  );
}
