// A room's member list, grouped by presence.

import { Component } from "preact";
import type { MemberList, Member } from "../../types";
import { t } from "../../i18n";
import { AuthorName } from "../components/author-name";
import { Avatar } from "../components/avatar";
import { openProfile } from "../people/store";
import { useRovingFocus } from "../input/roving-focus";
import { deepEqual } from "../util/deep-equal";
import { formatDuration } from "../util/time-format";

interface Props {
  memberList: MemberList;
  me: string;
  /** The servers' clock. */
  now: number;
}

/** Renders only when a row changes, because a large room has a hundred of them. */
export class MemberPanel extends Component<Props> {
  override shouldComponentUpdate(next: Props) {
    const shown = ({ now, ...rest }: Props) => [rest, Math.floor(now / 60_000)];
    return !deepEqual(shown(next), shown(this.props));
  }

  override render(props: Props) {
    return <Members {...props} />;
  }
}

function Members({ memberList, me, now }: Props) {
  const roving = useRovingFocus(
    memberList.people.map((person) => person.account),
    undefined,
  );
  const more = memberList.total - memberList.people.length;
  // A server's list has at least the user as connected. The offline cache has nobody.
  const isStored = memberList.people.every(({ presence }) => presence !== "online" && "offline" in presence);
  const part = (heading: string, people: Member[]) =>
    people.length > 0 && (
      <section>
        <h2>{heading}</h2>
        <ul aria-label={heading}>
          {people.map((person) => (
            <li key={person.account}>
              <button
                class={person.presence === "online" ? "" : "away"}
                onClick={() => openProfile(person)}
                {...roving.row(person.account)}
              >
                <Avatar {...person} size="small" />
                <span class="person-line">
                  <AuthorName author={person} />
                </span>
                <small>{noteOf(person, me, now)}</small>
              </button>
            </li>
          ))}
        </ul>
      </section>
    );
  return (
    <div class="member-list" onKeyDown={roving.onKeyDown}>
      {part(
        t("people-online"),
        memberList.people.filter((person) => person.presence === "online"),
      )}
      {part(
        isStored ? t("people-members") : t("people-away"),
        memberList.people.filter((person) => person.presence !== "online"),
      )}
      {more > 0 && <p>{t("people-members-more", { count: more })}</p>}
    </div>
  );
}

function noteOf(person: Member, me: string, now: number): string {
  if (person.presence === "online")
    return person.nick === me
      ? t("people-member-you")
      : person.role === "member"
        ? ""
        : t("people-member-moderator");
  return absenceOf(person, now);
}

/** How long a member has been away or offline. Empty if that is unknown. */
export function absenceOf({ presence: state }: Member, now: number): string {
  if (state === "online") return "";
  const since = "away" in state ? state.away.since_ms : state.offline.since_ms;
  // Round up to a minute, so that the text doesn't change every second.
  return since && now ? formatDuration(Math.max(now - since, 60_000)) : "";
}
