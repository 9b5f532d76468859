// The people of a room: who is here, who is away and since when.

import type { MemberList as People, Member } from "../../types";
import { hueOf } from "../util/nick-color";
import { useRover } from "../input/roving-focus";
import { lasting } from "../util/time-format";

interface Props {
  crowd: People;
  me: string;
  /** The servers' clock. */
  now: number;
  meet: (person: Member, beside: Element) => void;
}

export function Crowd({ crowd, me, now, meet }: Props) {
  const rover = useRover(
    crowd.people.map((person) => person.account),
    undefined,
  );
  const more = crowd.total - crowd.people.length;
  const part = (heading: string, people: Member[]) =>
    people.length > 0 && (
      <section>
        <h2 id={`crowd-${heading}`}>{heading}</h2>
        <ul aria-labelledby={`crowd-${heading}`}>
          {people.map((person) => (
            <li key={person.account}>
              <button
                class={person.presence === "online" ? "" : "away"}
                onClick={(event) => meet(person, event.currentTarget)}
                {...rover.row(person.account)}
              >
                <bdi class={person.presence === "online" ? `who ${hueOf(person.nick)}` : ""}>
                  {person.nick}
                </bdi>
                <small>{noteOf(person, me, now)}</small>
              </button>
            </li>
          ))}
        </ul>
      </section>
    );
  return (
    <div class="crowd" onKeyDown={rover.onKeyDown}>
      {part(
        "Here",
        crowd.people.filter((person) => person.presence === "online"),
      )}
      {part(
        "Away",
        crowd.people.filter((person) => person.presence !== "online"),
      )}
      {more > 0 && <p>and {more} more</p>}
    </div>
  );
}

function noteOf(person: Member, me: string, now: number): string {
  if (person.presence === "online")
    return person.nick === me ? "you" : person.role === "member" ? "" : "moderator";
  return sinceOf(person, now);
}

/** How long somebody has not been here, if that is known. */
export function sinceOf({ presence: state }: Member, now: number): string {
  if (state === "online") return "";
  const since = "away" in state ? state.away.since_ms : state.offline.since_ms;
  // Seconds would only flicker.
  return since && now ? lasting(Math.max(now - since, 60_000)) : "";
}
